package rules

import (
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/rules"
)

type ruleMatchesJSON struct {
	shared.CoverageJSON
	InForce uint32        `json:"in_force"`
	Rules   []ruleHitJSON `json:"rules"`
	Staged  []ruleHitJSON `json:"staged,omitempty"` // for the set being rolled out, as "RULE@VERSION"

	Refusals []shared.RefusalsJSON       `json:"refusals,omitempty"`
	Network  *shared.NetworkRefusalsJSON `json:"network_refusals,omitempty"`
}

type ruleHitJSON struct {
	Rule     string      `json:"rule"`
	Mode     string      `json:"mode"`
	Live     tallyJSON   `json:"live"`
	ByAdvice []tallyJSON `json:"by_advice"`
	Shadow   tallyJSON   `json:"shadow"`

	precision payment.Precision
}

func newRulesHitsCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "hits",
		Short: "Count the payments that each rule matched, and show how many were fraud",
		Long: `Shows how many payments each active rule has matched, and which advice it gave. Matches in shadow
mode, where a rule does not affect the advice, are counted separately. Matches under an earlier rule
set count too, if the rule had the same condition. If you have recorded outcomes with "risknet
decision outcome", the output also shows how many payments were fraud.

For each rule's share of all frauds and of all legitimate payments, including your own rules, see
"risknet decision compare".

While a new rule set is being rolled out with "risknet rules stage", a second table shows the rules
that the new set adds or changes. A changed rule is shown next to its current version.

The last section counts stopped payments by cause: either a rule or the risk type of a listing. It
shows how many of these payments have a known outcome, and what share of those were fraud. Each
payment counts once, under the reason with the strictest advice. In a tie, the first reason counts.
At the hub, this section shows totals for all members. The hub collects these totals once a day.

If you run this command as the hub, it asks one node of each member. For privacy, members send only
counts, with random noise added. A count is withheld ("few" in JSON) if it is below 20, or if the payments
went to fewer than 5 payees or mostly to one payee. Members can see the hub's request with
"risknet rules asked".

JSON: {"from","to","payments","left_out","institutions","quiet","missing","cut","outcomes_cut",
"in_force","rules":[{"rule","mode","live","by_advice","shadow"}],"staged"}.
  live, shadow       the payments that the rule matched while in force, and in shadow mode
  staged             like "rules", for the set being rolled out; "large@3" means the rule "large" in set 3
  refusals           [{"rule","code","payments","fraud","good","fraud_percent"}]
  fraud_percent      a low and a high estimate of the share of fraud
  network_refusals   the refusals of all members added together
For from, to, left_out, quiet, missing, cut and outcomes_cut, see "risknet rules try --help".`,
		Example: "  risknet rules hits\n  risknet rules hits --since 7d -o json",
		Args:    cobra.NoArgs,
	}
	since := cmd.Flags().String("since", "24h",
		"include only payments since this `time`, such as 10:00, 2h (two hours ago), 2026-12-31 or \"2026-12-31 10:00\"")
	until := cmd.Flags().String("until", "", "include only payments before this `time`; if you pass a date, that day is included")
	within := cmd.Flags().Duration("within", 10*time.Minute,
		"time limit for each node, at most 10m; if time runs out, the oldest payments are left out")
	cmd.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		req := &apiv1.CountHitsRequest{Own: isHere(cmd)}
		if req.FromMs, req.ToMs, err = parseTrialPeriod(*since, *until, wallclock.Now()); err != nil {
			return err
		}
		if req.Seconds, err = parseWithinFlag(*within); err != nil {
			return err
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			result, err := c.AskHits(cmd.Context(), req)
			if err != nil {
				return err
			}
			out := newRuleMatchesJSON(result)
			if req.Own {
				defer cli.Note(cmd, "for each rule's share of frauds and legitimate payments, with each payment counted once, run: risknet decision compare")
			} else {
				out.countRefusals(cmd, c)
			}
			return cli.Emit(cmd, out, out.print)
		})
	}
	return cmd
}

func newRuleMatchesJSON(r *apiv1.HitsResult) *ruleMatchesJSON {
	out := &ruleMatchesJSON{CoverageJSON: shared.NewCoverageJSON(r.Reach), InForce: r.Version, Rules: []ruleHitJSON{}}
	for _, rule := range r.Rules {
		list := &out.Rules
		if strings.Contains(rule.Rule, "@") {
			list = &out.Staged
		}
		*list = append(*list, ruleHitJSON{
			rule.Rule,
			rule.Mode,
			newTallyJSON(rule.Live),
			sortedTallies(rule.ByAdvice),
			newTallyJSON(rule.Shadow),
			stored.RulePrecision(rule),
		})
	}
	return out
}

