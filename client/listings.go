package client

import (
	"context"
	"errors"
	"slices"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// ListingOutcomes holds the per-listing results of one or more commands.
type ListingOutcomes struct {
	Outcomes   []*apiv1.Outcome // in the order of the listings
	FirstLeaf  uint64           // ledger index of the first command
	LedgerSize uint64           // ledger size after the last command
}

// IsRefusedAsEnded reports whether a command was refused because the listing had already ended.
func IsRefusedAsEnded(outcome *apiv1.Outcome) bool { return outcome.Refusal == risk.Ended.String() }

// isRefusedAsNoOp reports whether a command was refused because the listing had ended or needed no change.
func isRefusedAsNoOp(outcome *apiv1.Outcome) bool {
	return IsRefusedAsEnded(outcome) || outcome.Refusal == risk.NothingToDo.String()
}

// SendInCommands splits ids into batches of up to maxItems and calls send for each, typically to
// run [Lift], [Suspend], [SendFeedback] or [SendFinding]. If progress is not nil, it is called with
// the number of listings processed so far.
//
// A listing that has already ended or needs no change is not an error, so an interrupted call can
// be repeated. If ids has only one element, however, such a listing is an error, because scripts
// rely on that. Any other refusal stops the call, which then returns the outcomes so far.
func SendInCommands(
	ids []risk.ListingID,
	maxItems int,
	send func(batch []risk.ListingID) (*apiv1.Receipt, error),
	progress func(count int),
) (*ListingOutcomes, error) {
	result := &ListingOutcomes{}
	var draftErr error
	for batch := range slices.Chunk(ids, maxItems) {
		receipt, err := send(batch)
		if IsAddedToDraft(err) {
			draftErr = err // saved for cosigning; later commands join the same draft
			continue
		}
		if len(receipt.GetOutcomes()) != len(batch) {
			if err == nil {
				err = problem.Errorf("the node did not return an outcome for each listing; upgrade the node")
			}
			return result, err
		}
		if len(result.Outcomes) == 0 {
			result.FirstLeaf = receipt.Leaf
		}
		result.Outcomes = append(result.Outcomes, receipt.Outcomes...)
		result.LedgerSize = receipt.Leaf + 1
		for i, outcome := range receipt.Outcomes {
			if outcome.Status == risk.Refused.String() && (len(ids) == 1 || !isRefusedAsNoOp(outcome)) {
				return result, refusalOf(batch[i], outcome)
			}
		}
		if progress != nil {
			progress(len(result.Outcomes))
		}
	}
	return result, draftErr
}

func refusalOf(id risk.ListingID, outcome *apiv1.Outcome) error {
	return problem.Errorf("listing %s: %w", id, refusal(outcome.Refusal))
}

// maxReporterWait is how long LookupReporters waits for a new listing to replicate.
const maxReporterWait = 2 * time.Second

// LookupReporters returns the reporter ID of each listing. It returns an error if a listing is unknown.
func (c *Client) LookupReporters(ctx context.Context, ids ...risk.ListingID) (reporters []string, err error) {
	for batch := range slices.Chunk(ids, risk.MaxItems) {
		var batchReporters []string
		var unknownIndex int
		for start := time.Now(); ; {
			if _, batchReporters, err = c.SealingKeys(ctx, batch...); err != nil { // also returns the reporters
				return nil, err
			}
			if len(batchReporters) != len(batch) {
				return nil, ErrReporterCount
			}
			unknownIndex = slices.Index(batchReporters, "")
			if unknownIndex < 0 {
				break
			}
			if time.Since(start) > maxReporterWait || !loop.Pause(ctx, minRetryPause) {
				return nil, errors.Join(ctx.Err(), refusalOf(batch[unknownIndex], &apiv1.Outcome{Refusal: risk.NotFound.String()}))
			}
		}
		reporters = append(reporters, batchReporters...)
	}
	return reporters, nil
}

// Find calls visit for each page of matching listings. It stops at the filter's limit, if any. A
// page may be empty, because a node scans a bounded number of records per page. A listing that
// exists throughout the search is returned exactly once.
//
// next is the cursor after the last page that visit accepted, and can be used to resume even after
// an error. It is "" if there are no more listings.
func (c *Client) Find(
	ctx context.Context, filter *apiv1.FindListingsRequest, visit func(*apiv1.FindListingsResponse) error,
) (next string, err error) {
	request := proto.CloneOf(filter)
	fetch := func(after string) (*apiv1.FindListingsResponse, error) {
		request.After = after
		return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.FindListingsResponse, error) {
			return apiv1.NewRegistryClient(conn).FindListings(ctx, request)
		})
	}
	return loop.Pages(filter.After, fetch, func(page *apiv1.FindListingsResponse) (bool, error) {
		if err := visit(page); err != nil {
			return false, err
		}
		return reduceLimit(&request.Limit, len(page.Listings)), nil
	})
}

// SendFeedback tells the network what action the sender's institution took in response to the
// given listings. The receipt has one outcome for each listing, in the same order.
func SendFeedback(ctx context.Context, to Sender, action risk.Advice, listings ...risk.ListingID) (*apiv1.Receipt, error) {
	p := &risk.Feedback{}
	for _, id := range listings {
		p.Acts = append(p.Acts, risk.Act{Target: id, Action: action})
	}
	receipt, err := to.Do(ctx, p, nil, nil)
	return receipt, errors.Join(err, firstRefusal(receipt, listings))
}

// SendFinding tells the network what the sender found when it investigated the given
// listings. The receipt has one outcome for each listing, in the same order.
func SendFinding(
	ctx context.Context, to Sender, result risk.FindingResult, listings ...risk.ListingID,
) (*apiv1.Receipt, error) {
	p := &risk.Findings{}
	for _, id := range listings {
		p.List = append(p.List, risk.Finding{Target: id, Result: result})
	}
	receipt, err := to.Do(ctx, p, nil, nil)
	return receipt, errors.Join(err, firstRefusal(receipt, listings))
}

// ListingsOfSubject is like [Client.Listings], but takes a normalised identifier.
func (c *Client) ListingsOfSubject(ctx context.Context, keys *Keyring, s token.Subject) (all []*apiv1.Listing, err error) {
	for batch := range slices.Chunk(toRequestTokens(keys.ring.ExactTokens(s)), risk.MaxLiveEpochs) {
		list, err := c.listings(ctx, &apiv1.ListingsRequest{Kind: s.Kind.String(), Tokens: batch})
		if err != nil {
			return nil, err
		}
		all = appendNewListings(all, list)
	}
	return all, nil
}

// WaitForListedState repeats a check at one node until the answer's Listed equals wantListed. It
// returns the time of that answer.
func (c *Client) WaitForListedState(ctx context.Context, address string, in *apiv1.CheckRequest, wantListed bool) (time.Time, error) {
	conn, err := c.Conn(address)
	if err != nil {
		return time.Time{}, err
	}
	for {
		answer, err := apiv1.NewChecksClient(conn).Check(ctx, in)
		switch {
		case err == nil && answer.Listed == wantListed:
			return time.Now(), nil
		case err == nil:
			in.MinSize = answer.Size + 1 // another command came first; wait for the next
		case !retryable(err):
			return time.Time{}, wrapCallError(address, err)
		case !loop.Pause(ctx, time.Millisecond):
			return time.Time{}, ctx.Err()
		}
		if ctx.Err() != nil {
			return time.Time{}, ctx.Err()
		}
	}
}
