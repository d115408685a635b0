package client

import (
	"errors"
	"fmt"
	"slices"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// refusingSender refuses the listings whose item numbers are in refusals.
type refusingSender struct {
	refusals map[uint16]risk.Refusal
	commands []int // number of listings in each command
	failAt   int   // the command that fails, counting from 1
}

func (r *refusingSender) send(ids []risk.ListingID) (*apiv1.Receipt, error) {
	if r.commands = append(r.commands, len(ids)); len(r.commands) == r.failAt {
		return nil, errors.New("the node is gone")
	}
	receipt := &apiv1.Receipt{Leaf: uint64(100 + len(r.commands))}
	for _, id := range ids {
		out := &apiv1.Outcome{Status: risk.Lifted.String()}
		if reason := r.refusals[id.Item]; reason != 0 {
			out = &apiv1.Outcome{Status: risk.Refused.String(), Refusal: reason.String()}
		}
		receipt.Outcomes = append(receipt.Outcomes, out)
	}
	return receipt, nil
}

func TestListingsAreSplitIntoCommands(t *testing.T) {
	var ids []risk.ListingID
	for i := range 10 {
		ids = append(ids, risk.ListingID{Leaf: 41, Item: uint16(i)})
	}
	for name, c := range map[string]struct {
		refusingSender
		commands  []int
		outcomes  int
		wantError string
	}{
		"all listings are lifted":                    {refusingSender{}, []int{4, 4, 2}, 10, ""},
		"some listings had already ended":            {refusingSender{refusals: map[uint16]risk.Refusal{1: risk.Ended, 9: risk.NothingToDo}}, []int{4, 4, 2}, 10, ""},
		"one listing belongs to another institution": {refusingSender{refusals: map[uint16]risk.Refusal{4: risk.Ended, 5: risk.NotPermitted}}, []int{4, 4}, 8, "listing 41.5: not_permitted: "},
		"the second command gets no answer":          {refusingSender{failAt: 2}, []int{4, 4}, 4, "the node is gone"},
	} {
		done := 0
		result, err := SendInCommands(ids, 4, c.send, func(count int) { done = count })
		if !slices.Equal(c.refusingSender.commands, c.commands) || len(result.Outcomes) != c.outcomes || (err == nil) != (c.wantError == "") || err != nil && !strings.HasPrefix(err.Error(), c.wantError) {
			t.Errorf("%s: got command sizes %v, %d outcomes, %v", name, c.refusingSender.commands, len(result.Outcomes), err)
		}
		if err == nil && (done != len(ids) || result.LedgerSize != 104) {
			t.Errorf("%s: got progress %d and ledger size %d, want 10 and 104", name, done, result.LedgerSize)
		}
	}
	sender := refusingSender{refusals: map[uint16]risk.Refusal{0: risk.Ended}}
	if _, err := SendInCommands(ids[:1], 4, sender.send, nil); err == nil || !strings.HasPrefix(err.Error(), "listing 41.0: ended: ") {
		t.Errorf("single ended listing: got error %v", err)
	}
	if got := fmt.Sprint(refusalOf(ids[3], &apiv1.Outcome{Refusal: risk.NotFound.String()})); got != "listing 41.3: not_found: there is no such listing" {
		t.Errorf("got %q", got)
	}
}
