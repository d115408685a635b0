package decision

import (
	"io"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/api/activity"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/sys/wallclock"
)

type paymentCountsJSON struct {
	Hours    []hourlyPaymentCountJSON `json:"hours"`
	KeptFrom string                   `json:"kept_from"`
	Missing  []missingJSON            `json:"missing,omitempty"`
}

type hourlyPaymentCountJSON struct {
	At              string `json:"at"`
	Payments        uint64 `json:"payments"`
	Allow           uint64 `json:"allow"`
	Observe         uint64 `json:"observe"`
	StepUp          uint64 `json:"step_up"`
	Limit           uint64 `json:"limit"`
	DelaySettlement uint64 `json:"delay_settlement"`
	HoldFunds       uint64 `json:"hold_funds"`
	Deny            uint64 `json:"deny"`

	Final *hourlyPaymentCountJSON `json:"final,omitempty"`
}

func newHourJSON(h *apiv1.PaymentHour) *hourlyPaymentCountJSON {
	if h == nil {
		return nil
	}
	return &hourlyPaymentCountJSON{
		cli.TimeText(h.AtMs), h.Payments(), h.Allow, h.Observe, h.StepUp, h.Limit, h.DelaySettlement,
		h.HoldFunds, h.Deny, newHourJSON(h.Final),
	}
}

func newDecisionCountCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "count",
		Short: "Count the checks in each hour, by advice",
		Long: `Shows how many checks your nodes handled in each hour, and how many got each advice. Hours without
checks are omitted. Nodes keep these counts for a year.

The table shows the final advice, which includes your own rules. A payment counts each time it is
checked; to count it once, see "risknet decision compare".

JSON: {"hours":[{"at","payments","allow","observe","step_up","limit","delay_settlement",
"hold_funds","deny","final"}],"kept_from","missing"}. "payments" is the number of checks. "final" has
the same fields for the final advice, and is absent if an earlier version counted the hour. The
other counts use the advice before your own rules.
With -o ndjson, each hour is printed on its own line.`,
		Example: "  risknet decision count\n  risknet decision count --since 30d -o json",
		Args:    cobra.NoArgs,
	}
	since := cmd.Flags().String("since", "24h",
		"count checks since this `time`, such as 10:00, 2h (two hours ago), 2026-12-31 or \"2026-12-31 10:00\"")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		from, _, err := cli.ParsePastPeriod(*since, "", wallclock.Now())
		if err != nil {
			return err
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			counts, err := c.CountPayments(cmd.Context(), time.UnixMilli(from).Truncate(time.Hour))
			if err != nil {
				return err
			}
			coverage := &apiv1.ListDecisionsResponse{}
			// A node that keeps no decisions refuses this, and knows of no loss.
			_, _ = c.Decisions(cmd.Context(), &apiv1.ListDecisionsRequest{FromMs: from, Limit: 1}, func(page *apiv1.ListDecisionsResponse) error {
				coverage.Missing = page.Missing
				return nil
			})
			shared.NoteMissingDecisions(cmd, coverage, false)
			return emitCounts(cmd, counts, coverage.Missing)
		})
	}
	return cmd
}

func emitCounts(cmd *cobra.Command, counts *apiv1.CountPaymentsResponse, missing []*apiv1.MissingHistory) error {
	out := paymentCountsJSON{Hours: []hourlyPaymentCountJSON{}, KeptFrom: cli.TimeText(counts.SinceMs), Missing: newMissingJSON(missing)}
	total := uint64(0)
	for _, h := range counts.Hours {
		total += h.Payments()
		out.Hours = append(out.Hours, *newHourJSON(h))
	}
	final := activity.FinalCounts(counts)
	if final.IncompleteUntilMs != 0 {
		defer cli.Note(cmd, "%s", final.Caveat(cli.LocalTime))
	}
	if format, _ := cli.FormatOf(cmd); format == "ndjson" {
		return cli.Emit(cmd, out.Hours, nil)
	}
	return cli.Emit(cmd, out, func(w io.Writer) {
		var rows []table.Row
		for i, h := range final.Hours {
			hour := cli.LocalTime(h.AtMs)
			if counts.Hours[i].Final == nil {
				hour = cli.Tr("%s (without own rules)", hour)
			}
			rows = append(rows, table.Row{
				hour,
				cli.FormatCount(h.Payments()),
				cli.FormatCount(h.Allow),
				cli.FormatCount(h.Observe),
				cli.FormatCount(h.StepUp),
				cli.FormatCount(h.Limit),
				cli.FormatCount(h.DelaySettlement),
				cli.FormatCount(h.HoldFunds),
				cli.FormatCount(h.Deny),
			})
		}
		if len(rows) > 0 {
			cli.PrintColumns(w, 1, cli.Columns("hour", "checks", "allow",
				"observe", "step_up", "limit", "delay_settlement", "hold_funds", "deny"), rows)
		}
		cli.Printf(w, "%s\n", i18n.Count(int(total), "check"))
	})
}
