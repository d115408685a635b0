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

// The network recognizes a cleared subject by its token, list and risk code, and accepts no token of a closed key. So
// an import applies the clearing itself if a file changes the list or the code, or once that key is closed.

var errClearedUnderClosedKey = problem.Errorf("the subject was cleared under an earlier token key; remove it from the file, or give the date of a later fraud in occurred_to")

// clearings is the state for that in an [importRun]. Only the reading goroutine uses it.
type clearings struct {
	clearingLookups int
	clearedTokens   map[risk.Token]bool // of all our cleared listings; nil until maxClearingLookups is exceeded
}

// maxClearingLookups is how many records are looked up one by one, before all our listings are exported instead.
const maxClearingLookups = 100

// applyClearingsOfOlderTokens returns a record without its cleared identifiers, or the reason to reject it. It skips a
// record that has only its newest tokens; omitCleared handles that after the comparison.
func (run *importRun) applyClearingsOfOlderTokens(row Row, parts []casePart) (kept []casePart, rejection, err error) {
	if run.node == nil || len(run.Keys.closed) == 0 && len(run.Keys.ring.ReplacedTokens(parts[0].subject)) == 0 {
		return parts, nil, nil
	}
	tokens := run.tokensUnderAllKeys(parts)
	index, err := run.lookupIfCleared(parts, tokens)
	if err == nil && index != nil && len(parts) > 1 && len(run.Keys.closed) > 0 {
		parts, err = run.withoutCleared(row, parts, tokens, index)
		tokens = run.tokensUnderAllKeys(parts)
	}
	if err == nil {
		rejection, err = run.refuseCleared(index, parts, tokens)
	}
	return parts, rejection, err
}

// refuseCleared returns the reason to reject a record that the network would accept despite a clearing. index may be nil.
func (run *importRun) refuseCleared(index *earlierListings, parts []casePart, tokens [][]risk.TokenLookup) (rejection, err error) {
	if index == nil {
		return nil, nil
	}
	item := parts[0].item
	continued := continuedReports(run.matchListings(index, parts, tokens), parts)
	for _, listed := range index.types {
		retyped := withType(parts, listed)
		matches := run.matchListings(index, retyped, tokens)
		cleared := findClearing(matches, append(continuedReports(matches, parts), continued...), item.Origin)
		isRetyped := listed.list != item.List || listed.code != item.Code
		switch {
		case cleared == nil || isRetyped && (run.isSingleReport() || run.Template.inspections != nil):
		case cleared.isOld && !slices.Contains(run.Keys.ring.Epochs(), cleared.under.Epoch):
			rejection, err = run.refuseUnderClosedKey(cleared, parts[0])
		case isRetyped:
			rejection, err = run.refuseAsRepeat(cleared, retyped[0])
		}
		if rejection != nil || err != nil {
			break
		}
	}
	return rejection, err
}

// refuseAsRepeat lets a node judge the evidence. subject has the list and the risk code of the cleared listing.
func (run *importRun) refuseAsRepeat(cleared *earlierMatch, subject casePart) (rejection, err error) {
	if cleared.isOld {
		if err := subject.setTokens(cleared.under, risk.Token{}, nil); err != nil {
			return nil, err
		}
	}
	result, err := run.node.CompareReports(run.ctx, &risk.Comparison{Reporter: run.Reporter, Items: []risk.Item{subject.item}, Bodies: []risk.Body{subject.body}})
	if err != nil || len(result.Differences) == 0 || result.Differences[0].Status != risk.Refused {
		return nil, err
	}
	return refusal(risk.Cleared.String()), nil
}

// refuseUnderClosedKey accepts only a fraud after the day of the clearing as new evidence, because the API does not
// show a cleared listing's reference.
func (run *importRun) refuseUnderClosedKey(cleared *earlierMatch, subject casePart) (rejection, err error) {
	body, err := risk.DecodeListingBody(subject.body.Data)
	if err != nil {
		return nil, err
	}
	fraud := time.UnixMilli(max(body.OccurredFrom, body.OccurredTo))
	const day = 24 * time.Hour // a date lasts until midnight
	if fraud.Sub(time.UnixMilli(cleared.endedAt)) >= day && fraud.Sub(run.Template.now) < day {
		return nil, nil
	}
	if !cleared.isFalse {
		if hasEnded, err := run.hasEndedListing(cleared.complaint); !hasEnded {
			return nil, err
		}
	}
	return errClearedUnderClosedKey, nil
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

// lookupIfCleared returns our listings of a record's identifiers. It spares most records of a long file the lookup,
// and returns nil for them.
func (run *importRun) lookupIfCleared(parts []casePart, tokens [][]risk.TokenLookup) (*earlierListings, error) {
	if run.clearingLookups++; run.clearingLookups <= maxClearingLookups || run.Past == nil {
		return run.lookupEarlierListings(parts, tokens)
	}
	if run.clearedTokens == nil {
		run.clearedTokens = map[risk.Token]bool{}
		if err := run.exportOwn(run.ctx, run.Past, true, run.recordClearedToken); err != nil {
			return nil, err
		}
	}
	for _, lookup := range slices.Concat(tokens...) {
		if forms := run.storedForms(lookup.Token, parts[0].item.Origin); run.clearedTokens[forms[0]] || run.clearedTokens[forms[1]] {
			return run.lookupEarlierListings(parts, tokens)
		}
	}
	return nil, nil
}

func (run *importRun) recordClearedToken(l *apiv1.Listing) error {
	if listing.DecisionOf(l, run.Template.now) != listing.Cleared {
		return nil
	}
	_, key, err := claimAndKey(l)
	run.clearedTokens[key.token] = true
	return err
}
