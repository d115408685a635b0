package decision

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/comparison"
)

type comparisonJSON struct {
	*comparison.Result
	First        string `json:"first,omitempty"`
	Last         string `json:"last,omitempty"`
	CompleteFrom string `json:"complete_from,omitempty"`

	Missing []missingJSON `json:"missing,omitempty"`
}

func newDecisionCompareCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "compare",
		Short: "Show stopped frauds and false positives, by rule and compared with your old system",
		Long: `Reads the stored decisions of all your nodes, and the outcomes that you have recorded with "risknet
decision outcome". It shows how many frauds and legitimate payments got step_up or stricter advice:
in total, by rule, and compared with the decisions of your old system. It uses the final advice,
after your own rules, lists and exceptions. Nothing leaves your institution.

A payment counts once, as in the velocity counters. Each card that is tried on an order is a
payment, but a retry or a second phase is not. A payment is stopped if any of its decisions in the
"pre" and "in" phases stopped it. Checks in the "post" phase, and checks that are not about a
payment, are excluded.

A stopped payment that a later check allowed, and that was not declined, is also shown under "passed
after verification". The table of stopped payments excludes its amount. In JSON, "stopped" includes
these payments and their amounts, and "passed_after_verification" counts them if there are any.

A payment is a fraud if its latest finding is charged_back or confirmed_fraud. A declined payment
without a finding is neither fraud nor legitimate. All other payments are legitimate. The outcomes
approved and declined are the decisions of your old system, and a chargeback means approved.

A payment whose outcomes may have been deleted is neither fraud nor legitimate. In JSON,
"outcomes_deleted" counts these payments if there are any.

The "listing" row covers the shared list, and the "local_override" row covers your own lists and
exceptions.

JSON:
{"all","stopped","by_rule":[{"rule","mode","matched","alone"}],"old_system":{"both","only_old",
"only_risknet","none"},"first","last","answers","other_checks","without_transaction_id",
"without_outcome","without_old_decision","young","enforced","unreachable","missing","left_out",
"complete_from"}. Each group of payments is {"frauds","good","neither"}, each with "payments" and
"amounts" in minor units. Decisions are missing if "unreachable", "missing", "left_out" or
"complete_from" has a value.`,
		Example: "  risknet decision compare\n  risknet decision compare --since 90d --until 28d -o json",
		Args:    cobra.NoArgs,
	}
	since := cmd.Flags().String("since", "30d",
		"only decisions since this `time`, such as 10:00, 2h (two hours ago), 2026-12-31 or \"2026-12-31 10:00\"")
	until := cmd.Flags().String("until", "", "only decisions before this `time`; if you pass a date, that day is included")
	cmd.RunE = func(cmd *cobra.Command, _ []string) (err error) {
		request := comparison.Request{Now: wallclock.Now()}
		request.FromMs, request.ToMs, err = cli.ParsePastPeriodWithEndFlag("until", *since, *until, request.Now)
		if err != nil {
			return err
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			meter := cli.NewMeter(cmd, "records read", 0)
			request.OnProgress = meter.Update
			result, err := request.Run(cmd.Context(), c)
			meter.Finish()
			if err != nil {
				return err
			}
			return emitComparison(cmd, result)
		})
	}
	return cmd
}

func emitComparison(cmd *cobra.Command, result *comparison.Result) error {
	out := comparisonJSON{
		Result:       result,
		First:        cli.TimeText(result.FirstMs),
		Last:         cli.TimeText(result.LastMs),
		CompleteFrom: cli.TimeText(result.CompleteFromMs),
		Missing:      newMissingJSON(result.Missing),
	}
	err := cli.Emit(cmd, out, func(w io.Writer) { printComparison(w, result) })
	cli.NoteTableWarnings(cmd, result.Warnings(cli.LocalTime)) // last, so that they do not scroll away
	return err
}

func printComparison(w io.Writer, result *comparison.Result) {
	cli.Printf(w, "%s\n", result.Summary(cli.LocalTime))
	if result.Answers > 0 {
		fmt.Fprintln(w)
		shared.PrintScorecard(w, &result.Card)
		fmt.Fprintln(w)
		if idle := shared.IdleRules(&result.Card); len(idle) > 0 {
			cli.Printf(w, "matched no payments: %s\n", strings.Join(idle, ", "))
		}
	}
	for _, note := range result.Notes() {
		cli.Printf(w, "%s\n", note)
	}
}
