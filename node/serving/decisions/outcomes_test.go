package decisions

import (
	"errors"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
)

// report records an outcome. It returns the number of decisions to which the outcome was added.
func (node *testNode) report(t *testing.T, o *apiv1.PaymentOutcome) (uint32, error) {
	t.Helper()
	results, err := node.Report(t.Context(), []*apiv1.PaymentOutcome{o}, "acme")
	if err != nil {
		t.Fatal(err)
	}
	return results[0].Decisions, results[0].Err
}

// joinResults returns the results of a decision's outcomes, oldest first.
func (node *testNode) joinResults(t *testing.T, id string) string {
	t.Helper()
	parsed, err := ParseID(id)
	if err != nil {
		t.Fatal(err)
	}
	decision, err := node.Get(t.Context(), parsed, "acme")
	if err != nil {
		t.Fatal(err)
	}
	var results []string
	for _, o := range decision.Outcomes {
		results = append(results, o.Result)
	}
	return strings.Join(results, " ")
}

func TestOutcomeAppliesToAllChecksOfPayment(t *testing.T) {
	node := newTestNode(t, "n1")
	first, second := node.storeDecision(t, startTime, "acme", "T-1", "allow"), node.storeDecision(t, startTime+5000, "acme", "T-1", "step_up")
	otherInstitutionID := node.storeDecision(t, startTime, "beta", "T-1", "allow")
	node.now = startTime + dayMillis
	if n, err := node.report(t, &apiv1.PaymentOutcome{TransactionId: "T-1", Result: "approved"}); n != 2 || err != nil {
		t.Fatal(n, err)
	}
	if n, err := node.report(t, &apiv1.PaymentOutcome{DecisionId: second, Result: "charged_back"}); n != 1 || err != nil {
		t.Fatal(n, err)
	}
	if a, b := node.joinResults(t, first), node.joinResults(t, second); a != "approved" || b != "approved charged_back" {
		t.Errorf("got %q and %q, want approved and approved charged_back", a, b)
	}
	id, _ := ParseID(otherInstitutionID)
	if decision, err := node.Get(t.Context(), id, "beta"); err != nil || len(decision.Outcomes) > 0 {
		t.Errorf("the decision of another institution: %v, %v", decision, err)
	}
	if _, err := node.report(t, &apiv1.PaymentOutcome{DecisionId: otherInstitutionID, Result: "approved"}); err == nil {
		t.Error("an outcome was recorded for the decision of another institution")
	}
}

// A nightly file of outcomes can repeat outcomes from earlier nights.
func TestReportIsIdempotent(t *testing.T) {
	node := newTestNode(t, "n1")
	id := node.storeDecision(t, startTime, "acme", "T-1", "allow")
	node.now = startTime + 10*dayMillis
	report := func(result string, day int64) {
		t.Helper()
		node.now += 1000
		o := &apiv1.PaymentOutcome{TransactionId: "T-1", Result: result}
		if day > 0 {
			o.AtMs = startTime + day*dayMillis
		}
		if n, err := node.report(t, o); n != 1 || err != nil {
			t.Fatal(n, err)
		}
	}
	for range 3 {
		report("charged_back", 5)
		report("approved", 1)
	}
	if got := node.joinResults(t, id); got != "approved charged_back" {
		t.Errorf("with times: %q", got)
	}
	report("confirmed_good", 0)
	report("confirmed_good", 0)
	report("charged_back", 0)
	if got := node.joinResults(t, id); got != "approved charged_back confirmed_good" {
		t.Errorf("without times: %q", got)
	}
	report("charged_back", 11)
	if got := node.joinResults(t, id); got != "approved charged_back confirmed_good charged_back" {
		t.Errorf("a second chargeback with its time: %q", got)
	}
}

// A payment has an authorization result (approved, declined) and a finding (such as
// confirmed_fraud). Updating one must not replace the other.
func TestAuthorizationAndFindingAreKeptSeparately(t *testing.T) {
	node := newTestNode(t, "n1")
	node.storeDecision(t, startTime, "acme", "T-1", "allow")
	node.now = startTime + dayMillis
	report := func(result string) {
		t.Helper()
		node.now += 1000
		if n, err := node.report(t, &apiv1.PaymentOutcome{TransactionId: "T-1", Result: result}); n != 1 || err != nil {
			t.Fatal(n, err)
		}
	}
	matchingFilters := func() string {
		t.Helper()
		var matching []string
		for _, result := range append([]string{noOutcome}, validResults...) {
			if len(node.list(t, &apiv1.ListDecisionsRequest{Outcome: result}).Decisions) > 0 {
				matching = append(matching, result)
			}
		}
		return strings.Join(matching, " ")
	}
	for _, step := range []struct{ result, want string }{
		{"confirmed_fraud", "confirmed_fraud"},
		{"approved", "approved confirmed_fraud"},
		{"declined", "declined confirmed_fraud"},
		{"confirmed_good", "declined confirmed_good"},
		{"charged_back", "declined charged_back"},
	} {
		if report(step.result); matchingFilters() != step.want {
			t.Errorf("after %s: filters for %q match, want %q", step.result, matchingFilters(), step.want)
		}
	}
	before := node.list(t, &apiv1.ListDecisionsRequest{}).Decisions[0].Outcomes
	report("declined")
	report("charged_back")
	if after := node.list(t, &apiv1.ListDecisionsRequest{}).Decisions[0].Outcomes; len(after) != len(before) {
		t.Errorf("repeating the latest outcomes changed the count from %d to %d", len(before), len(after))
	}
}

