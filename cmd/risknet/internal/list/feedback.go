package list

import (
	"cmp"
	"fmt"
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

type feedbackJSON struct {
	Listings []string `json:"listings"`
	Action   string   `json:"action"`
	Result   string   `json:"result,omitempty"`
	Statuses []string `json:"statuses"` // noted, unchanged or ended
	Size     uint64   `json:"size"`
}

// feedbackOptions holds the flags of `risknet feedback`.
type feedbackOptions struct {
	listings       *shared.ListingIDFlags
	listingIDs     []string
	action, result string
}

func NewFeedbackCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "feedback --listing ID --action ACTION",
		Short: "Tell the network what action you took on a listing, or what you found out",
		Long: `Tells the network what action your institution took because of a listing (--action), or what your
own investigation found (--result). "risknet list get" shows how many institutions reported each
action and result, but not their names. New feedback on a listing replaces your earlier feedback on
it. --result works only if the network uses protocol version 6 or later.
` + fmt.Sprintf(shared.ListingIDsHelp, "risknet feedback --action hold_funds"),
		Example: "  risknet feedback --listing 12.0 --action hold_funds\n  risknet inbox tail -o ndjson | grep subject_listed | risknet feedback --action hold_funds -",
	}
	o := &feedbackOptions{listings: shared.AddListingFlags(cmd)}
	cmd.Flags().StringSliceVar(&o.listingIDs, "listing", nil,
		"id of a listing, such as 12.0, as shown by \"risknet check\" and \"risknet list get\"; may be repeated")
	cmd.Flags().StringVar(&o.action, "action", "",
		"action that you took: allow, observe, step_up, limit, delay_settlement, hold_funds or deny")
	cmd.Flags().StringVar(&o.result, "result", "", "what you found out: confirmed (the listing is correct), wrong, clean (the listed terminal or merchant is free of fraud again), or the `number` of a handling result from \"risknet codes\"")
	cmd.MarkFlagsOneRequired("action", "result")
	cmd.RunE = o.run
	return cmd
}

func (o *feedbackOptions) run(cmd *cobra.Command, args []string) error {
	var action risk.Advice
	var result risk.FindingResult
	var err error
	if o.action != "" {
		if action, err = risk.ParseAdvice(o.action); err != nil {
			return problem.Usage.Wrap(problem.Rename(err, "advice", "action"))
		}
	}
	if o.result != "" {
		if result, err = risk.ParseFindingResult(o.result); err != nil {
			return problem.Usage.Wrap(err)
		}
	}
	ids, err := o.listings.Read(cmd, slices.Concat(o.listingIDs, args))
	if err != nil {
		return err
	}
	return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
		var changes changedListings
		if result != 0 {
			resultCommand := &bulkListingChange{cmd, c, "result", func(part ...risk.ListingID) (*apiv1.Receipt, error) {
				return client.SendFinding(cmd.Context(), signer, result, part...)
			}}
			if changes, err = resultCommand.run(ids); err != nil {
				return err
			}
		}
		if action != 0 {
			actionCommand := &bulkListingChange{cmd, c, "action", func(part ...risk.ListingID) (*apiv1.Receipt, error) {
				return client.SendFeedback(cmd.Context(), signer, action, part...)
			}}
			if changes, err = actionCommand.run(ids); err != nil {
				return err
			}
		}
		out := feedbackJSON{Listings: []string{}, Size: changes.LedgerSize}
		if action != 0 {
			out.Action = action.String()
		}
		if result != 0 {
			out.Result = result.String()
		}
		for i, id := range ids {
			outcome := changes.Outcomes[i]
			out.Listings = append(out.Listings, id.String())
			out.Statuses = append(out.Statuses, cmp.Or(outcome.Refusal, outcome.Status))
		}
		defer shared.NoteWarnings(cmd, usecase.ConfirmationWarnings(o.result))
		return cli.Emit(cmd, out, out.print)
	})
}

// print writes a line for each listing. For more than maxShownIDs listings, it writes a line for
// each status.
func (j *feedbackJSON) print(w io.Writer) {
	text := strings.TrimSpace(cli.GlossedAction(j.Action) + " " + cli.GlossedFeedback.InLocale(j.Result))
	if len(j.Listings) <= maxShownIDs {
		for i, id := range j.Listings {
			fmt.Fprintf(w, "%s: %s %s\n", id, text, cli.GlossedFeedback.InLocale(j.Statuses[i]))
		}
		return
	}
	counts := map[string]int{}
	for _, status := range j.Statuses {
		counts[status]++
	}
	for _, status := range slices.Sorted(maps.Keys(counts)) {
		cli.Printf(w, "{feedback}%s: %s %s\n", i18n.Count(counts[status], "listing"), text, cli.GlossedFeedback.Text(status))
	}
}
