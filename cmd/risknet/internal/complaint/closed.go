package complaint

import (
	"fmt"
	"io"
	"strings"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

const dayMillis = int64(24 * time.Hour / time.Millisecond)

type holidaysJSON struct {
	Periods []string `json:"periods"`
	Size    uint64   `json:"size,omitempty"`
}

func newComplaintClosedCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "closed [FROM..TO]...",
		Short: "Show the holidays that do not count toward complaint deadlines, or set them as the hub",
		Long: fmt.Sprintf(`Show the holiday periods, such as Spring Festival, that do not count toward complaint deadlines.

The hub sets the periods by passing them as arguments. The new periods replace all earlier periods.
Deadlines that are already running do not change.

A period includes its first and its last day, in this machine's time zone. It can be up to %d days
long. There must be at least %d days between two periods.`,
			risk.MaxClosedMillis/dayMillis, risk.ClosedApartMillis/dayMillis),
		Example: "  risknet complaint closed\n  risknet --profile hub.yaml complaint closed 2027-02-05..2027-02-12 2027-10-01..2027-10-07",
		Args:    cobra.MaximumNArgs(risk.MaxHolidays),
	}
	removeAll := cmd.Flags().Bool("none", false, "remove all holiday periods")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) == 0 && !*removeAll {
			return showHolidays(cmd)
		}
		params := &risk.SetHolidays{Periods: []risk.Holiday{}}
		for _, arg := range args {
			period, err := parsePeriod(arg)
			if err != nil {
				return err
			}
			params.Periods = append(params.Periods, period)
		}
		if last := len(params.Periods) - 1; last >= 0 && params.Periods[last].To <= wallclock.Now().UnixMilli() {
			return cli.Usagef("period: %s is over; specify future days", args[last])
		}
		return cli.WithAuthor(cmd, func(_ *client.Client, signer *client.Author) error {
			receipt, err := signer.Do(cmd.Context(), params, nil, nil)
			if err != nil {
				return err
			}
			out := holidaysJSON{Periods: append([]string{}, args...), Size: receipt.Leaf + 1}
			return cli.Emit(cmd, out, func(w io.Writer) {
				cli.Printf(w, "saved %s to exclude from deadlines (ledger size %d)\n", i18n.Count(len(args), "period"), out.Size)
			})
		})
	}
	return cmd
}

func showHolidays(cmd *cobra.Command) error {
	return cli.WithNode(cmd, func(c *client.Client) error {
		periods, err := fetchHolidays(cmd, c)
		if err != nil {
			return err
		}
		out := holidaysJSON{Periods: periods}
		return cli.Emit(cmd, out, func(w io.Writer) {
			if len(periods) == 0 {
				cli.Printf(w, "no holidays are set; all days count toward deadlines\n")
			}
			for _, period := range periods {
				fmt.Fprintln(w, period)
			}
		})
	})
}

func fetchHolidays(cmd *cobra.Command, c *client.Client) ([]string, error) {
	periods := []string{}
	_, err := c.Complaints(cmd.Context(), &apiv1.ListComplaintsRequest{Limit: 1}, func(page *apiv1.ListComplaintsResponse) error {
		for _, p := range page.Closed {
			periods = append(periods,
				time.UnixMilli(p.FromMs).Format(time.DateOnly)+".."+time.UnixMilli(p.ToMs-1).Format(time.DateOnly))
		}
		return nil
	})
	return periods, err
}

func parsePeriod(text string) (risk.Holiday, error) {
	from, to, ok := strings.Cut(text, "..")
	if !ok {
		return risk.Holiday{}, cli.Usagef("period: %q is not in the format FROM..TO; use a range such as 2027-02-05..2027-02-12", text)
	}
	var days [2]time.Time
	for i, day := range []string{from, to} {
		var err error
		if days[i], err = time.ParseInLocation(time.DateOnly, day, time.Local); err != nil {
			return risk.Holiday{}, cli.Usagef("period: %q is not a valid date; use a date such as 2027-02-05", day)
		}
	}
	if days[1].Before(days[0]) {
		return risk.Holiday{}, cli.Usagef("period: %s ends before it begins", text)
	}
	return risk.Holiday{From: days[0].UnixMilli(), To: days[1].AddDate(0, 0, 1).UnixMilli()}, nil
}
