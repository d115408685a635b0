package client

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"
	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/blame"
	"github.com/risknet/risknet/internal/loop"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/token"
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
func SendInCommands(ids []risk.ListingID, maxItems int, send func(batch []risk.ListingID) (*apiv1.Receipt, error), progress func(count int)) (*ListingOutcomes, error) {
	result := &ListingOutcomes{}
	var draftErr error
	for batch := range slices.Chunk(ids, maxItems) {
		receipt, err := send(batch)
		if isAddedToDraft(err) {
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
		result.Outcomes, result.LedgerSize = append(result.Outcomes, receipt.Outcomes...), receipt.Leaf+1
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
		batchReporters, unknownIndex := []string(nil), 0
		for start := time.Now(); ; {
			if _, batchReporters, err = c.SealingKeys(ctx, batch...); err != nil { // also returns the reporters
				return nil, err
			}
			if len(batchReporters) != len(batch) {
				return nil, errors.ErrUnsupported // an older node does not return reporters
			}
			if unknownIndex = slices.Index(batchReporters, ""); unknownIndex < 0 {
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
func (c *Client) Find(ctx context.Context, filter *apiv1.FindListingsRequest, visit func(*apiv1.FindListingsResponse) error) (next string, err error) {
	request := proto.CloneOf(filter)
	fetch := func(after string) (*apiv1.FindListingsResponse, error) {
		request.After = after
		return query(ctx, c, func(ctx context.Context, conn grpc.ClientConnInterface) (*apiv1.FindListingsResponse, error) {
			return apiv1.NewRegistryClient(conn).FindListings(ctx, request)
		})
	}
	next, err = loop.Pages(filter.After, fetch, func(page *apiv1.FindListingsResponse) (bool, error) {
		// Older nodes ignore the filter by epoch (token key version), so apply it here too.
		if request.Epoch != 0 {
			page.Listings = slices.DeleteFunc(page.Listings, func(l *apiv1.Listing) bool { return l.Epoch != request.Epoch })
		}
		if err := visit(page); err != nil {
			return false, err
		}
		return reduceLimit(&request.Limit, len(page.Listings)), nil
	})
	if err != nil {
		return next, explainFind(err)
	}
	return next, nil
}

// explainFind rewords the error from an older node that cannot filter listings. Filtering on the
// client is not an option, since there may be millions of listings.
func explainFind(err error) error {
	if callErr, ok := errors.AsType[*CallError](err); ok && callErr.Status.Code() == codes.Unimplemented {
		return problem.Errorf("endpoint: the node at %s runs an older release and cannot filter listings; %s", callErr.Address, updateOrAskAnother)
	}
	return err
}

// IsInvalidRequest reports whether the node rejected the request as invalid, so that retrying is pointless.
func (e *CallError) IsInvalidRequest() bool { return e.Status.Code() == codes.InvalidArgument }

// IsNotFound reports whether the node does not have the requested record.
func (e *CallError) IsNotFound() bool { return e.Status.Code() == codes.NotFound }

// ParseLocalTime parses a time such as "2026-01-31 12:00" into Unix milliseconds. A bare date means
// the start of that day in local time. zone, the time zone's name, is set only for a bare date.
func ParseLocalTime(text string) (millis int64, zone string, err error) {
	span, err := parseSpan(text, time.Local)
	if span.day {
		zone = zoneName(time.UnixMilli(span.first))
	}
	return span.first, zone, err
}

// liftWithdrawn lifts (ends) listings with the reason "withdrawn", or just counts them in a dry
// run. Listings that have already ended are ignored.
func (run *importRun) liftWithdrawn(ctx context.Context, ids []risk.ListingID, note string) error {
	return run.liftWithReason(ctx, risk.LiftWithdrawn, ids, note)
}

// liftWithReason lifts listings, normally with concurrent commands.
//
// A case is a group of listings that were reported together. LiftKeepingCase removes a listing from
// its case. Two such commands may change the same case, so they are sent one at a time.
func (run *importRun) liftWithReason(ctx context.Context, reason risk.LiftReason, ids []risk.ListingID, note string) error {
	if run.To == nil || len(ids) == 0 { // a dry run has no sender
		run.result.Lifted += len(ids)
		return nil
	}
	// Nodes store listings in ID order, and lift them five times faster if the IDs are sorted.
	slices.SortFunc(ids, func(a, b risk.ListingID) int {
		return cmp.Or(cmp.Compare(a.Leaf, b.Leaf), cmp.Compare(a.Item, b.Item))
	})
	group, groupCtx := errgroup.WithContext(ctx)
	group.SetLimit(cmp.Or(run.InFlight, defaultInFlight))
	if reason == risk.LiftKeepingCase {
		group.SetLimit(1)
	}
	reportProgress := run.beginStage("lift", len(ids))
	for batch := range slices.Chunk(ids, risk.MaxItems) {
		if groupCtx.Err() != nil {
			break
		}
		group.Go(func() error {
			items, bodies := liftItems(reason, note, batch)
			receipt, err := sendItems(groupCtx, run.To, items, bodies)
			if err != nil {
				return fmt.Errorf("lift: %w", err)
			}
			return run.countLifted(batch, receipt, reportProgress)
		})
	}
	if err := group.Wait(); err != nil {
		return err
	}
	return ctx.Err()
}

// countLifted counts the outcomes of one command.
func (run *importRun) countLifted(ids []risk.ListingID, receipt *apiv1.Receipt, reportProgress func(int)) error {
	run.mu.Lock()
	defer run.mu.Unlock()
	for i, outcome := range receipt.Outcomes {
		switch {
		case outcome.Status == risk.Lifted.String():
			run.result.Lifted++
		case outcome.Refusal == risk.Ended.String() || outcome.Refusal == risk.NotFound.String():
		default:
			return problem.Errorf("lift: listing %s: %w", ids[min(i, len(ids)-1)], refusal(outcome.Refusal))
		}
	}
	run.result.includeLedgerIndex(receipt.Leaf)
	reportProgress(len(ids))
	return nil
}

// beginStage announces a new import stage for progress reporting. Call the returned function with
// the number of newly finished items. That function is not safe for concurrent use.
func (run *importRun) beginStage(name string, total int) func(finished int) {
	if run.Stage == nil {
		return func(int) {}
	}
	report, done := run.Stage(name, total), 0
	return func(finished int) {
		doneBefore := done
		if done += finished; done/risk.MaxItems > doneBefore/risk.MaxItems || done == total {
			report(done)
		}
	}
}

// reportedPlace is a terminal or shop that is listed because stolen cards were used there.
type reportedPlace struct {
	subject  *apiv1.Subject
	payments []blame.StoppedPayment
}

// cleanPlaceDays is how far back [Client.CleanPlaces] reads decisions. Under the built-in policy,
// the listing of a terminal or shop expires in less than half that time.
const cleanPlaceDays = 60

// disputeSampleDays is how far back estimateDisputeDelay reads confirmed frauds.
const disputeSampleDays = 180

// CleanPlaces finds terminals and shops that were listed for stolen-card fraud, but where our
// customers' payments are now free of fraud; see [blame.IsClean]. It returns the other
// institutions' listings of those places. Once enough institutions report [risk.FoundClean] for a
// listing, the listing stops blocking payments until the next fraud.
func (c *Client) CleanPlaces(ctx context.Context, reporter risk.ID, now time.Time) ([]risk.ListingID, error) {
	undisputedAfter, err := c.estimateDisputeDelay(ctx, now)
	if err != nil {
		return nil, err
	}
	places, err := c.reportedPlaces(ctx, now, undisputedAfter)
	if err != nil {
		return nil, err
	}
	var cleanListings []risk.ListingID
	for _, place := range places {
		listings, err := c.ListingsOf(ctx, place.subject.Kind, place.subject.Tokens)
		if err != nil {
			return nil, err
		}
		listings = slices.DeleteFunc(listings, func(l *apiv1.Listing) bool { return l.Code != uint32(blame.PlaceCode) || !InForce(l, now) })
		lastFraudMs := int64(0)
		for _, l := range listings {
			lastFraudMs = max(lastFraudMs, cmp.Or(max(l.OccurredFromMs, l.OccurredToMs), l.SourceDateMs, l.ReportedAtMs))
		}
		if !blame.IsClean(place.payments, lastFraudMs) {
			continue
		}
		for _, l := range listings {
			if l.Reporter == reporter.String() {
				continue
			}
			id, err := risk.ParseItemID(l.Id)
			if err != nil {
				return nil, err
			}
			cleanListings = append(cleanListings, id)
		}
	}
	return cleanListings, nil
}

// estimateDisputeDelay estimates how long disputes take to arrive. An older payment counts as
// undisputed. The result is zero if too few frauds are known.
func (c *Client) estimateDisputeDelay(ctx context.Context, now time.Time) (time.Duration, error) {
	var delays []time.Duration
	request := &apiv1.ListDecisionsRequest{Outcome: "confirmed_fraud", FromMs: now.AddDate(0, 0, -disputeSampleDays).UnixMilli(), ToMs: now.UnixMilli()}
	_, err := c.Decisions(ctx, request, func(page *apiv1.ListDecisionsResponse) error {
		for _, d := range page.Decisions {
			delays = append(delays, time.Duration(max(0, d.LastFinding().GetAtMs()-paidAt(d)))*time.Millisecond)
		}
		return nil
	})
	delay, _ := blame.DiscoveryDelay(delays)
	return delay, err
}

// reportedPlaces returns the places whose listings stopped payments, most recent first. It reads
// only decisions with the advice step_up or stricter, which are rare.
func (c *Client) reportedPlaces(ctx context.Context, now time.Time, undisputedAfter time.Duration) (places []*reportedPlace, err error) {
	placesByKey := map[string]*reportedPlace{}
	request := &apiv1.ListDecisionsRequest{Advice: risk.StepUp.String(), FromMs: now.AddDate(0, 0, -cleanPlaceDays).UnixMilli(), ToMs: now.UnixMilli()}
	_, err = c.Decisions(ctx, request, func(page *apiv1.ListDecisionsResponse) (err error) {
		for _, d := range page.Decisions {
			subject := placeToBlame(d)
			if subject == nil {
				continue
			}
			key := subject.Kind + string(subject.Tokens[0].Token)
			if placesByKey[key] == nil {
				placesByKey[key] = &reportedPlace{subject: subject}
				places = append(places, placesByKey[key])
			}
			p := stoppedPayment(d, now, undisputedAfter)
			if p.Outcome == blame.OutcomeUnknown && p.HasUsualAmount { // the amount is usual for the payer
				if p.Outcome, err = c.outcomeFromIdentityCheck(ctx, d); err != nil {
					return err
				}
			}
			placesByKey[key].payments = append(placesByKey[key].payments, p)
		}
		return nil
	})
	return places, err
}

// outcomeFromIdentityCheck infers the outcome of a stopped payment. It returns OutcomeGood if the payer
// passed an identity check within a day.
func (c *Client) outcomeFromIdentityCheck(ctx context.Context, decision *apiv1.Decision) (outcome blame.Outcome, err error) {
	request := &apiv1.ListDecisionsRequest{TransactionId: decision.Payment.GetTransactionId(), Rule: risk.ReasonIdentity,
		FromMs: decision.AtMs, ToMs: decision.AtMs + (24 * time.Hour).Milliseconds()}
	if token.IsMissingNumber(request.TransactionId) || request.TransactionId == "" {
		return blame.OutcomeUnknown, nil
	}
	_, err = c.Decisions(ctx, request, func(page *apiv1.ListDecisionsResponse) error {
		if slices.ContainsFunc(page.Decisions, func(d *apiv1.Decision) bool { return samePayer(payerOf(decision), d) }) {
			outcome = blame.OutcomeGood
		}
		return nil
	})
	return outcome, err
}

// placeToBlame returns the decision's subject that is listed for stolen-card fraud, or nil.
func placeToBlame(d *apiv1.Decision) *apiv1.Subject {
	for _, r := range d.Answer.GetReasons() {
		if r.Listing != "" && r.Code == uint32(blame.PlaceCode) && r.Subject >= 0 && int(r.Subject) < len(d.Subjects) && len(d.Subjects[r.Subject].Tokens) > 0 {
			return d.Subjects[r.Subject]
		}
	}
	return nil
}

// stoppedPayment converts a decision to a [blame.StoppedPayment]. An approved payment counts as
// good once it has gone undisputed for undisputedAfter. If undisputedAfter is zero, a payment
// counts as good only if it was confirmed as good.
func stoppedPayment(d *apiv1.Decision, now time.Time, undisputedAfter time.Duration) blame.StoppedPayment {
	p := blame.StoppedPayment{At: paidAt(d)}
	if payer := payerOf(d); payer != nil {
		p.Payer = payer.Kind + string(payer.Tokens[0].Token)
	}
	for _, f := range d.Facts {
		if f.About == risk.RolePayer.String() {
			p.HasUsualAmount = p.Payer != "" && blame.IsUsualAmount(f.HabitPayments, f.HabitMean, d.Payment.GetAmount())
		}
	}
	switch finding := d.LastFinding().GetResult(); {
	case finding == "confirmed_good":
		p.Outcome = blame.OutcomeGood
	case finding != "":
		p.Outcome = blame.OutcomeFraud
	case undisputedAfter > 0 && d.Authorization().GetResult() == "approved" && !now.Before(time.UnixMilli(p.At).Add(undisputedAfter)):
		p.Outcome = blame.OutcomeGood
	}
	return p
}
