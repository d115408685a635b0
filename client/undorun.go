package client

import (
	"cmp"
	"context"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// UndoRun executes an [UndoPlan]. After an interruption, run it again with a fresh plan for the
// same range.
type UndoRun struct {
	// Sender signs and sends the commands. Undoing another institution's changes requires enough
	// hub keys to meet the signing threshold.
	Sender Sender
	// InFlight limits concurrent commands. Zero means 8.
	InFlight int
	// Progress, if set, is called with the number of listings processed so far.
	Progress func(done int)

	mu        sync.Mutex
	done      int
	result    UndoResult
	draftErr  error // set if the commands were saved for cosigning
	postponed []postponedUndo
	isLastTry bool // do not postpone any more listings
	// unchanged, if not nil, collects the listings that needed no change.
	unchanged map[risk.ListingID]bool
}

// postponedUndo is a listing that cannot be restored yet, because a new listing of the same subject
// is still current. The restore is retried after all new listings have ended. On success, *counter
// is incremented.
type postponedUndo struct {
	id      risk.ListingID
	counter *int
}

// UndoResult counts reports by outcome. A report with several identifiers counts once.
type UndoResult struct {
	Ended      int // also counts the changes made by Suspend
	Restored   int // reverted to their earlier content
	Reinstated int // had been ended, and are in force again
	Unchanged  int // already undone
	// Refused counts the network's refusals by reason.
	Refused map[risk.Refusal]int
	// Refusals holds the refused reports, beginning with those of [UndoPlan.Refusals].
	Refusals []UndoRefusal
	// Unanswered counts the reports that were in flight when the undo was interrupted. They may or
	// may not have changed.
	Unanswered int
	// LedgerSize is the ledger size after the last acknowledged command.
	LedgerSize uint64
}

// UndoRefusal is a report that an undo leaves as it is.
type UndoRefusal struct {
	Listing risk.ListingID
	// Reason is [risk.TooOld] if the earlier version is gone, so that it has to be reported again.
	Reason risk.Refusal
}

func (r *UndoResult) addRefusal(refusal UndoRefusal) {
	if r.Refused == nil {
		r.Refused = map[risk.Refusal]int{}
	}
	r.Refused[refusal.Reason]++
	r.Refusals = append(r.Refusals, refusal)
}

// Done returns the number of reports that have an outcome.
func (r *UndoResult) Done() int {
	n := r.Ended + r.Restored + r.Reinstated + r.Unchanged
	for _, count := range r.Refused {
		n += count
	}
	return n
}

// Undo reverts the changes in a plan. If isAbuse is set, each report counts as a false report
// against the reporter. Only the hub may set isAbuse.
func (u *UndoRun) Undo(ctx context.Context, p *UndoPlan, isAbuse bool) (UndoResult, error) {
	send := func(ctx context.Context, ids []risk.ListingID) (*apiv1.Receipt, error) {
		return u.sendUndo(ctx, &risk.Undo{Reporter: p.Reporter, From: p.From, To: p.To, IsAbuse: isAbuse, Listings: ids})
	}
	for _, refusal := range p.Refusals {
		u.result.addRefusal(refusal)
	}
	toEnd := p.toEnd
	if isAbuse {
		toEnd = slices.Concat(toEnd, p.endedEarlier)
	}
	steps := []struct {
		ids     []risk.ListingID
		counter *int
	}{{toEnd, &u.result.Ended}, {p.toRestore, &u.result.Restored}, {p.toReinstate, &u.result.Reinstated}}
	for _, step := range steps {
		if err := u.sendAll(ctx, step.ids, step.counter, send); err != nil {
			return u.result, err
		}
	}
	u.isLastTry = true
	for _, step := range steps {
		var ids []risk.ListingID
		for _, listing := range u.postponed {
			if listing.counter == step.counter {
				ids = append(ids, listing.id)
			}
		}
		if err := u.sendAll(ctx, ids, step.counter, send); err != nil {
			return u.result, err
		}
	}
	return u.result, u.draftErr
}

// EndAsErrors ends the plan's new listings, and each counts as a false report against the reporter.
// It is the fallback for Undo under protocols before [UndoProtocol], and reverts nothing else.
func (u *UndoRun) EndAsErrors(ctx context.Context, p *UndoPlan) (UndoResult, error) {
	err := u.sendAll(ctx, p.toEnd, &u.result.Ended, func(ctx context.Context, ids []risk.ListingID) (*apiv1.Receipt, error) {
		items, bodies := liftItems(risk.LiftWrongReport, "The import was a mistake.", ids)
		return sendItems(ctx, u.Sender, items, bodies)
	})
	return u.result, cmp.Or(err, u.draftErr)
}

// Suspend suspends the plan's current listings, or resumes them if op is [risk.ItemResume]. It
// requires only one hub signature.
func (u *UndoRun) Suspend(ctx context.Context, p *UndoPlan, op risk.ItemOp, note string) (UndoResult, error) {
	ids, params := p.inForce, &risk.Listings{SuspendedImport: p.changed}
	if op == risk.ItemResume {
		ids, params = p.suspended, &risk.Listings{}
	}
	err := u.sendAll(ctx, ids, &u.result.Ended, func(ctx context.Context, ids []risk.ListingID) (*apiv1.Receipt, error) {
		items := make([]risk.Item, len(ids))
		bodies := make([]risk.Body, len(ids))
		for i, id := range ids {
			bodies[i] = risk.NewBody([]byte(note))
			items[i] = risk.Item{Op: op, Target: id, Commitment: bodies[i].Commit()}
		}
		return sendItemsWith(ctx, u.Sender, params, items, bodies)
	})
	return u.result, cmp.Or(err, u.draftErr)
}

// sendUndo sends one Undo command. If the command is too large, the network refuses some of its
// listings, and sendUndo retries those in smaller batches.
func (u *UndoRun) sendUndo(ctx context.Context, p *risk.Undo) (*apiv1.Receipt, error) {
	receipt, err := u.Sender.Do(ctx, p, nil, nil)
	if err != nil || len(p.Listings) <= safeBatchSize || len(receipt.Outcomes) != len(p.Listings) {
		return receipt, err
	}
	var retries []int
	for i, outcome := range receipt.Outcomes {
		if outcome.Refusal == risk.TooMany.String() {
			retries = append(retries, i)
		}
	}
	for indexes := range slices.Chunk(retries, safeBatchSize) {
		retry := *p
		retry.Listings = nil
		for _, i := range indexes {
			retry.Listings = append(retry.Listings, p.Listings[i])
		}
		retryReceipt, err := u.Sender.Do(ctx, &retry, nil, nil)
		if err != nil || len(retryReceipt.Outcomes) != len(indexes) {
			return receipt, err
		}
		for j, i := range indexes {
			receipt.Outcomes[i] = retryReceipt.Outcomes[j]
		}
		receipt.Leaf = retryReceipt.Leaf
	}
	return receipt, nil
}

// sendAll sends ids in concurrent batches of [risk.MaxItems].
func (u *UndoRun) sendAll(ctx context.Context, ids []risk.ListingID, counter *int, send func(context.Context, []risk.ListingID) (*apiv1.Receipt, error)) error {
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(cmp.Or(u.InFlight, defaultInFlight))
	isInterrupted := false
	for batch := range slices.Chunk(ids, risk.MaxItems) {
		if isInterrupted = groupCtx.Err() != nil; isInterrupted {
			break
		}
		group.Go(func() error {
			sendCtx, cancel := extendContext(groupCtx, receiptGracePeriod)
			defer cancel()
			receipt, err := send(sendCtx, batch)
			if isAddedToDraft(err) {
				u.mu.Lock()
				defer u.mu.Unlock()
				u.draftErr = err
				return nil
			}
			if err != nil {
				if sendCtx.Err() != nil {
					u.countUnanswered(len(batch))
				}
				return err
			}
			return u.countOutcomes(batch, counter, receipt)
		})
	}
	err := group.Wait()
	if err == nil && isInterrupted {
		return ctx.Err()
	}
	return err
}

func (u *UndoRun) countUnanswered(n int) {
	u.mu.Lock()
	defer u.mu.Unlock()
	u.result.Unanswered += n
}

func (u *UndoRun) countOutcomes(ids []risk.ListingID, counter *int, receipt *apiv1.Receipt) error {
	if len(receipt.Outcomes) != len(ids) {
		return problem.Errorf("undo: the node returned %d outcomes for %d listings; run the same command again", len(receipt.Outcomes), len(ids))
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	postponedBefore := len(u.postponed)
	for i, outcome := range receipt.Outcomes {
		refusal, _ := risk.ParseRefusal(outcome.Refusal)
		switch {
		case refusal == risk.AlreadyExists && !u.isLastTry:
			u.postponed = append(u.postponed, postponedUndo{ids[i], counter})
		case outcome.Status == risk.Unchanged.String(), refusal == risk.NothingToDo:
			u.result.Unchanged++
			if u.unchanged != nil {
				u.unchanged[ids[i]] = true
			}
		case outcome.Status == risk.Refused.String():
			u.result.addRefusal(UndoRefusal{ids[i], refusal})
		default:
			*counter++
		}
	}
	u.result.LedgerSize = max(u.result.LedgerSize, receipt.Leaf+1)
	if u.done += len(ids) - (len(u.postponed) - postponedBefore); u.Progress != nil {
		u.Progress(u.done)
	}
	return nil
}
