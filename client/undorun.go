package client

import (
	"cmp"
	"context"
	"fmt"
	"slices"
	"sync"

	"golang.org/x/sync/errgroup"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// UndoRun carries out an [UndoPlan]. If it is interrupted, it can be run again with a new plan of
// the same range.
type UndoRun struct {
	// To signs and sends the commands. To undo changes of another institution, it needs as many
	// keys of the hub as the threshold demands.
	To Sender
	// InFlight is the number of commands that are sent at the same time; zero means 8.
	InFlight int
	// Progress, if set, is called with the number of listings for which the network has answered.
	Progress func(done int)

	mu        sync.Mutex
	done      int
	result    UndoResult
	draft     error // a [DraftedError] if the commands go into a draft
	postponed []postponedUndo
	isLastTry bool // refused listings are not sent again
}

// postponedUndo is a listing that the network refuses for now, because a new listing of the same
// subject is still current. It is sent again when all new listings have ended. The field counter is
// the number in the result that then counts the listing.
type postponedUndo struct {
	id      risk.ListingID
	counter *int
}

// UndoResult has the numbers of reports by their outcome. A case with several identifiers is one
// report.
type UndoResult struct {
	Ended     int // reports that were ended; also those suspended or resumed
	Restored  int // reports that have their earlier content again
	Returned  int // reports that are in force again
	Unchanged int // reports that an earlier undo has already changed
	// Refused is the number of reports that the network has refused to change, by reason.
	Refused map[risk.Refusal]int
	// Unanswered is the number of reports without an answer when the undo was interrupted. The network may have changed
	// them.
	Unanswered int
	// Size is the ledger size after the last outcome.
	Size uint64
}

// Done returns the number of reports that have an outcome.
func (r *UndoResult) Done() int {
	n := r.Ended + r.Restored + r.Returned + r.Unchanged
	for _, count := range r.Refused {
		n += count
	}
	return n
}

// Undo takes the changes of a plan back. The hub can set abuse, and each report then counts as an
// error of its reporter.
func (u *UndoRun) Undo(ctx context.Context, p *UndoPlan, abuse bool) (UndoResult, error) {
	send := func(ctx context.Context, ids []risk.ListingID) (*apiv1.Receipt, error) {
		return u.sendUndo(ctx, &risk.Undo{Reporter: p.Reporter, From: p.From, To: p.To, IsAbuse: abuse, Listings: ids})
	}
	toEnd := p.toEnd
	if abuse {
		toEnd = slices.Concat(toEnd, p.endedEarlier)
	}
	parts := []struct {
		ids     []risk.ListingID
		counter *int
	}{{toEnd, &u.result.Ended}, {p.toRestore, &u.result.Restored}, {p.toReturn, &u.result.Returned}}
	for _, part := range parts {
		if err := u.sendAll(ctx, part.ids, part.counter, send); err != nil {
			return u.result, err
		}
	}
	u.isLastTry = true
	for _, part := range parts {
		var ids []risk.ListingID
		for _, listing := range u.postponed {
			if listing.counter == part.counter {
				ids = append(ids, listing.id)
			}
		}
		if err := u.sendAll(ctx, ids, part.counter, send); err != nil {
			return u.result, err
		}
	}
	return u.result, u.draft
}

// EndAsErrors ends the new listings under a protocol before [UndoProtocol]. Each listing counts as
// an error of its reporter.
func (u *UndoRun) EndAsErrors(ctx context.Context, p *UndoPlan) (UndoResult, error) {
	err := u.sendAll(ctx, p.toEnd, &u.result.Ended, func(ctx context.Context, ids []risk.ListingID) (*apiv1.Receipt, error) {
		items, bodies := liftItems(risk.LiftError, "The import was a mistake.", ids)
		return sendItems(ctx, u.To, items, bodies)
	})
	return u.result, cmp.Or(err, u.draft)
}

// Suspend suspends the listings whose content is from the range. If op is [risk.ItemResume], it
// resumes them. Only the hub can do this, and one of its keys is enough.
func (u *UndoRun) Suspend(ctx context.Context, p *UndoPlan, op risk.ItemOp, note string) (UndoResult, error) {
	ids := p.inForce
	if op == risk.ItemResume {
		ids = p.suspended
	}
	err := u.sendAll(ctx, ids, &u.result.Ended, func(ctx context.Context, ids []risk.ListingID) (*apiv1.Receipt, error) {
		items := make([]risk.Item, len(ids))
		bodies := make([]risk.Body, len(ids))
		for i, id := range ids {
			bodies[i] = risk.NewBody([]byte(note))
			items[i] = risk.Item{Op: op, Target: id, Commitment: bodies[i].Commit()}
		}
		return sendItems(ctx, u.To, items, bodies)
	})
	return u.result, cmp.Or(err, u.draft)
}

// sendUndo sends an undo. The network refuses some cases if the command changes too many listings.
// sendUndo sends these cases again in small commands.
func (u *UndoRun) sendUndo(ctx context.Context, p *risk.Undo) (*apiv1.Receipt, error) {
	receipt, err := u.To.Do(ctx, p, nil, nil)
	if err != nil || len(p.Listings) <= safeBatchSize || len(receipt.Outcomes) != len(p.Listings) {
		return receipt, err
	}
	var retries []int
	for i, out := range receipt.Outcomes {
		if out.Refusal == risk.TooMany.String() {
			retries = append(retries, i)
		}
	}
	for indexes := range slices.Chunk(retries, safeBatchSize) {
		part := *p
		part.Listings = nil
		for _, i := range indexes {
			part.Listings = append(part.Listings, p.Listings[i])
		}
		retryReceipt, err := u.To.Do(ctx, &part, nil, nil)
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

// sendAll sends a command for every [risk.MaxItems] listings. It sends several commands at the same
// time.
func (u *UndoRun) sendAll(ctx context.Context, ids []risk.ListingID, counter *int, send func(context.Context, []risk.ListingID) (*apiv1.Receipt, error)) error {
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(cmp.Or(u.InFlight, defaultInFlight))
	isInterrupted := false
	for part := range slices.Chunk(ids, risk.MaxItems) {
		if isInterrupted = groupCtx.Err() != nil; isInterrupted {
			break
		}
		group.Go(func() error {
			sendCtx, stop := extendContext(groupCtx, receiptWait)
			defer stop()
			receipt, err := send(sendCtx, part)
			if isDrafted(err) {
				u.mu.Lock()
				defer u.mu.Unlock()
				u.draft = err
				return nil
			}
			if err != nil {
				if sendCtx.Err() != nil {
					u.countUnanswered(len(part))
				}
				return err
			}
			return u.countOutcomes(part, counter, receipt)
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
		return fmt.Errorf("undo: the node has sent %d outcomes for %d listings; run the same command again", len(receipt.Outcomes), len(ids))
	}
	u.mu.Lock()
	defer u.mu.Unlock()
	postponedBefore := len(u.postponed)
	for i, out := range receipt.Outcomes {
		refusal, _ := risk.ParseRefusal(out.Refusal)
		switch {
		case refusal == risk.AlreadyExists && !u.isLastTry:
			u.postponed = append(u.postponed, postponedUndo{ids[i], counter})
		case out.Status == risk.Unchanged.String(), refusal == risk.NothingToDo:
			u.result.Unchanged++
		case out.Status == risk.Refused.String():
			if u.result.Refused == nil {
				u.result.Refused = map[risk.Refusal]int{}
			}
			u.result.Refused[refusal]++
		default:
			*counter++
		}
	}
	u.result.Size = max(u.result.Size, receipt.Leaf+1)
	if u.done += len(ids) - (len(u.postponed) - postponedBefore); u.Progress != nil {
		u.Progress(u.done)
	}
	return nil
}
