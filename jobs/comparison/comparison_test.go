package comparison

import (
	"context"
	"errors"
	"reflect"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/jobs/scorecard"
)

var now = time.UnixMilli(1_790_000_000_000)

type fakeNode struct {
	pages  []*apiv1.ListDecisionsResponse
	err    error // returned after the pages
	source string
}

func (n *fakeNode) Decisions(_ context.Context, _ *apiv1.ListDecisionsRequest, visit func(*apiv1.ListDecisionsResponse) error) (string, error) {
	for _, page := range n.pages {
		if err := visit(page); err != nil {
			return "", err
		}
	}
	return "", n.err
}

func (n *fakeNode) RuleSets(context.Context) (*apiv1.RuleSetsResponse, error) {
	if n.source == "" {
		return &apiv1.RuleSetsResponse{}, nil
	}
	return &apiv1.RuleSetsResponse{Active: 1}, nil
}

func (n *fakeNode) RuleSource(context.Context, uint32) ([]byte, error) { return []byte(n.source), nil }

// answer builds a stored answer from words: the transaction id, the advice, and KEY=VALUE. Any other key
// is a reason with its advice.
func answer(text string) *apiv1.Decision {
	words := strings.Fields(text)
	d := &apiv1.Decision{
		AtMs:    now.UnixMilli(),
		Payment: &apiv1.Payment{TransactionId: strings.Trim(words[0], "-"), Phase: "pre", Amount: 100, Currency: "CNY"},
		Answer:  &apiv1.CheckResponse{Advice: words[1], Unenforced: true},
	}
	for _, word := range words[2:] {
		switch key, value, _ := strings.Cut(word, "="); key {
		case "phase":
			d.Payment.Phase = value
		case "purpose":
			d.Payment.Purpose = value
		case "no-amount":
			d.Payment.Amount = 0
		case "larger":
			d.Payment.Amount = 900
		case "old":
			d.AtMs = now.AddDate(0, 0, -ChargebackDays-1).UnixMilli()
		case "live":
			d.Answer.Unenforced = false
		case "shadow":
			d.Answer.Shadow = append(d.Answer.Shadow, value)
		case "listing":
			d.Answer.Reasons = append(d.Answer.Reasons, &apiv1.Reason{Listing: "7.0", Advice: value})
		case "payee.merchant", "payer.card", "payer.phone":
			role, kind, _ := strings.Cut(key, ".")
			d.Subjects = append(d.Subjects, &apiv1.Subject{Role: role, Kind: kind, Tokens: []*apiv1.AskedToken{{Token: []byte(value)}}})
		case "approved", "declined", "charged_back", "confirmed_fraud", "confirmed_good":
			d.Outcomes = append(d.Outcomes, &apiv1.PaymentOutcome{Result: key, AtMs: int64(len(value))}) // longer is later
		default:
			d.Answer.Reasons = append(d.Answer.Reasons, &apiv1.Reason{Rule: key, Advice: value})
		}
	}
	return d
}

// nodeWith returns a node that has each answer on a page of its own.
func nodeWith(answers ...string) *fakeNode {
	node := &fakeNode{}
	for _, text := range answers {
		node.pages = append(node.pages, &apiv1.ListDecisionsResponse{Decisions: []*apiv1.Decision{answer(text)}})
	}
	return node
}

func compare(t *testing.T, node *fakeNode) *Result {
	t.Helper()
	result, err := Request{FromMs: 1000, Now: now}.Run(t.Context(), node)
	if err != nil {
		t.Fatal(err)
	}
	return result
}

