package fills_test

import (
	"errors"
	"fmt"
	"log/slog"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/testnet"
)

const limitRules = `name: limits
on_error: {pre: step_up, in: step_up, post: observe}
counters:
  spent: {by: payer, only: paid, window: 90d}
rules:
  - {id: limit, phase: in, when: counters.spent.amount + phone.count_30d < 0, advice: deny, reason: {en: A., zh: 甲。}}
`

func must[T any](value T, err error) T {
	if err != nil {
		panic(err)
	}
	return value
}

func newQuestion(transactionID, payee string, amount int64) *client.Question {
	q := &client.Question{Payment: &apiv1.Payment{TransactionId: transactionID, Amount: amount, Currency: "CNY", Phase: "in"}}
	if err := errors.Join(q.Set("payer.phone", "13912340000"), q.Set("payee.merchant", payee)); err != nil {
		panic(err)
	}
	return q
}

// counted returns the count and amount of the declared counter, and the payer's built-in count.
func counted(t *testing.T, c *client.Client) string {
	q := newQuestion("", "0102/1", 1)
	q.IsLookUp = true
	answer := must(c.Check(t.Context(), q))
	d, err := c.Decision(t.Context(), answer.DecisionId)
	if err != nil {
		return err.Error()
	}
	text := fmt.Sprint(d.CounterValues()["own/spent.amount"])
	for _, facts := range d.Facts {
		if facts.About == "phone" {
			text += fmt.Sprint(" in ", facts.Count[len(facts.Count)-1])
		}
	}
	if strings.Contains(answer.String(), "lacks its stored decisions") {
		text += " with a note"
	}
	return text
}

func TestNewLimitKnowsThePaymentsOfANodeThatIsDown(t *testing.T) {
	ctx := await.Context(t)
	options := testnet.Options{Dir: t.TempDir(), Nodes: 3, Voters: 1, Institutions: []string{"hub", "member-1", "member-1"}, Now: time.Now()}
	network := must(testnet.NewLocal(ctx, options, slog.New(slog.DiscardHandler)))
	defer func() { _ = network.Stop() }()
	n2, n3 := must(network.Client("member-1", "n2")), must(network.Client("member-1", "n3"))
	defer n2.Close()
	defer n3.Close()
	must(n2.Check(ctx, newQuestion("at n2", "0102/1", 1)))
	must(n2.Check(ctx, newQuestion("at both", "0102/1", 20)))
	must(n3.Check(ctx, newQuestion("at both", "0102/1", 20)))
	must(n3.Check(ctx, newQuestion("at n3", "0102/2", 300)))
	last := must(n3.Check(ctx, newQuestion("declined", "0102/1", 4000)))
	await.Condition(t, "n2 has the last payment", func() bool {
		_, err := n2.Decision(ctx, last.DecisionId)
		return err == nil
	})
	if err := network.Kill("n3"); err != nil {
		t.Fatal(err)
	}
	must(n2.ReportOutcomes(ctx, []*apiv1.PaymentOutcome{{TransactionId: "declined", Result: "declined"}}))

	preview := &apiv1.FindPaidRequest{Kind: "merchant"}
	for _, payee := range []string{"0102/1", "0102/2", "0102/3"} {
		preview.Tokens = append(preview.Tokens, must(n2.DecisionSubject(ctx, "merchant", payee)).Tokens[0].Token...)
	}
	paid := must(apiv1.NewImportsClient(must(n2.Conn(network.Plan.Nodes[1].API))).FindPaid(ctx, preview))
	if fmt.Sprint(paid.Paid) != "[0 1]" || len(paid.Silent) > 0 {
		t.Errorf("the preview of an import is %v, want the first two payees", paid)
	}
	trial := must(n2.TryRules(ctx, &apiv1.TryRulesRequest{Source: []byte(limitRules), Own: true}))
	if trial.Reach.Payments.Payments != 4 || len(trial.Reach.Missing) > 0 {
		t.Errorf("the trial reaches %v, want 4 payments", trial.Reach)
	}

	must(n2.ChangeOwnRules(ctx, &apiv1.OwnRulesCall{Change: &apiv1.OwnRulesCall_Source{Source: []byte(limitRules)}}))
	wantCounted := func(c *client.Client, want string) {
		t.Helper()
		var got string
		defer func() { t.Log("counted", got) }()
		await.Condition(t, "the node counts "+want, func() bool {
			got = counted(t, c)
			return got == want
		})
	}
	wantCounted(n2, "321 in 4 with a note")
	if err := errors.Join(network.Start("n3"), network.AwaitReady(ctx, "n3")); err != nil {
		t.Fatal(err)
	}
	returned := must(network.Client("member-1", "n3"))
	defer returned.Close()
	wantCounted(n2, "321 in 4")
	wantCounted(returned, "321 in 4")
}

func TestFirstLimitKnowsThePaymentsOfASetThatReadOnlyHabits(t *testing.T) {
	const habitRules = `name: habits
on_error: {pre: step_up, in: step_up, post: observe}
rules: [{id: habit, phase: in, when: phone.habit_payments > 100, advice: deny, reason: {en: A., zh: 甲。}}]
`
	ctx := await.Context(t)
	options := testnet.Options{Dir: t.TempDir(), Nodes: 1, Rules: []byte(habitRules), Now: time.Now()}
	network := must(testnet.NewLocal(ctx, options, slog.New(slog.DiscardHandler)))
	defer func() { _ = network.Stop() }()
	c := must(network.Client("hub", "n1"))
	defer c.Close()
	must(c.Check(ctx, newQuestion("first", "0102/1", 1)))
	must(c.Check(ctx, newQuestion("second", "0102/1", 20)))
	must(c.ChangeOwnRules(ctx, &apiv1.OwnRulesCall{Change: &apiv1.OwnRulesCall_Source{Source: []byte(limitRules)}}))
	await.Condition(t, "the rule is in force", func() bool { return !must(c.OwnRules(ctx, "")).Fills.IsFilling() })
	if got := counted(t, c); got != "21 in 2" {
		t.Errorf("the node counts %s, want 21 in 2", got)
	}
}
