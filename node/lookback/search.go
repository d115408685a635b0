package lookback

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// backlog has the tokens (keyed hashes of identifiers) whose listings have changed since the last search of
// the journal. The journal has a note (a record of the payment and the answer) for each check. The search
// finds the notes with these tokens, and makes alerts about their payments.
type backlog struct {
	mu         sync.Mutex
	keys       map[store.Key]struct{}
	examineAll bool          // too much has changed, so examine all notes
	size       uint64        // of the ledger after the last change in the backlog
	wake       chan struct{} // capacity 1; wakes searchChanges

	urgent   map[store.Key]struct{} // tokens of single reports; see pace.go
	importAt time.Time              // when the last transaction of an import was applied
}

// maxBacklog is the maximum number of tokens that are searched for one after the other. For more
// tokens, one pass over the whole journal is cheaper.
const maxBacklog = 1 << 16

// add adds changed tokens, or makes the next search examine all notes. The goroutine that applies commands
// calls it, so it never waits for a search.
func (b *backlog) add(size uint64, examineAll bool, lists ...[]store.Touched) {
	b.mu.Lock()
	for _, list := range lists {
		if !b.examineAll && !examineAll {
			b.addKeys(list)
		}
	}
	if b.examineAll = b.examineAll || examineAll; b.examineAll {
		b.keys = nil
	}
	b.size = max(b.size, size)
	b.mu.Unlock()
	select {
	case b.wake <- struct{}{}:
	default: // a signal is pending
	}
}

func (b *backlog) addKeys(list []store.Touched) {
	if b.keys == nil {
		b.keys = make(map[store.Key]struct{}, len(list))
	}
	for i := range list {
		b.keys[list[i].Key] = struct{}{}
	}
	b.examineAll = len(b.keys) > maxBacklog
}

// take returns the backlog and empties it.
func (b *backlog) take() (keys map[store.Key]struct{}, examineAll bool, size uint64) {
	b.mu.Lock()
	defer b.mu.Unlock()
	keys, examineAll = b.keys, b.examineAll
	b.keys, b.examineAll = nil, false
	if !examineAll && len(keys) <= tokensPerStep {
		b.urgent = nil // the first step has them all
	}
	return keys, examineAll, b.size
}

// Absorb adds the changes of a transaction to the backlog. A new policy can change the advice of every listing. The
// end of a protection can change the advice of its subject's listings.
func (k *Keeper) Absorb(transaction *store.Cut) {
	if k != nil {
		k.backlog.classify(transaction, k.Now())
		k.backlog.add(transaction.Head.Size, transaction.PolicyChanged || transaction.ProtectionsChanged, transaction.Linked, transaction.Unlinked)
	}
}

// Resume makes the next search examine all notes, unless the journal was searched for exactly the changes
// up to this ledger size. After a crash, changes are missing. After a snapshot has replaced the state, the
// node does not know which listings have changed.
func (k *Keeper) Resume(size uint64) {
	if k != nil {
		k.backlog.add(size, k.journal.Cursor() != size)
	}
}

const (
	// fullSearchInterval is the interval at which all notes are examined even if no command has changed a
	// listing, because some listings take effect on a date.
	fullSearchInterval = 24 * time.Hour
	// searchDelay delays a search, so that it finds several changes at once, and so that the other
	// nodes, on this machine and elsewhere, can apply them first. So the listing protects new
	// payments everywhere before this node searches for earlier payments.
	searchDelay = 25 * time.Millisecond
	// searchRetryDelay is the pause after a search that has failed.
	searchRetryDelay = 10 * time.Second
)

