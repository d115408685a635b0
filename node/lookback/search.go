package lookback

import (
	"context"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/loop"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// backlog holds the tokens (hashed identifiers) whose listings have changed since the last search
// of the journal.
//
// The journal contains one note per check, which records the payment and the answer. A search finds
// the notes that contain a changed token and creates alerts about their payments.
type backlog struct {
	mu         sync.Mutex
	keys       map[store.Key]struct{}
	examineAll bool          // too many changes to track; examine all notes
	ledgerSize uint64        // ledger size after the backlog's last change
	wake       chan struct{} // capacity 1; wakes searchChanges

	urgent       map[store.Key]struct{} // tokens changed outside of bulk imports; searched first
	lastImportAt time.Time              // time of the last import transaction
}

// maxBacklog is the maximum number of tokens to search for individually. Beyond that, one pass over
// the whole journal is cheaper.
const maxBacklog = 1 << 16

// add adds changed tokens, or requests a full search if examineAll is set. It is called while
// commands are applied, so it never waits for a search.
func (b *backlog) add(size uint64, examineAll bool, changeLists ...[]store.TokenChange) {
	b.mu.Lock()
	for _, changes := range changeLists {
		if !b.examineAll && !examineAll {
			b.addKeys(changes)
		}
	}
	if b.examineAll = b.examineAll || examineAll; b.examineAll {
		b.keys = nil
	}
	b.ledgerSize = max(b.ledgerSize, size)
	b.mu.Unlock()
	select {
	case b.wake <- struct{}{}:
	default: // a signal is pending
	}
}

func (b *backlog) addKeys(changes []store.TokenChange) {
	if b.keys == nil {
		b.keys = make(map[store.Key]struct{}, len(changes))
	}
	for i := range changes {
		b.keys[changes[i].Key] = struct{}{}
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
		b.urgent = nil // the first search step covers them anyway
	}
	return keys, examineAll, b.ledgerSize
}

// HandleTransaction adds the changes of a transaction to the backlog. Changes to the policy or to the set of
// protected subjects can affect any listing's advice, so they trigger a full search.
func (k *Keeper) HandleTransaction(tx *store.TransactionChanges) {
	if k != nil {
		k.backlog.classifyTransaction(tx, k.Now())
		k.backlog.add(tx.Head.Size, tx.PolicyChanged || tx.ProtectionsChanged, tx.Linked, tx.Unlinked)
	}
}

// Resume resumes the journal search at the given ledger size. If the journal's cursor differs from
// that size, Resume requests a full search.
//
// The two differ after a crash or a snapshot restore, when the node cannot know which listings changed.
func (k *Keeper) Resume(size uint64) {
	if k != nil {
		k.backlog.add(size, k.journal.Cursor() != size)
	}
}

const (
	// fullSearchInterval is the time between periodic full searches. They are needed because
	// some listings take effect on a date, without any command.
	fullSearchInterval = 24 * time.Hour
	// searchDelay batches changes, and lets the other nodes apply a new listing first. Protecting
	// new payments is more urgent than finding old payments.
	searchDelay = 25 * time.Millisecond
	// searchRetryDelay is the pause after a failed search.
	searchRetryDelay = 10 * time.Second
)

// searchChanges processes the backlog until ctx is done. It waits while the node's data is stale,
// because a node that is catching up would alert on changes that have since been reverted.
func (k *Keeper) searchChanges(ctx context.Context) {
	examiner := k.newExaminer()
	schedule := loop.Schedule{Every: fullSearchInterval, WaitFirst: true, Wake: k.backlog.wake}
	for cause := range schedule.Rounds(ctx) {
		isFullSearchDue := cause == loop.Due
		if cause == loop.Woken && !env.Pause(ctx, searchDelay) {
			return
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

// search examines the notes that contain the given tokens, or all notes, and then advances the
// journal's cursor to the given ledger size. If we crash midway, the cursor lags and the next start
// examines all notes. Existing alerts are not repeated.
func (k *Keeper) search(ctx context.Context, keys map[store.Key]struct{}, examineAll bool, size uint64, examine store.Examine) error {
	if examineAll {
		if err := k.searchAll(ctx, examine); err != nil {
			return err
		}
	}
	for chunk := range slices.Chunk(slices.Collect(maps.Keys(keys)), tokensPerStep) {
		if err := k.runStep(ctx, examine, func() error { return k.searchTokens(ctx, chunk, examine) }); err != nil {
			return err
		}
	}
	k.cursorMu.Lock()
	defer k.cursorMu.Unlock()
	return k.journal.SetCursor(size)
}

// noteExaminer re-runs the check recorded in a note and compares the answers. It is not safe for
// concurrent use.
type noteExaminer struct {
	keeper  *Keeper
	query   check.Query
	verdict risk.Verdict
	current []store.NotifiedListing // the listings in the new answer
}

func (k *Keeper) newExaminer() *noteExaminer { return &noteExaminer{keeper: k} }

// examine implements store.Examine. It compares the current listings with the listings in the note, and
// returns alerts about the differences. It returns nothing if this node's data is older than the note, or
// if a listing cannot be read.
func (e *noteExaminer) examine(note *store.PaymentNote) ([]store.Alert, bool) {
	e.buildQuery(note)
	if err := e.keeper.checker.Review(&e.query, &e.verdict); err != nil || e.verdict.Head.Size < note.Size || isDamaged(&e.verdict) {
		return nil, false
	}
	e.current = appendListings(e.current[:0], &e.verdict)
	if slices.Equal(e.current, note.Told) { // Told holds the listings already reported to the institution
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

func (e *noteExaminer) buildQuery(note *store.PaymentNote) {
	q := &e.query
	q.Payment = risk.Payment{Phase: note.Phase, Purpose: note.Purpose}
	q.Subjects = q.Subjects[:0]
	// note.Asked holds the tokens of all subjects, one subject after another. s.Asked is the number
	// of tokens that belong to s.
	tokens := note.Asked
	for _, s := range note.Subjects {
		q.Subjects = append(q.Subjects, check.Subject{Kind: s.Kind, Role: s.Role, Asked: tokens[:s.Asked]})
		tokens = tokens[s.Asked:]
	}
}

// compare returns an alert for each listing that was added, became stricter, or was lifted since
// the note was written.
//
// A listing that became milder produces no alert. Neither does an expired listing, because the
// original answer included the expiry date. A listing counts as stricter if its risk level is more
// severe, or if its advice exceeds both its previous advice and the original answer.
func (e *noteExaminer) compare(note *store.PaymentNote, now int64) []store.Alert {
	var alerts []store.Alert
	for i := range e.current {
		current := &e.current[i]
		old := e.mergeListingsOfCase(note.Told, current.Listing)
		switch {
		case current.Advice == risk.Allow:
		case old == nil:
			alerts = append(alerts, e.newAlert(note, store.Listed, current, now))
		case current.Advice > old.Advice && current.Advice > note.Advice || current.Level != 0 && current.Level < old.Level:
			alerts = append(alerts, e.newAlert(note, store.Escalated, current, now))
		}
	}
	for i := range note.Told {
		old := note.Told[i]
		if old.Advice > risk.Allow && now < old.Expires && e.mergeListingsOfCase(e.current, old.Listing) == nil {
			old.Advice = risk.Allow
			alerts = append(alerts, e.newAlert(note, store.Lifted, &old, now))
		}
	}
	return alerts
}

func (e *noteExaminer) newAlert(note *store.PaymentNote, change store.Change, listing *store.NotifiedListing, now int64) store.Alert {
	return store.Alert{At: now, What: change, Kind: note.Subjects[listing.Subject].Kind, Listing: listing.Listing, Code: listing.Code, Level: listing.Level, List: listing.List,
		Transaction: note.Transaction, CheckedAt: note.At, Amount: note.Amount, Currency: note.Currency,
		Then: note.Advice, Now: listing.Advice, Size: e.verdict.Head.Size}
}

// completeAlert adds the listing's token and, for a lifted listing, the cause. The alert is useful
// without them, so errors are only logged.
func (k *Keeper) completeAlert(a *store.Alert, now int64) {
	listing, err := k.state.Reader().ByID(k.checker.Load().Version, a.Listing)
	if err != nil {
		k.Log.Warn("failed to read a listing; its alert will omit the token and cause", "listing", a.Listing.String(), "error", err)
	}
	if err != nil || listing == nil {
		return
	}
	a.Epoch, a.Token = listing.Body.Epoch, listing.Body.Token
	if a.What == store.Lifted {
		a.Cause = store.CauseOf(&listing.Listing, now)
	}
}

// mergeListingsOfCase merges the elements of listings that are in the same case as the given id.
// A case is a group of listings created by one report. The result has their strictest advice and
// most severe level. It is nil if no element matches.
func (e *noteExaminer) mergeListingsOfCase(listings []store.NotifiedListing, id risk.ListingID) *store.NotifiedListing {
	var merged *store.NotifiedListing
	for i := range listings {
		entry := listings[i]
		if entry.Listing != id && !e.inSameCase(entry.Listing, id) {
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

// inSameCase reports whether both listings belong to one case in the current verdict.
func (e *noteExaminer) inSameCase(a, b risk.ListingID) bool {
	return slices.ContainsFunc(e.verdict.Reasons, func(r risk.Reason) bool { return r.Case != nil && r.SameCase(a) && r.SameCase(b) })
}

func isDamaged(v *risk.Verdict) bool {
	return slices.ContainsFunc(v.Reasons, func(r risk.Reason) bool { return r.Rule == risk.ReasonDamage })
}

// appendListings appends the listings in v to dst. Listings of the same case are merged into one
// entry with their strictest advice.
func appendListings(dst []store.NotifiedListing, v *risk.Verdict) []store.NotifiedListing {
	for i := range v.Reasons {
		r := &v.Reasons[i]
		if r.Rule != "" {
			continue
		}
		if index := slices.IndexFunc(dst, func(t store.NotifiedListing) bool { return r.SameCase(t.Listing) }); index >= 0 {
			dst[index].Advice = max(dst[index].Advice, r.Advice)
			continue
		}
		dst = append(dst, store.NotifiedListing{Listing: r.Listing, Subject: uint8(r.Subject), Advice: r.Advice,
			Level: r.Level, List: r.List, Code: r.Code, Expires: r.Expires})
	}
	return dst
}
