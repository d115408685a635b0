// Package decision has the commands about payments: "risknet check", "decision", "inbox" and "alerts".
package decision

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/rules"
)

func NewDecisionCommand() *cobra.Command {
	return cli.NewCommandGroup("decision", "Review past payment checks, and record payment outcomes",
		newDecisionShowCommand(),
		newDecisionListCommand(),
		newDecisionCountCommand(),
		newDecisionCompareCommand(),
		newDecisionMerchantsCommand(),
		newDecisionOutcomeCommand(),
		newDecisionTokensCommand(),
		newDecisionReportCommand(),
		newReportCleanPlacesCommand(),
	)
}

type decisionJSON struct {
	ID              string               `json:"id"`
	At              string               `json:"at"`
	Institution     string               `json:"institution"`
	Program         string               `json:"program"`
	Node            string               `json:"node"`
	Payment         checkedPaymentJSON   `json:"payment"`
	Subjects        []subjectRoleJSON    `json:"subjects"`
	Answer          apiv1.Answer         `json:"answer"`
	Facts           []factsJSON          `json:"facts"`
	OwnFacts        map[string]string    `json:"own_facts,omitempty"` // empty if missing or unreadable
	Counters        map[string]int64     `json:"counters,omitempty"`  // the declared ones, such as own/near_limit.count
	TraceID         string               `json:"trace_id,omitempty"`
	IsLookUp        bool                 `json:"look_up,omitempty"`
	IsOnlyFinding   bool                 `json:"only_finding,omitempty"`
	OutcomesDeleted bool                 `json:"outcomes_deleted,omitempty"`
	IsHistory       bool                 `json:"history,omitempty"`
	Outcomes        []outcomeJSON        `json:"outcomes"`
	Totals          []totalJSON          `json:"totals,omitempty"`             // set only by `decision show`
	SimilarRefusals *shared.RefusalsJSON `json:"refusals_like_this,omitempty"` // set only by `decision show`
}

type checkedPaymentJSON struct {
	TransactionID string `json:"transaction_id,omitempty"`
	Time          string `json:"time,omitempty"`
	Amount        int64  `json:"amount,omitempty"`
	Currency      string `json:"currency,omitempty"`
	MCC           string `json:"mcc,omitempty"`
	Channel       string `json:"channel,omitempty"`
	Scene         string `json:"scene,omitempty"`
	Country       string `json:"country,omitempty"`
	PayerCountry  string `json:"payer_country,omitempty"`
	Phase         string `json:"phase,omitempty"`
	Purpose       string `json:"purpose,omitempty"`
	IsRefund      bool   `json:"refund,omitempty"`
}

type subjectRoleJSON struct {
	Kind string `json:"kind"`
	Role string `json:"role"`
}

// factsJSON holds the inputs (facts) that the rules read about one subject of a payment. The keys
// are the names used in rules, such as count_1h.
type factsJSON struct {
	About string         `json:"about"`
	Facts map[string]any `json:"facts"`
}

type outcomeJSON struct {
	Result string `json:"result"`
	At     string `json:"at"`
	Note   string `json:"note,omitempty"`
}

func newDecisionJSON(d *apiv1.Decision) decisionJSON {
	p := d.Payment
	out := decisionJSON{
		ID:          d.Id,
		At:          cli.TimeText(d.AtMs),
		Institution: d.Institution,
		Program:     d.Program,
		Node:        d.Node,
		IsLookUp:    d.LookUp,
		Payment: checkedPaymentJSON{
			TransactionID: p.GetTransactionId(),
			Time:          cli.TimeText(p.GetTimeMs()),
			Amount:        p.GetAmount(),
			Currency:      p.GetCurrency(),
			MCC:           p.GetMcc(),
			Channel:       p.GetChannel(),
			Scene:         p.GetScene(),
			Country:       p.GetCountry(),
			PayerCountry:  p.GetPayerCountry(),
			Phase:         p.GetPhase(),
			Purpose:       p.GetPurpose(),
			IsRefund:      p.GetRefund(),
		},
		Subjects: []subjectRoleJSON{},
		Answer:   apiv1.AnswerOf(cmp.Or(d.Answer, &apiv1.CheckResponse{})),
		Facts:    []factsJSON{},
		OwnFacts: d.OwnFacts,
		Counters: d.CounterValues(),
		TraceID:  d.TraceId,
		Outcomes: []outcomeJSON{},
	}
	out.IsOnlyFinding, out.OutcomesDeleted, out.IsHistory = d.OnlyFinding, d.OutcomesDeleted, d.History
	for _, s := range d.Subjects {
		out.Subjects = append(out.Subjects, subjectRoleJSON{s.Kind, s.Role})
	}
	for _, f := range d.Facts {
		out.Facts = append(out.Facts, factsJSON{f.About, factsByName(f)})
	}
	for _, o := range d.Outcomes {
		out.Outcomes = append(out.Outcomes, outcomeJSON{o.Result, cli.TimeText(o.AtMs), o.Note})
	}
	return out
}