func TestInvalidOutcomeIsRefused(t *testing.T) {
	node := newTestNode(t, "n1")
	id := node.storeDecision(t, startTime, "acme", "T-1", "allow")
	node.storeDecision(t, startTime+maxPaymentAgeMillis, "acme", "T-2", "allow")
	node.now = startTime + maxPaymentAgeMillis + 1000
	for name, c := range map[string]struct {
		outcome    *apiv1.PaymentOutcome
		want       string
		isNotFound bool
	}{
		"an unknown result":         {&apiv1.PaymentOutcome{DecisionId: id, Result: "stolen"}, `result: "stolen" is not known; use approved, declined`, false},
		"no id":                     {&apiv1.PaymentOutcome{Result: "approved"}, "decision_id: specify either", false},
		"two ids":                   {&apiv1.PaymentOutcome{DecisionId: id, TransactionId: "T-1", Result: "approved"}, "decision_id: specify either", false},
		"an incomplete decision id": {&apiv1.PaymentOutcome{DecisionId: id[:8], Result: "approved"}, "decision id: ", false},
		"a time in seconds":         {&apiv1.PaymentOutcome{DecisionId: id, Result: "approved", AtMs: startTime / 1000}, "at_ms: ", false},
		"a time in the future":      {&apiv1.PaymentOutcome{DecisionId: id, Result: "approved", AtMs: node.now + 2*dayMillis}, "at_ms: ", false},
		"a phone in the note":       {&apiv1.PaymentOutcome{DecisionId: id, Result: "approved", Note: "call 13800138000"}, "note: the text contains personal data", false},
		"a note of 256 bytes":       {&apiv1.PaymentOutcome{DecisionId: id, Result: "approved", Note: strings.Repeat("x", 256)}, "note: the text has 256 bytes", false},
		"an unknown payment":        {&apiv1.PaymentOutcome{TransactionId: "T-9", Result: "approved"}, `transaction_id: no decision was found for "T-9"`, true},
		"a payment that is too old": {&apiv1.PaymentOutcome{TransactionId: "T-1", Result: "approved"}, `transaction_id: no decision was found for "T-1"`, true},
		"an unknown decision":       {&apiv1.PaymentOutcome{DecisionId: firstIDAt(startTime + 1000), Result: "approved"}, "decision_id: no decision was found with this id", true},
	} {
		n, err := node.report(t, c.outcome)
		_, isNotFound := errors.AsType[*NotFoundError](err)
		if n != 0 || err == nil || !strings.HasPrefix(err.Error(), c.want) || isNotFound != c.isNotFound {
			t.Errorf("%s: %d, %v", name, n, err)
		}
	}
}

func TestReportRejectsOverusedTransactionID(t *testing.T) {
	node := newTestNode(t, "n1")
	for i := range int64(maxRecordsPerKey) {
		node.storeDecision(t, startTime+i, "acme", "test", "allow")
	}
	node.now = startTime + dayMillis
	if _, err := node.report(t, &apiv1.PaymentOutcome{TransactionId: "test", Result: "approved"}); err == nil || !strings.Contains(err.Error(), "does not identify a payment") {
		t.Error(err)
	}
	if page := node.list(t, &apiv1.ListDecisionsRequest{TransactionId: "test"}); len(page.Decisions) != MaxPageSize || page.Next == "" {
		t.Errorf("got %d decisions and cursor %q, want a full page and a cursor", len(page.Decisions), page.Next)
	}
}

func TestLookUpIsFoundOnlyByItsID(t *testing.T) {
	node := newTestNode(t, "n1")
	payment := node.recordCheck(t, startTime, func(*check.Query) {})
	lookUp := node.recordCheck(t, startTime+1000, func(q *check.Query) { q.IsLookUp = true })
	node.now = startTime + 10_000
	for _, req := range []*apiv1.ListDecisionsRequest{{}, {TransactionId: "T-1"}} {
		if found := node.list(t, req).Decisions; len(found) != 1 || found[0].Id != payment || found[0].LookUp {
			t.Errorf("the search %v finds %v, want only the payment", req, found)
		}
	}
	id, _ := ParseID(lookUp)
	if d, err := node.Get(t.Context(), id, "acme"); err != nil || !d.LookUp {
		t.Errorf("got %v, %v; want the look-up", d, err)
	}
	if count, err := node.report(t, &apiv1.PaymentOutcome{DecisionId: lookUp, Result: "declined"}); count != 0 || err == nil {
		t.Errorf("the look-up took an outcome: %d, %v", count, err)
	}
	if count, err := node.report(t, &apiv1.PaymentOutcome{TransactionId: "T-1", Result: "declined"}); count != 1 || err != nil {
		t.Errorf("the outcome of the order went to %d answers, want 1: %v", count, err)
	}
}
