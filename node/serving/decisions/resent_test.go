package decisions

import (
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
)

// An undated file that is sent again must leave the payment's finding alone, whatever was recorded in between.
func TestResentFindingNeverReversesALaterOne(t *testing.T) {
	results := []string{"confirmed_fraud", "confirmed_good", "charged_back"}
	random := rand.New(rand.NewPCG(1, 2))
	for round := range 20 {
		node := newTinyNode(t)
		id := node.storeDecision(t, startTime, "acme", "T-1", "allow")
		finding := func() string {
			page := node.list(t, &apiv1.ListDecisionsRequest{TransactionId: "T-1"})
			return stored.GroupAll(page.Decisions)[0].Finding().Result.String()
		}
		var sent []string
		for range 5 {
			node.now += 1000
			result := results[random.IntN(len(results))]
			node.mustReport(t, &apiv1.PaymentOutcome{TransactionId: "T-1", Result: result, AtMs: node.now})
			sent = append(sent, result)
			want := finding()
			for _, old := range sent {
				node.now += 1000
				o := &apiv1.PaymentOutcome{TransactionId: "T-1", Result: old, MayBeRepeat: true}
				if round%2 == 1 {
					o.TransactionId, o.DecisionId = "", id
				}
				_, err := node.report(t, o)
				wantsError := old != want && old != "charged_back"
				if got := finding(); got != want || (err != nil) != wantsError {
					t.Fatalf("round %d: after %v, resending %s gives %s and the error %v; want %s", round, sent, old, got, err, want)
				}
			}
		}
	}
}

func TestFindingCanBeCorrectedTwice(t *testing.T) {
	for name, last := range map[string]*apiv1.PaymentOutcome{
		"by a row with a time": {MayBeRepeat: true, AtMs: startTime + 3000},
		"by a single outcome":  {},
	} {
		node := newTinyNode(t)
		node.storeDecision(t, startTime, "acme", "T-1", "allow")
		want := []string{"confirmed_fraud", "confirmed_good", "confirmed_fraud"}
		for i, o := range []*apiv1.PaymentOutcome{{MayBeRepeat: true}, {MayBeRepeat: true}, last} {
			node.now = startTime + int64(i+1)*1000
			o.TransactionId, o.Result = "T-1", want[i]
			node.mustReport(t, o)
		}
		var got []string
		for _, o := range node.list(t, &apiv1.ListDecisionsRequest{TransactionId: "T-1"}).Decisions[0].Outcomes {
			got = append(got, o.Result)
		}
		if !slices.Equal(got, want) {
			t.Errorf("%s: got %v, want %v", name, got, want)
		}
	}
}

func TestWonDisputeEndsItsChargeback(t *testing.T) {
	for _, c := range []struct {
		results, finding string // a result with a question mark is a row of a file, without a time
		frauds           int
	}{
		{"charged_back dispute_won", "", 0},
		{"charged_back dispute_won dispute_won", "", 0},
		{"charged_back? dispute_won? charged_back?", "", 0},
		{"dispute_won? charged_back?", "", 0},
		{"charged_back dispute_won charged_back dispute_won?", "charged_back", 1},
		{"charged_back dispute_won charged_back dispute_won", "", 0},
		{"charged_back dispute_won confirmed_fraud", "confirmed_fraud", 1},
		{"confirmed_fraud charged_back dispute_won", "confirmed_fraud", 1},
		{"charged_back confirmed_fraud dispute_won", "confirmed_fraud", 1},
		{"confirmed_good charged_back dispute_won", "confirmed_good", 0},
	} {
		node, counted := newTinyNode(t), map[string]bool{}
		node.OnReport = func(_ *apiv1.Decision, r check.Report) { // like the counters, it counts an id once
			if counted[r.ID] = true; r.IsWithdrawn {
				delete(counted, r.ID)
			}
		}
		node.storeDecision(t, startTime, "acme", "T-1", "allow")
		for word := range strings.FieldsSeq(c.results) {
			node.now += 1000
			result, isRow := strings.CutSuffix(word, "?")
			node.mustReport(t, &apiv1.PaymentOutcome{TransactionId: "T-1", Result: result, MayBeRepeat: isRow})
		}
		finding := node.list(t, &apiv1.ListDecisionsRequest{TransactionId: "T-1"}).Decisions[0].LastFinding().GetResult()
		chargebacks := node.list(t, &apiv1.ListDecisionsRequest{Outcome: "charged_back"}).Decisions
		if frauds := len(counted); finding != c.finding || frauds != c.frauds || (len(chargebacks) > 0) != (c.finding == "charged_back") {
			t.Errorf("%s: got %q, %d frauds and %d chargebacks; want %q and %d frauds", c.results, finding, frauds, len(chargebacks), c.finding, c.frauds)
		}
	}
}