func TestEachPaymentCountsOnce(t *testing.T) {
	for name, c := range map[string]struct {
		answers           []string
		payments, stopped int
	}{
		"a retry and two phases":     {[]string{"T allow phase=in", "T deny", "T allow"}, 1, 1},
		"observe stops nothing":      {[]string{"T observe"}, 1, 0},
		"a delay of the money":       {[]string{"T delay_settlement"}, 1, 1},
		"a stop after the payment":   {[]string{"T deny phase=post", "T allow"}, 1, 0},
		"only a check afterwards":    {[]string{"T deny phase=post"}, 0, 0},
		"the admission test":         {[]string{"- deny no-amount"}, 0, 0},
		"an investigation":           {[]string{"T deny purpose=investigation", "T allow"}, 1, 0},
		"no transaction ids":         {[]string{"- deny", "- allow", "null allow", "null allow"}, 4, 1},
		"one id at two merchants":    {[]string{"T deny payee.merchant=a", "T allow payee.merchant=b", "T allow payee.merchant=a"}, 2, 1},
		"the card is named later":    {[]string{"T allow payee.merchant=a payer.card=x", "T deny payee.merchant=a"}, 1, 1},
		"a check without any party":  {[]string{"T allow", "T deny payee.merchant=a", "T allow payee.merchant=b"}, 2, 1},
		"two cards with one phone":   {[]string{"T allow payer.phone=p payer.card=y", "T deny payer.phone=p payer.card=x"}, 2, 1},
		"a coupon lowers the amount": {[]string{"T allow phase=in", "T allow larger"}, 1, 0},
		"an id of last month":        {[]string{"T allow", "T allow old"}, 2, 0},
		"two checks without an id":   {[]string{"- allow payee.merchant=a payer.card=x", "- deny payee.merchant=a payer.card=x"}, 2, 1},
		"the amount is named before": {[]string{"T allow phase=in no-amount", "T allow"}, 1, 0},
	} {
		r := compare(t, nodeWith(c.answers...))
		if r.All.Payments() != c.payments || r.Stopped.Payments() != c.stopped || r.All.Good.Amounts["CNY"] != int64(100*c.payments) {
			t.Errorf("%s: got %+v, stopped %+v; want %d and %d payments", name, r.All, r.Stopped, c.payments, c.stopped)
		}
	}
}

func TestAnotherAmountIsAnotherPayment(t *testing.T) {
	for earlier, want := range map[string]int{"T allow old": 2, "T allow": 2} {
		if r := compare(t, nodeWith("T deny larger", earlier)); r.All.Payments() != want {
			t.Errorf("after %q: got %d payments, want %d", earlier, r.All.Payments(), want)
		}
	}
}

func TestOutcomesGiveTheLabelAndTheOldDecision(t *testing.T) {
	for answers, want := range map[string]scorecard.Payment{
		"T allow":                                              {Label: scorecard.Good},
		"T allow approved":                                     {Label: scorecard.Good, Old: scorecard.Approved},
		"T allow declined":                                     {Label: scorecard.Neither, Old: scorecard.Declined},
		"T allow declined confirmed_good":                      {Label: scorecard.Good, Old: scorecard.Declined},
		"T allow declined confirmed_fraud":                     {Label: scorecard.Fraud, Old: scorecard.Declined},
		"T allow confirmed_fraud":                              {Label: scorecard.Fraud},
		"T allow charged_back":                                 {Label: scorecard.Fraud, Old: scorecard.Approved},
		"T allow charged_back=. confirmed_good=..":             {Label: scorecard.Good, Old: scorecard.Approved},
		"T allow approved=.., T allow declined=.":              {Label: scorecard.Good, Old: scorecard.Approved},
		"T allow confirmed_good=., T allow confirmed_fraud=..": {Label: scorecard.Fraud},
		"T deny phase=post charged_back, T allow":              {Label: scorecard.Fraud, Old: scorecard.Approved},
	} {
		want.Amount, want.Currency = 100, "CNY"
		wantCard := scorecard.Card{Rows: []*scorecard.Row{}}
		wantCard.Add(&want)
		if got := compare(t, nodeWith(strings.Split(answers, ",")...)).Card; !reflect.DeepEqual(got, wantCard) {
			t.Errorf("%s: got %+v with %+v, want %+v", answers, got.All, got.Old, want)
		}
	}
}

