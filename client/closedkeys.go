package client

import (
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/listing"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// The network recognizes a cleared subject by its token, and accepts no token of a closed key. So once that key is
// closed, an import applies the clearing itself. The API does not show a cleared listing's reference, so only a
// fraud after the day of the clearing counts as new evidence.

var errClearedUnderClosedKey = problem.Errorf("the subject was cleared under an earlier token key; remove it from the file, or give the date of a later fraud in occurred_to")

// closedClearings is the state for that in an [importRun]. Only the reading goroutine uses it.
type closedClearings struct {
	closedLookups int
	clearedTokens map[risk.Token]bool // of all our cleared listings; nil until maxClosedLookups is exceeded
}

// maxClosedLookups is how many records are looked up one by one, before all our listings are exported instead.
const maxClosedLookups = 100

// applyClearingsOfClosedKeys returns a record without its cleared identifiers, or reports that its subject is cleared.
func (run *importRun) applyClearingsOfClosedKeys(row Row, report *Report, parts []casePart) (kept []casePart, isCleared bool, err error) {
	if run.node == nil || len(run.Keys.closed) == 0 {
		return parts, false, nil
	}
	tokens := run.tokensUnderAllKeys(parts)
	if mayBeCleared, err := run.mayBeCleared(parts, tokens); err != nil || !mayBeCleared {
		return parts, false, err
	}
	index, err := run.lookupEarlierListings(parts, tokens)
	if err == nil && len(parts) > 1 {
		parts, err = run.withoutCleared(row, parts, tokens, index)
	}
	if err != nil {
		return nil, false, err
	}
	matches := run.matchListings(index, parts, run.tokensUnderAllKeys(parts))
	cleared := findClearing(matches, continuedReports(matches, parts), parts[0].item.Origin)
	if len(cleared) == 0 || slices.Contains(run.Keys.ring.Epochs(), cleared[0].under.Epoch) {
		return parts, false, nil
	}
	fraud := time.UnixMilli(max(report.Body.OccurredFrom, report.Body.OccurredTo))
	const day = 24 * time.Hour // a date lasts until midnight
	hasLaterFraud := fraud.Sub(time.UnixMilli(cleared[0].endedAt)) >= day && fraud.Sub(report.now) < day
	if hasLaterFraud || cleared[0].isFalse {
		return parts, !hasLaterFraud, nil
	}
	isCleared, err = run.hasEndedListing(cleared[0].complaint)
	return parts, isCleared, err
}

// hasEndedListing reports whether a complaint is why its listing has ended. An erased complaint may have been.
func (run *importRun) hasEndedListing(complaint string) (bool, error) {
	c, err := run.node.Complaint(run.ctx, complaint, 0)
	if err != nil && status.Code(err) != codes.NotFound {
		return false, err
	}
	isState := func(state risk.ComplaintState) bool { return c.GetState() == state.String() }
	return !slices.ContainsFunc([]risk.ComplaintState{risk.Upheld, risk.Mitigated, risk.Cancelled, risk.Void}, isState), nil
}

// tokensUnderAllKeys is like allTokens, but includes the closed keys.
func (run *importRun) tokensUnderAllKeys(parts []casePart) [][]risk.TokenLookup {
	tokens := run.allTokens(parts)
	for i := range parts {
		for _, ring := range run.Keys.closed {
			tokens[i] = append(append(tokens[i], ring.ListSubject(parts[i].subject)), ring.ReplacedTokens(parts[i].subject)...)
		}
	}
	return tokens
}

// mayBeCleared spares most records of a long file their lookups.
func (run *importRun) mayBeCleared(parts []casePart, tokens [][]risk.TokenLookup) (bool, error) {
	if run.closedLookups++; run.closedLookups <= maxClosedLookups || run.Past == nil {
		return true, nil
	}
	if run.clearedTokens == nil {
		run.clearedTokens = map[risk.Token]bool{}
		if err := run.exportOwn(run.ctx, run.Past, true, run.recordClearedToken); err != nil {
			return false, err
		}
	}
	for _, lookup := range slices.Concat(tokens...) {
		if forms := run.storedForms(lookup.Token, parts[0].item.Origin); run.clearedTokens[forms[0]] || run.clearedTokens[forms[1]] {
			return true, nil
		}
	}
	return false, nil
}

func (run *importRun) recordClearedToken(l *apiv1.Listing) error {
	if listing.DecisionOf(l, run.Template.now) != listing.Cleared {
		return nil
	}
	_, key, err := claimAndKey(l)
	run.clearedTokens[key.token] = true
	return err
}