// factsByName returns the facts as a map. It omits zero values, which rules cannot distinguish from
// unknown values.
func factsByName(f *apiv1.Facts) map[string]any {
	facts := map[string]any{
		"listed": f.Listed, "suspect": f.Suspect, "victim": f.Victim, "black": f.Black, "hint": f.Hint,
		"watch": f.Watch,
		"level": f.Level, "advice": f.Advice, "reporters": f.Reporters, "own": f.Own,
		"confidence": f.Confidence, "origins": f.Origins,
		"authority": f.Authority, "at_most": f.AtMost,
	}
	for name, n := range f.CounterValues() {
		facts[name] = n
	}
	for name, value := range facts {
		switch value {
		case false, "", uint32(0), int64(0):
			delete(facts, name)
		}
	}
	if len(f.Codes) > 0 {
		facts["codes"] = f.Codes
	}
	if len(f.Lists) > 0 {
		facts["lists"] = f.Lists
	}
	return facts
}

// printDecision prints a stored payment check: the request, the answer and its reasons.
func printDecision(w io.Writer, d *apiv1.Decision, totals []totalJSON, programs []*rules.Program) {
	out := newDecisionJSON(d)
	fmt.Fprintf(w, "%s  %s  %s\n", cli.AdviceText(out.Answer.Advice), cli.LocalTime(d.AtMs),
		cmp.Or(textform.OneLine(out.Payment.TransactionID), cli.Tr("(no transaction id)")))
	if d.OnlyFinding {
		fmt.Fprintln(w, cli.Tr("No decision is stored for this payment. It is known only from its finding."))
		printDecisionOutcomes(w, d)
		return
	}
	cli.Printf(w, "decision %s from node %s, requested by %s\n", out.ID, out.Node, out.Program)
	if out.IsLookUp {
		fmt.Fprintln(w, cli.Tr("This is a look-up: it is not counted as a payment."))
	}
	if out.Payment.IsRefund {
		fmt.Fprintln(w, cli.Tr("This is a refund: it is not counted as a payment."))
	}
	if out.TraceID != "" {
		cli.Printf(w, "trace id: %s\n", out.TraceID)
	}
	fmt.Fprintf(w, "%s: %s\n", cli.Tr("asked"), strings.Join(queryText(d), ", "))
	printCheckAnswer(w, out.Answer, out.Payment.Currency)
	printRules(w, out.Answer, programs)
	if len(d.OwnFacts) > 0 {
		cli.Printf(w, "own facts: %s\n", explain.OwnFacts(d))
	}
	for _, total := range totals {
		total.print(w, d)
	}
	for _, c := range d.Counters {
		if !slices.ContainsFunc(totals, func(t totalJSON) bool { return t.total.Label == c.Name }) {
			cli.Printf(w, "counter %s: %s\n", c.Name, explain.CounterReading(c))
		}
	}
	if len(out.Facts) > 0 {
		fmt.Fprintln(w, cli.Tr("facts used by the rules, in addition to the payment's fields:"))
	}
	for i, f := range out.Facts {
		// One line covers all subjects with the same facts.
		text := factsText(f.Facts)
		subjects := f.About
		for _, other := range out.Facts[i+1:] {
			if factsText(other.Facts) == text {
				subjects += ", " + other.About
			}
		}
		if !slices.ContainsFunc(out.Facts[:i], func(earlier factsJSON) bool { return factsText(earlier.Facts) == text }) {
			fmt.Fprintf(w, "  %s: %s\n", subjects, text)
		}
	}
	printDecisionOutcomes(w, d)
}