// searchChanges makes alerts about the changes in the backlog until the context ends. It waits while this
// node's data is too old, because a node that is catching up would report changes that are already over.
func (k *Keeper) searchChanges(ctx context.Context) {
	examiner := k.newExaminer()
	ticker := time.NewTicker(fullSearchInterval)
	defer ticker.Stop()
	for {
		isFullSearchDue := false
		select {
		case <-ctx.Done():
			return
		case <-ticker.C:
			isFullSearchDue = true
		case <-k.backlog.wake:
			if !env.Pause(ctx, searchDelay) {
				return
			}
		}
		for k.checker.Age() > k.Config.Stale.MaxAge || k.writeError() != nil {
			if !env.Pause(ctx, k.Config.Stale.AskEvery) {
				return
			}
		}
		keys, examineAll, size := k.backlog.take()
		if err := k.search(ctx, keys, examineAll || isFullSearchDue, size, examiner.examine); err != nil && ctx.Err() == nil {
			k.Log.Error("alarm", "error", err)
			if !env.Pause(ctx, searchRetryDelay) {
				return
			}
			k.backlog.add(size, true)
		}
	}
}

// search examines the notes with the given tokens, or all notes. size is the ledger size up to which the
// changes are known. If we crash here, the cursor stays behind, and the next start examines all notes.
// Alerts that were made already are not repeated.
func (k *Keeper) search(ctx context.Context, keys map[store.Key]struct{}, examineAll bool, size uint64, examine store.Examine) error {
	if examineAll {
		if err := k.searchAll(ctx, examine); err != nil {
			return err
		}
	}
	for part := range slices.Chunk(slices.Collect(maps.Keys(keys)), tokensPerStep) {
		if err := k.runStep(ctx, examine, func() error { return k.searchTokens(ctx, part, examine) }); err != nil {
			return err
		}
	}
	k.cursorMu.Lock()
	defer k.cursorMu.Unlock()
	return k.journal.SetCursor(size)
}

// examiner answers the check of a note again, and compares the answers. Only one goroutine may use it.
type examiner struct {
	keeper  *Keeper
	query   check.Query
	verdict risk.Verdict
	current []store.Told // the listings that the new answer names
}

func (k *Keeper) newExaminer() *examiner { return &examiner{keeper: k} }

// examine implements store.Examine. It compares the current listings with the listings in the note, and
// returns alerts about the differences. It returns nothing if this node's data is older than the note, or
// if a listing cannot be read.
func (e *examiner) examine(note *store.Note) ([]store.Alert, bool) {
	e.buildQuery(note)
	if err := e.keeper.checker.Review(&e.query, &e.verdict); err != nil || e.verdict.Head.Size < note.Size || isDamaged(&e.verdict) {
		return nil, false
	}
	e.current = appendListings(e.current[:0], &e.verdict)
	if slices.Equal(e.current, note.Told) {
		return nil, false
	}
	now := max(e.keeper.Now().UnixMilli(), e.keeper.checker.Load().Time)
	alerts := e.compare(note, now)
	for i := range alerts {
		e.keeper.completeAlert(&alerts[i], now)
	}
	note.Told, note.Size = slices.Clone(e.current), e.verdict.Head.Size
	return alerts, true
}

// buildQuery builds the query from a note.
func (e *examiner) buildQuery(note *store.Note) {
	q := &e.query
	q.Payment = risk.Payment{Phase: note.Phase, Purpose: note.Purpose}
	q.Subjects = q.Subjects[:0]
	asked := note.Asked
	for _, s := range note.Subjects {
		q.Subjects = append(q.Subjects, check.Subject{Kind: s.Kind, Role: s.Role, Asked: asked[:s.Asked]})
		asked = asked[s.Asked:]
	}
}