func (h *ruleMatchesJSON) print(w io.Writer) {
	h.Print(w)
	printCountingLimits(w)
	var rows []table.Row
	var rulesWithFewHits, rulesWithoutHits []string
	for _, r := range h.Rules {
		if r.Live.Payments > 0 {
			rows = append(rows, append(tallyRow(r.Rule, &r.Live), adviceCountsText(r.ByAdvice)))
		}
		if r.Shadow.Payments > 0 {
			rows = append(rows, append(tallyRow(cli.Tr("%s (shadow)", r.Rule), &r.Shadow), ""))
		}
		switch {
		case r.Live.Payments+r.Shadow.Payments > 0:
		case r.Live.Few+r.Shadow.Few > 0:
			rulesWithFewHits = append(rulesWithFewHits, r.Rule)
		default:
			rulesWithoutHits = append(rulesWithoutHits, r.Rule)
		}
	}
	if len(rows) > 0 {
		slices.SortStableFunc(rows, func(a, b table.Row) int {
			return int(int64(b[1].(shared.CountJSON).Payments) - int64(a[1].(shared.CountJSON).Payments))
		})
		cli.PrintTable(w, append(tallyHeader(cli.Tr("{column}rule")), cli.Columns("advised")...), rows)
	}
	if len(rulesWithFewHits) > 0 {
		cli.Printf(w, "number of matches unknown (could be zero or many): %s\n", strings.Join(rulesWithFewHits, ", "))
	}
	if len(rulesWithoutHits) > 0 {
		cli.Printf(w, "matched no payments: %s\n", strings.Join(rulesWithoutHits, ", "))
	}
	if len(rulesWithFewHits) > 0 {
		cli.Printf(w, "%s\n", explain.ExplanationOfFew)
	}
	h.printStaged(w)
	h.printPrecisions(w)
	h.printRefusals(w)
}

func (h *ruleMatchesJSON) printPrecisions(w io.Writer) {
	for _, r := range slices.Concat(h.Rules, h.Staged) {
		if share, ok := r.precision.Share(); ok {
			cli.Printf(w, "precision of %s: %.0f%% (%d of %d payments with a finding were fraud or charged back)\n",
				r.Rule, 100*share, r.precision.Frauds, r.precision.Findings())
		}
	}
}

// printStaged prints the payment counts for each rule that the staged set adds or changes. The
// staged set is the rule set that is being rolled out. For a changed rule, the active version's
// counts come first for comparison.
func (h *ruleMatchesJSON) printStaged(w io.Writer) {
	var rows []table.Row
	for _, r := range h.Staged {
		id, version, _ := strings.Cut(r.Rule, "@")
		if index := slices.IndexFunc(h.Rules, func(o ruleHitJSON) bool { return o.Rule == id }); index >= 0 {
			activeTally := &h.Rules[index].Live
			if h.Rules[index].Mode == rules.Shadow.String() {
				activeTally = &h.Rules[index].Shadow
			}
			rows = append(rows, tallyRow(cli.Tr("%s, rule set %d", id, h.InForce), activeTally))
		}
		rows = append(rows, tallyRow(cli.Tr("%s, rule set %s in shadow mode", id, version), &r.Shadow))
		if r.Live.Payments+uint64(r.Live.Few) > 0 {
			rows = append(rows, tallyRow(cli.Tr("%s, rule set %s in force", id, version), &r.Live))
		}
	}
	if len(rows) > 0 {
		fmt.Fprintln(w)
		cli.PrintTable(w, tallyHeader(cli.Tr("{column}new or changed")), rows)
	}
}

func adviceCountsText(tallies []tallyJSON) string {
	var parts i18n.List
	for _, t := range tallies {
		if t.Payments > 0 {
			parts = append(parts, i18n.Textf("%s %s", ruleAdviceText(t.Name), t.String()))
		}
	}
	return cli.Tr("%s", parts)
}

// countRefusals fills in the refusal counts.
func (h *ruleMatchesJSON) countRefusals(cmd *cobra.Command, c *client.Client) {
	result, err := c.CountRefusals(cmd.Context(), &apiv1.CountRefusalsRequest{})
	if err != nil {
		cli.Note(cmd, "cannot count the outcomes of stopped payments: %v", err)
		return
	}
	h.Refusals = shared.NewRefusalsList(result.Refusals)
	h.Network = shared.NewNetworkRefusalsJSON(result.Network)
}

func (h *ruleMatchesJSON) printRefusals(w io.Writer) {
	if len(h.Refusals) > 0 {
		fmt.Fprintln(w, cli.Tr("\nstopped payments, in all stored decisions:"))
	}
	for _, r := range h.Refusals {
		cli.Printf(w, "{refusals}  %s: %s\n", explain.RefusalGroup(r.Row), explain.Refusals(r.Row))
	}
	if h.Network == nil {
		return
	}
	fmt.Fprintln(w)
	for i, line := range explain.NetworkRefusals(h.Network.Result) {
		if i > 0 {
			fmt.Fprint(w, "  ")
		}
		cli.Printf(w, "%s\n", line)
	}
}