func printDecisionOutcomes(w io.Writer, d *apiv1.Decision) {
	if d.History {
		fmt.Fprintln(w, cli.Tr("This payment was loaded as history, so the advice had no effect."))
	}
	if d.OutcomesDeleted {
		fmt.Fprintln(w, cli.Tr("Outcomes of this payment may have been deleted for lack of space."))
	}
	for _, o := range d.Outcomes {
		fmt.Fprintf(w, "%s: %s  %s  %s\n", cli.Tr("outcome"),
			cli.TermFromTable(paymentOutcomeTerms, o.Result), cli.LocalTime(o.AtMs), textform.OneLine(o.Note))
	}
}

// queryText formats the payment fields and subjects of the check.
func queryText(d *apiv1.Decision) (parts []string) {
	p := d.Payment
	if p.GetAmount() != 0 {
		parts = append(parts, client.AmountText(p.Amount, p.Currency))
	}
	for _, field := range []struct{ label, value string }{
		{cli.Tr("{payment}mcc"), p.GetMcc()},
		{cli.Tr("{payment}channel"), p.GetChannel()},
		{cli.Tr("{payment}scene"), p.GetScene()},
		{cli.Tr("{payment}country"), p.GetCountry()},
		{cli.Tr("{payment}payer country"), p.GetPayerCountry()},
		{cli.Tr("{payment}phase"), p.GetPhase()},
	} {
		if field.value != "" {
			parts = append(parts, field.label+" "+textform.OneLine(field.value))
		}
	}
	for _, s := range d.Subjects {
		parts = append(parts, shared.SubjectText(s.Role, s.Kind))
	}
	return parts
}

// printRules prints the condition of each rule that contributed to the answer.
//
// It skips answer.BrakedRules. Those rules stopped too many good payments, so the node ran their
// versions from an earlier rule set, if any. The text in programs does not apply to them.
func printRules(w io.Writer, answer apiv1.Answer, programs []*rules.Program) {
	conditions := map[string]string{}
	for _, p := range programs {
		for _, r := range p.Rules() {
			conditions[r.ID] = r.When
		}
	}
	for i, r := range answer.Reasons {
		switch text := conditions[r.Rule]; {
		case i > 0 && answer.Reasons[i-1].Rule == r.Rule: // a rule has a reason for each of its duties
		case text == "" || slices.Contains(answer.BrakedRules, r.Rule):
		case r.IsOwn:
			cli.Printf(w, "rule %s of own rule set %s: %s\n", r.Rule, answer.OwnRules, textform.OneLine(text))
		default:
			cli.Printf(w, "rule %s of rule set %d: %s\n", r.Rule, answer.RulesVersion, textform.OneLine(text))
		}
	}
}

func factsText(facts map[string]any) string {
	var parts []string
	for name, value := range facts {
		switch value {
		case true:
			parts = append(parts, name)
		default:
			parts = append(parts, fmt.Sprint(name, " ", value))
		}
	}
	slices.Sort(parts)
	return strings.Join(parts, ", ")
}

const decisionIDDigits = 32

func newDecisionShowCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "show ID|--transaction T",
		Short: "Show why a payment got its advice",
		Long: `Shows why a payment got its advice: the request, the reasons for the advice, the rules that matched,
and the values that these rules used.

For each counter that these rules read, it lists the stored payments behind the total, last checked first,
if you may search decisions. It also says how much of the total has no stored decision. Use --total
to open any other counter value of the decision, or to get the next page.

ID is the decision_id that the check returned. You can also select the payment with --transaction. If
the payment was checked several times, --transaction shows the newest check in full and lists the
others.

Nodes do not store identifiers such as card or phone numbers, so the output does not show them.`,
		Example: "  risknet decision show --transaction T-1\n  risknet decision show 0193f0e2a1b2deadbeef000000000007 -o json",
		Args:    cobra.MaximumNArgs(1),
	}
	transaction := cmd.Flags().String("transaction", "", "transaction id that you sent when you checked the payment")
	var totals totalFlags
	totals.register(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if totals.after != "" && totals.name == "" {
			return cli.Usagef("after: a cursor belongs to one total; add --total")
		}
		if (len(args) == 0) == (*transaction == "") {
			return cli.Usagef("id: specify either a decision_id or --transaction")
		}
		if len(args) == 1 && len(args[0]) != decisionIDDigits {
			return cli.Usagef("id: %q is not a decision_id (%d hex digits); if it is a transaction id, use --transaction %s",
				args[0], decisionIDDigits, problem.ShellQuote(args[0]))
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			var d *apiv1.Decision
			var olderDecisions []*apiv1.Decision
			var err error
			if len(args) == 1 {
				d, err = c.Decision(cmd.Context(), args[0])
			} else {
				d, olderDecisions, err = findPaymentDecisions(cmd, c, *transaction)
			}
			if err != nil {
				return err
			}
			out, programs := newDecisionJSON(d), explain.ProgramsOf(cmd.Context(), c, d.Answer)
			if out.Totals, err = totals.open(cmd.Context(), c, d, programs); err != nil {
				return err
			}
			if totals.name != "" {
				return cli.Emit(cmd, out, func(w io.Writer) { out.Totals[0].print(w, d) })
			}
			out.SimilarRefusals = shared.CountSimilarRefusals(cmd, c, d)
			return cli.Emit(cmd, out, func(w io.Writer) {
				shared.AddReporterNames(cmd, c, d.Answer.GetReasons())
				printDecision(w, d, out.Totals, programs)
				out.SimilarRefusals.Print(w)
				if len(olderDecisions) > 0 {
					fmt.Fprintln(w, cli.Tr("other checks with the same transaction id:"))
					printDecisions(w, olderDecisions)
				}
				printReleaseSteps(w, cmd, c, d)
			})
		})
	}
	return cmd
}

// findPaymentDecisions returns the newest decision about a payment, followed by the others. A refund comes
// first only if the transaction id has nothing else.
func findPaymentDecisions(cmd *cobra.Command, c *client.Client, transaction string) (*apiv1.Decision, []*apiv1.Decision, error) {
	var decisions []*apiv1.Decision
	var lastPage *apiv1.ListDecisionsResponse
	_, err := c.Decisions(cmd.Context(), &apiv1.ListDecisionsRequest{
		TransactionId: transaction,
		Limit:         100,
		WithRefunds:   true,
	}, func(page *apiv1.ListDecisionsResponse) error {
		decisions = append(decisions, page.Decisions...)
		lastPage = page
		return nil
	})
	if err != nil {
		return nil, nil, err
	}
	shared.NoteMissingDecisions(cmd, lastPage, len(decisions) == 0)
	if len(decisions) == 0 {
		return nil, nil, problem.Errorf("transaction: no decision was found for %q; search by time with risknet decision list", transaction)
	}
	isPayment := func(d *apiv1.Decision) bool { return !d.Payment.GetRefund() }
	first := max(0, slices.IndexFunc(decisions, isPayment))
	return decisions[first], slices.Concat(decisions[:first], decisions[first+1:]), nil
}

// printDecisions prints one line for each decision.
func printDecisions(w io.Writer, decisions []*apiv1.Decision) {
	var rows []table.Row
	for _, d := range decisions {
		reasons := d.Answer.ReasonIDs()
		authorization := cli.TermFromTable(paymentOutcomeTerms, d.Authorization().GetResult())
		finding := cli.TermFromTable(paymentOutcomeTerms, d.LastFinding().GetResult())
		outcome := strings.TrimSpace(authorization + " " + finding)
		amount := ""
		if d.Payment.GetAmount() != 0 {
			amount = client.AmountText(d.Payment.Amount, d.Payment.Currency)
		}
		phase := cli.PhaseNames.PlainLabel(d.Payment.GetPhase())
		if d.Payment.GetRefund() {
			phase = cli.Tr("{phase}refund")
		}
		rows = append(rows, table.Row{
			cli.LocalTime(d.AtMs),
			cli.AdviceText(d.Answer.GetAdvice()),
			textform.OneLine(d.Payment.GetTransactionId()),
			amount,
			phase,
			strings.Join(reasons, " "),
			outcome,
			d.Id,
		})
	}
	cli.PrintTable(w, cli.Columns("time", "advice", "transaction", "amount", "phase", "reasons", "outcome", "id"), rows)
}

var paymentOutcomeTerms = map[string]string{
	"approved": "已批准", "declined": "已拒绝", "reversed": "已冲正", "charged_back": "拒付", "dispute_won": "抗辩成功", "confirmed_fraud": "确认欺诈",
	"confirmed_good": "确认正常",
}
