package exceptions

import (
	"math"
	"slices"
	"sync/atomic"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/risk"
)

// An exception overrides the advice for one identifier, for this institution only. It is stored
// under tokens, which are keyed hashes of the identifier. The hash key is rotated, and each key's
// lifetime is called an epoch. An exception has one token for each epoch that was open when it was
// created.
//
// Once an epoch is closed, checks no longer look up its tokens. If an exception also has a newer
// token, the old token is simply removed. Otherwise the exception is orphaned and has no effect.
// The API still returns it, so that the institution can create it again.

// orphanedExceptions tracks the number of orphaned exceptions.
type orphanedExceptions struct {
	count atomic.Uint64
	tied  atomic.Pointer[map[risk.Epoch]uint64] // orphans that are tied to a listing, by epoch

	// The following fields are owned by Run. They determine when to recount.
	countedSet  *check.Exceptions
	oldestEpoch risk.Epoch // oldest open epoch at the last count
	nextExpiry  int64      // earliest expiry of an orphan, in Unix ms
	lastError   string     // last error logged
	// stillListed is the result of countStillListed for oldestEpoch. It is read only once, because it
	// needs a lookup for each token. The pointer keeps Keeper comparable, as it was when released.
	stillListed *map[check.Exception]int
}

// countTied returns the number of an epoch's orphans that are tied to a listing.
func (o *orphanedExceptions) countTied(epoch risk.Epoch) uint64 {
	if counts := o.tied.Load(); counts != nil {
		return (*counts)[epoch]
	}
	return 0
}

// alarm returns an error if there are orphaned exceptions.
func (o *orphanedExceptions) alarm() error {
	n := o.count.Load()
	if n == 0 {
		return nil
	}
	return alarmkind.ExceptionsEnded.Errorf("own exceptions have no effect any more: %d of this institution's exceptions can no longer match because the token key was retired. `risknet override list` marks the affected exceptions. Add them again with `risknet override put`, then run `risknet override remove --closed`", n)
}

// refresh calls update. It logs an error only if it differs from the last error logged.
func (o *orphanedExceptions) refresh(k *Keeper) {
	epochs, err := k.state.Epochs()
	if err == nil && len(epochs.Live) > 0 {
		err = o.update(k, &epochs)
	}
	if err != nil && err.Error() != o.lastError {
		o.lastError = err.Error()
		k.Log.Warn("failed to update exceptions from a closed epoch; will retry", "error", err)
	}
}

// update removes obsolete tokens and recounts the orphans. It does nothing if nothing has changed
// since the last call.
func (o *orphanedExceptions) update(k *Keeper, epochs *risk.Epochs) error {
	openEpochs := make([]risk.Epoch, len(epochs.Live))
	for i, epoch := range epochs.Live {
		openEpochs[i] = epoch.Epoch
	}
	oldest, now := slices.Min(openEpochs), k.Now().UnixMilli()
	if o.countedSet == k.currentSet() && o.oldestEpoch == oldest && now < o.nextExpiry {
		return nil
	}
	if o.oldestEpoch != oldest || o.stillListed == nil {
		o.stillListed = new(k.countStillListed(oldest, now))
	}
	var scan closedEpochScan
	if _, err := k.change(func(set *check.Exceptions, now int64) []check.ExceptionChange {
		scan = scanClosedEpochs(set, openEpochs, *o.stillListed, now, k.nodeTiebreaker())
		return scan.removals
	}); err != nil {
		return err
	}
	o.countedSet, o.oldestEpoch, o.nextExpiry = k.currentSet(), oldest, scan.nextExpiry
	o.tied.Store(&scan.tiedOrphans)
	if oldCount := o.count.Swap(scan.orphans); scan.orphans > oldCount {
		k.Log.Error("alarm", "error", o.alarm())
	}
	return nil
}

type closedEpochScan struct {
	removals    []check.ExceptionChange // changes that remove obsolete tokens
	orphans     uint64
	tiedOrphans map[risk.Epoch]uint64
	nextExpiry  int64 // earliest expiry of an orphan
}

// scanClosedEpochs finds the obsolete tokens and the orphans among the unexpired exceptions. The
// removals are attributed to the node with nodeTiebreaker.
func scanClosedEpochs(
	set *check.Exceptions, openEpochs []risk.Epoch, stillListed map[check.Exception]int, now int64, nodeTiebreaker uint64,
) closedEpochScan {
	scan, oldest := closedEpochScan{nextExpiry: math.MaxInt64, tiedOrphans: map[risk.Epoch]uint64{}}, slices.Min(openEpochs)
	if oldest == 1 {
		return scan
	}
	tokens, counts := map[*check.Exception][]risk.Token{}, map[check.Exception]int{}
	for token, exception := range set.All() {
		if exception.InForce(now) {
			tokens[exception] = append(tokens[exception], token)
		}
	}
	for exception, tokenList := range tokens {
		counts[contentKey(exception, exception.Epoch)] += len(tokenList)
	}
	// Exceptions with equal content form a group. countUnmatched returns the number of tokens in an
	// exception's group that have no counterpart in an open epoch.
	countUnmatched := func(exception *check.Exception) int {
		matches := 0
		for _, epoch := range openEpochs {
			matches = max(matches, counts[contentKey(exception, epoch)])
		}
		content := contentKey(exception, exception.Epoch)
		unmatched := max(0, counts[content]-matches)
		if listed, isKnown := stillListed[content]; isKnown {
			return min(unmatched, listed) // the others had ended with their listings
		}
		return unmatched
	}
	orphansByContent := map[check.Exception]int{}
	for exception, tokenList := range tokens {
		if exception.Epoch >= oldest {
			continue
		}
		if n := countUnmatched(exception); n > 0 {
			orphansByContent[contentKey(exception, exception.Epoch)] = n
			scan.nextExpiry = min(scan.nextExpiry, exception.Expires)
			continue
		}
		// Changed is the time of the change, By is the node that made it, and Keep is when the record
		// may be deleted.
		scan.removals = append(scan.removals, check.ExceptionChange{Tokens: tokenList,
			Exception: check.Exception{Kind: exception.Kind, Epoch: exception.Epoch, Changed: exception.Changed + 1, By: nodeTiebreaker, Keep: exception.Keep}})
	}
	for content, n := range orphansByContent {
		scan.orphans += uint64(n)
		if content.HasListing() {
			scan.tiedOrphans[content.Epoch] += uint64(n)
		}
	}
	return scan
}

// contentKey returns a map key that combines epoch with the epoch-independent fields of e.
// Tokens of different epochs cannot be compared, so equal content is the only evidence that two
// tokens may belong to the same identifier.
//
// An exception can be tied to one of the institution's blacklist entries (listings). The key omits
// the expiry of such an exception, because each new import may extend it.
func contentKey(e *check.Exception, epoch risk.Epoch) check.Exception {
	if e.HasListing() {
		return check.Exception{Kind: e.Kind, Epoch: epoch, Advice: e.Advice, Reporter: e.Reporter}
	}
	return check.Exception{Kind: e.Kind, Epoch: epoch, Advice: e.Advice, Expires: e.Expires, Comment: e.Comment}
}
