package list

import (
	"fmt"
	"io"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// parseItemIDs parses ids such as 41.7, as printed by "list get" and "protect list".
func parseItemIDs(arguments []string) (ids []risk.ItemID, err error) {
	for _, argument := range arguments {
		id, err := risk.ParseItemID(argument)
		if err != nil {
			return nil, problem.Usage.Wrap(err)
		}
		ids = append(ids, id)
	}
	return ids, nil
}

// suspensionJSON is the output of "list suspend" and "list resume".
type suspensionJSON struct {
	Listings []string `json:"listings"` // ids of the changed listings
	State    string   `json:"state"`
	Size     uint64   `json:"size"`            // number of ledger entries afterwards
	Ended    []string `json:"ended,omitempty"` // ids of listings that had already ended
}

// newListSuspendOrResumeCommand returns "list suspend" or "list resume", depending on op. Payment
// checks ignore a listing while it is suspended.
func newListSuspendOrResumeCommand(op risk.ItemOp) *cobra.Command {
	verb := "suspend"
	short := "Suspend listings, so that checks ignore them during a review"
	state := risk.Suspended
	if op == risk.ItemResume {
		verb, short, state = "resume", "Bring suspended listings back into force", risk.Active
	}
	cmd := &cobra.Command{Use: verb + " ID …", Short: short,
		Long: short + `. Only the hub can do this.

A suspended listing has no effect on checks. Only the hub can resume or lift it, and reporting
the identifier again does not end the suspension. The listing keeps its expiry date.
` + fmt.Sprintf(shared.ListingIDsHelp, "risknet list "+verb),
		Example: "  risknet --profile hub.yaml list " + verb + " 41.7 --note 'case 2026-17'"}
	reason := cmd.Flags().String("note", "", "reason for the change, as free text")
	listings := shared.AddListingFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		ids, err := listings.Read(cmd, args)
		if err != nil {
			return err
		}
		return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
			change := &bulkListingChange{cmd, c, verb, func(batch ...risk.ListingID) (*apiv1.Receipt, error) {
				receipt, err := client.Suspend(cmd.Context(), signer, op, *reason, batch...)
				if i := slices.IndexFunc(receipt.GetOutcomes(), isRefusedAsNotPermitted); i >= 0 {
					return nil, onlyHubSuspendsError(op, batch[min(i, len(batch)-1)])
				}
				return receipt, err
			}}
			result, err := change.run(ids)
			if err != nil {
				return err
			}
			out := suspensionJSON{result.changed, state.String(), result.LedgerSize, result.ended}
			return cli.Emit(cmd, out, func(w io.Writer) {
				if len(out.Listings) > 0 {
					fmt.Fprintf(w, "%s: %s\n", abbreviateIDList(out.Listings), cli.ListingStateNames.PlainLabel(out.State))
				}
			})
		})
	}
	return cmd
}

func isRefusedAsNotPermitted(o *apiv1.Outcome) bool { return o.Refusal == risk.NotPermitted.String() }

// lifetimesJSON is the output of "list lives": the maximum lifetime of a listing for each risk
// type.
type lifetimesJSON struct {
	Lifetimes   []lifetimeJSON `json:"lives"`
	DefaultDays uint32         `json:"other_days"` // limit in days for all other risk types
}

type lifetimeJSON struct {
	Code uint16 `json:"code"` // the risk type
	Days uint16 `json:"days"`
}

func newListLifetimesCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "lives",
		Short: "Show or set the maximum lifetime of listings for each risk type",
		Long: `Shows the maximum lifetime of a listing for each risk type. "risknet codes" lists the risk types
and their codes.

The hub can change the limit of a risk type with --set. The change must be signed with the required
number of hub keys (usually two). The network then rejects reports that would last longer than the
new limit. Existing listings keep their expiry dates, and other risk types keep their limits.`,
		Example: "  risknet list lives\n  risknet --profile hub.yaml list lives --set 04=180d --set 06=28d --yes",
		Args:    cobra.NoArgs,
	}
	changes := cmd.Flags().StringSlice("set", nil, "set the limit of a risk type, as CODE=DURATION in whole days, such as 04=180d; CODE=0 restores the general limit of five years")
	yes := cmd.Flags().Bool("yes", false, "do not ask for confirmation")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return cli.WithNode(cmd, func(c *client.Client) error {
			lifetimes, otherDays, err := c.Lives(cmd.Context())
			if err != nil {
				return err
			}
			if len(*changes) == 0 {
				return emitLifetimes(cmd, lifetimes, otherDays)
			}
			if lifetimes, err = changeLifetimes(lifetimes, *changes); err != nil {
				return err
			}
			err = cli.Confirm(cmd, *yes,
				"Every node will reject reports that would last longer than the new limit. Set the limit?")
			if err != nil {
				return err
			}
			return cli.WithAuthor(cmd, func(_ *client.Client, signer *client.Author) error {
				if _, err := signer.Do(cmd.Context(), &risk.SetMaxLifetimes{Lives: lifetimes}, nil, nil); err != nil {
					return err
				}
				return emitLifetimes(cmd, lifetimes, otherDays)
			})
		})
	}
	return cmd
}

// changeLifetimes applies changes of the form CODE=DURATION to the maximum lifetimes, and returns
// them sorted by code. A duration of zero removes the entry for that code.
func changeLifetimes(lifetimes []risk.MaxLifetime, changes []string) ([]risk.MaxLifetime, error) {
	for _, change := range changes {
		name, text, _ := strings.Cut(change, "=")
		code, err := strconv.ParseUint(name, 10, 16)
		if err != nil {
			return nil, cli.Usagef("set: %q is not in the form CODE=DURATION, such as 04=180d", change)
		}
		duration, err := client.ParseDuration(text)
		days := int64(duration / (24 * time.Hour))
		if err != nil || duration < 0 || duration%(24*time.Hour) != 0 || days > 0xffff { // Days is a uint16
			return nil, cli.Usagef("set: %q must specify the duration in whole days, such as %s=180d; use %s=0 to restore the general limit", change, name, name)
		}
		lifetimes = slices.DeleteFunc(lifetimes, func(l risk.MaxLifetime) bool { return l.Code == uint16(code) })
		if days > 0 {
			lifetimes = append(lifetimes, risk.MaxLifetime{Code: uint16(code), Days: uint16(days)})
		}
	}
	slices.SortFunc(lifetimes, func(a, b risk.MaxLifetime) int { return int(a.Code) - int(b.Code) })
	return lifetimes, nil
}

func emitLifetimes(cmd *cobra.Command, lifetimes []risk.MaxLifetime, otherDays uint32) error {
	out := lifetimesJSON{Lifetimes: []lifetimeJSON{}, DefaultDays: otherDays}
	var lines []table.Row
	for _, l := range lifetimes {
		out.Lifetimes = append(out.Lifetimes, lifetimeJSON(l))
		lines = append(lines, table.Row{fmt.Sprintf("%02d", l.Code), l.Days})
	}
	lines = append(lines, table.Row{cli.Tr("{risk types}all others"), otherDays})
	return cli.Emit(cmd, out, func(w io.Writer) { cli.PrintTable(w, cli.Columns("code", "days"), lines) })
}

func onlyHubSuspendsError(op risk.ItemOp, id risk.ListingID) error {
	if op == risk.ItemResume {
		return problem.Errorf("listing %s: %s: only the hub resumes listings; contact the hub, or use the hub's profile",
			id, risk.NotPermitted)
	}
	return problem.Errorf("listing %s: %s: only the hub suspends listings; contact the hub, or use the hub's profile",
		id, risk.NotPermitted)
}