// compare returns an alert for each listing that was added since the note, became stricter, or was lifted.
// There is no alert for a listing that has expired, because the institution knows the date from its answer,
// and none for a listing with a milder advice than before. If the advice of a listing became stricter, but
// is no stricter than the payment's answer was, there is an alert only if the level is more severe now.
// Such a listing had a milder advice only for a while.
func (e *examiner) compare(note *store.Note, now int64) []store.Alert {
	var alerts []store.Alert
	for i := range e.current {
		current := &e.current[i]
		earlier := e.mergeCase(note.Told, current.Listing)
		switch {
		case current.Advice == risk.Allow:
		case earlier == nil:
			alerts = append(alerts, e.newAlert(note, store.Listed, current, now))
		case current.Advice > earlier.Advice && current.Advice > note.Advice || current.Level != 0 && current.Level < earlier.Level:
			alerts = append(alerts, e.newAlert(note, store.Risen, current, now))
		}
	}
	for i := range note.Told {
		former := note.Told[i]
		if former.Advice > risk.Allow && now < former.Expires && e.mergeCase(e.current, former.Listing) == nil {
			former.Advice = risk.Allow
			alerts = append(alerts, e.newAlert(note, store.Lifted, &former, now))
		}
	}
	return alerts
}

func (e *examiner) newAlert(note *store.Note, what store.Change, t *store.Told, now int64) store.Alert {
	return store.Alert{At: now, What: what, Kind: note.Subjects[t.Subject].Kind, Listing: t.Listing, Code: t.Code, Level: t.Level, List: t.List,
		Transaction: note.Transaction, CheckedAt: note.At, Amount: note.Amount, Currency: note.Currency,
		Then: note.Advice, Now: t.Advice, Size: e.verdict.Head.Size}
}

// completeAlert adds the listing's token and, if it was lifted, the cause. An alert is useful without them, so an error
// is only logged.
func (k *Keeper) completeAlert(a *store.Alert, now int64) {
	listing, err := k.state.Reader().ByID(k.checker.Load().Version, a.Listing)
	if err != nil {
		k.Log.Warn("an alert has no token and no cause, because its listing cannot be read", "listing", a.Listing.String(), "error", err)
	}
	if err != nil || listing == nil {
		return
	}
	a.Epoch, a.Token = listing.Body.Epoch, listing.Body.Token
	if a.What == store.Lifted {
		a.Cause = store.CauseOf(&listing.Listing, now)
	}
}

// mergeCase finds a listing in a list, together with the other listings of its case. A case is a group of
// listings that one report has made. The result has the strictest advice and the most severe level of them
// all. It is nil if the list has no listing of the case.
func (e *examiner) mergeCase(list []store.Told, id risk.ListingID) *store.Told {
	var merged *store.Told
	for i := range list {
		entry := list[i]
		if entry.Listing != id && !e.isOneCase(entry.Listing, id) {
			continue
		}
		if merged == nil {
			merged = &entry
		}
		merged.Advice = max(merged.Advice, entry.Advice)
		if entry.Level != 0 && (merged.Level == 0 || entry.Level < merged.Level) {
			merged.Level = entry.Level // 1 is the most severe level
		}
	}
	return merged
}

// isOneCase reports whether the current verdict has a case that includes both listings.
func (e *examiner) isOneCase(a, b risk.ListingID) bool {
	return slices.ContainsFunc(e.verdict.Reasons, func(r risk.Reason) bool { return r.Case != nil && r.SameCase(a) && r.SameCase(b) })
}

func isDamaged(v *risk.Verdict) bool {
	return slices.ContainsFunc(v.Reasons, func(r risk.Reason) bool { return r.Rule == risk.ReasonDamage })
}

// appendListings adds the listings that a verdict names. Of the listings of a case, it adds only one, with
// the strictest advice.
func appendListings(dst []store.Told, v *risk.Verdict) []store.Told {
	for i := range v.Reasons {
		r := &v.Reasons[i]
		if r.Rule != "" {
			continue
		}
		if index := slices.IndexFunc(dst, func(t store.Told) bool { return r.SameCase(t.Listing) }); index >= 0 {
			dst[index].Advice = max(dst[index].Advice, r.Advice)
			continue
		}
		dst = append(dst, store.Told{Listing: r.Listing, Subject: uint8(r.Subject), Advice: r.Advice,
			Level: r.Level, List: r.List, Code: r.Code, Expires: r.Expires})
	}
	return dst
}