func TestEachCauseHasARow(t *testing.T) {
	node := nodeWith(
		"A deny own/score=deny shadow=own/trial", "A deny own/score=deny shadow=own/trial",
		"B deny listing=observe listing=deny listing=observe input=allow",
		"C step_up stale=step_up night=observe",
		"D allow listing=allow local_override=allow shadow=own/trial",
	)
	node.source = `name: test
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: night, phase: [pre], when: payment.amount > 1, advice: step_up, reason: {en: A., zh: 甲。}}
  - {id: unused, phase: [in], when: payment.amount > 2, advice: deny, reason: {en: B., zh: 乙。}}
  - {id: later, phase: [post], when: payment.amount > 3, advice: observe, reason: {en: C., zh: 丙。}}
`
	result := compare(t, node)
	got := map[string][2]int{}
	for _, row := range result.Rows {
		got[row.Rule+" "+string(row.Mode)] = [2]int{row.Matched.Payments(), row.Alone.Payments()}
	}
	want := map[string][2]int{
		"own/score stops": {1, 1}, "listing stops": {1, 1}, "stale stops": {1, 1}, "unused stops": {0, 0},
		"night observes": {1, 0}, "own/trial shadow": {2, 1},
	}
	if !reflect.DeepEqual(got, want) {
		t.Errorf("got %v, want %v (%v)", got, want, result.RulesErr)
	}
}

func TestWhatIsNotKnownIsCounted(t *testing.T) {
	result := compare(t, nodeWith(
		"A allow", "A allow", "B allow old approved", "C deny live declined", "D deny live confirmed_fraud", "- deny old", "- deny no-amount",
	))
	want := Counts{Answers: 6, OtherChecks: 1, WithoutID: 1, WithoutOutcome: 2, WithoutOldDecision: 3, Young: 1, Enforced: 1}
	if result.Counts != want || len(result.Notes()) != 6 {
		t.Errorf("got %+v, want %+v; notes: %v", result.Counts, want, result.Notes())
	}
}

func TestAGapOnAnyPageIsReported(t *testing.T) {
	result := compare(t, &fakeNode{pages: []*apiv1.ListDecisionsResponse{
		{LeftOut: 5}, {Unreachable: []string{"n3"}, LeftOut: 2}, {Unreachable: []string{"n3"}, KeptFromMs: 2000}, {LeftOut: 5},
	}})
	want := Gaps{Unreachable: []string{"n3"}, LeftOut: 5, CompleteFromMs: 2000}
	if warnings := result.Warnings(apiv1.FormatMillis); !reflect.DeepEqual(result.Gaps, want) || len(warnings) != 3 {
		t.Errorf("got %+v, want %+v; warnings: %v", result.Gaps, want, warnings)
	}
	if compare(t, &fakeNode{pages: []*apiv1.ListDecisionsResponse{{KeptFromMs: 999}}}).IsIncomplete() {
		t.Error("answers that were deleted before the period are reported as a gap")
	}
}

func TestAFailedSearchGivesNoResult(t *testing.T) {
	node := nodeWith("T deny")
	node.err = errors.New("connection lost")
	if result, err := (Request{Now: now}).Run(t.Context(), node); result != nil || !errors.Is(err, node.err) {
		t.Errorf("got %v and %v", result, err)
	}
}

func TestPaymentWithDeletedOutcomesIsNotGood(t *testing.T) {
	node := nodeWith("A allow", "B deny", "C allow confirmed_fraud", "D deny confirmed_good", "E allow")
	for _, page := range node.pages[:4] {
		page.Decisions[0].OutcomesDeleted = true
	}
	r := compare(t, node)
	if r.All.Neither.Payments != 2 || r.All.Frauds.Payments != 1 || r.All.Good.Payments != 2 {
		t.Errorf("got %+v, want 2 neither, 1 fraud and 2 good", r.All)
	}
	if r.OutcomesDeleted != 2 || r.WithoutOutcome != 1 || len(r.Warnings(nil)) != 1 {
		t.Errorf("got %+v and the warnings %v", r.Counts, r.Warnings(nil))
	}
}

func (*fakeNode) OwnRules(context.Context, string) (*apiv1.OwnRulesStatus, error) {
	return &apiv1.OwnRulesStatus{}, nil
}
