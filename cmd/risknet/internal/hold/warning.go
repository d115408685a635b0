package hold

import (
	"cmp"
	"context"
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/fields"
	"github.com/risknet/risknet/risk"
)

func NewWarningCommand() *cobra.Command {
	return cli.NewCommandGroup("warning", "Warn another institution about suspicious orders, or respond to such a warning",
		withFlagForField(newWarningSendCommand(), "words", "note"),
		withFlagForField(newWarningListCommand(), "states", "state"),
		newWarningSeenCommand(),
		withFlagForField(newWarningDoneCommand(), "words", "note"),
	)
}

func warningStateText(w *apiv1.OrderWarning) string {
	state := strings.ReplaceAll(w.State, "_", " ")
	state = cli.TermBeside(state, fields.WarningStates.Text(w.State).Chinese())
	for _, r := range risk.HandlingResults() {
		if w.State == partner.Confirmed && uint32(r.Code) == w.Result {
			return cli.Tr("{warning}%s: %s", state, cli.InLocale(r.English, r.Chinese))
		}
	}
	return state
}

// warningEndText has the state, and says when the warning was settled or, if it went unanswered, when the deadline
// passed.
func warningEndText(w *apiv1.OrderWarning) string {
	switch {
	case w.EndedAtMs == 0:
		return warningStateText(w)
	case w.State == partner.Confirmed || w.State == partner.NotConfirmed:
		return cli.Tr("%s, closed at %s", warningStateText(w), localTimeIfSet(w.EndedAtMs))
	}
	return cli.Tr("%s, response was due by %s", warningStateText(w), localTimeIfSet(w.EndedAtMs))
}

func printWarning(out io.Writer, w *apiv1.OrderWarning) {
	fmt.Fprintf(out, "%s  %s %s  %s\n", w.Id, cli.WarningDirections.Translate(direction(w.Received)),
		w.Partner, warningEndText(w))
	cli.Printf(out, "  orders %s\n  why: %s\n", textform.OneLine(strings.Join(w.Orders, ", ")), warningReasonText(w))
	if w.AnswerWords != "" {
		cli.Printf(out, "  response: %s\n", textform.OneLine(w.AnswerWords))
	}
	if w.Waits != "" { // Waits says why delivery is delayed
		cli.Printf(out, "  not delivered yet: %s\n", textform.OneLine(w.Waits))
	}
}

// changeWarning sends a request about a warning, and prints the warning that the node returns.
func changeWarning(cmd *cobra.Command, call func(*client.Client) (*apiv1.OrderWarning, error)) error {
	return cli.WithNode(cmd, func(c *client.Client) error {
		w, err := call(c)
		if err != nil {
			return err
		}
		return cli.Emit(cmd, fields.Warning.Object(w), func(out io.Writer) { printWarning(out, w) })
	})
}

func newWarningSendCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "send ORDER... --partner INSTITUTION",
		Short: "Warn an institution about up to ten suspicious orders",
		Long: `Warn another institution about up to ten suspicious orders. A warning does not stop any payment. The
other institution examines the orders and tells you what action it took. To ask it to withhold the
money, use "risknet hold ask".`,
		Example: "  risknet warning send 4200002817202612 4200002817202613 --partner member-2 --code 12 --note 'goods that nobody sells at this price'",
		Args:    cobra.MinimumNArgs(1),
	}
	code := addCodeFlags(cmd)
	addFormFlags(cmd, fields.WarningRequestForm)
	cli.RequireFlags(cmd, "partner", "code")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		riskTypes, err := cli.NewRiskTypeReader(cmd)
		if err != nil {
			return err
		}
		texts := readFormFlags(cmd, fields.WarningRequestForm)
		req := &apiv1.SendWarningRequest{Orders: args}
		texts["code"] = code.Text
		if err := cmp.Or(riskTypes.ReplaceName(texts), fields.WarningRequestForm.Read(req, texts)); err != nil {
			return problem.Usage.Wrap(err)
		}
		return changeWarning(cmd, func(c *client.Client) (*apiv1.OrderWarning, error) {
			var err error
			if req.Partner, err = findPartner(cmd, c, req.Partner); err != nil {
				return nil, err
			}
			return c.SendWarning(cmd.Context(), req)
		})
	}
	return cmd
}

func newWarningListCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list [ID|ORDER]",
		Short: "List the warnings that you have sent or received",
		Long: `List the warnings about suspicious orders that you have sent or received. To see all details, pass
a warning id or an order number.`,
		Example: "  risknet warning list --received --state delivered\n  risknet warning list 4200002817202612",
		Args:    cobra.MaximumNArgs(1),
	}
	req := &apiv1.ListWarningsRequest{}
	received := cmd.Flags().Bool("received", false, "show only warnings that you have received")
	sent := cmd.Flags().Bool("sent", false, "show only warnings that you have sent")
	cmd.Flags().StringVar(&req.Partner, "partner", "", "show only warnings sent to or received from this `institution`")
	cmd.Flags().StringSliceVar(&req.States, "state", nil,
		"show only warnings in this `state`: "+strings.Join(partner.WarningStates, ", "))
	cmd.Flags().Uint64Var(&req.After, "after", 0,
		"show only changes after this `cursor`; pass the \"cursor\" field of the last warning in the JSON output")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return cli.WithNode(cmd, func(c *client.Client) error {
			if *received != *sent {
				req.Direction = direction(*received)
			}
			var err error
			if req.Partner, err = resolvePartnerFilter(cmd.Context(), c, req.Partner, func() (bool, error) {
				matches, err := findWarnings(cmd.Context(), c, &apiv1.ListWarningsRequest{Partner: req.Partner}, "")
				return len(matches) > 0, err
			}); err != nil {
				return err
			}
			idOrOrder := ""
			if len(args) == 1 {
				idOrOrder = args[0]
			}
			matches, err := findWarnings(cmd.Context(), c, req, idOrOrder)
			if err != nil {
				return err
			}
			if idOrOrder != "" && len(matches) == 0 {
				return problem.Errorf("id: %q is not the id or order number of any matching warning; see risknet warning list", idOrOrder)
			}
			return cli.Emit(cmd, fields.Warning.Objects(matches), func(out io.Writer) {
				if idOrOrder == "" {
					printWarnings(out, matches)
					return
				}
				for _, w := range matches {
					printWarning(out, w)
				}
			})
		})
	}
	return cmd
}

// findWarnings returns the warnings that match req. A non-empty idOrOrder further restricts them to
// that warning id or order number.
func findWarnings(
	ctx context.Context, c *client.Client, req *apiv1.ListWarningsRequest, idOrOrder string,
) (warnings []*apiv1.OrderWarning, err error) {
	order := idOrOrder
	if number, err := client.OrderNumber(idOrOrder); err == nil {
		order = number
	}
	err = c.Warnings(ctx, req, func(w *apiv1.OrderWarning) error {
		if idOrOrder == "" || w.Id == idOrOrder || slices.Contains(w.Orders, order) {
			warnings = append(warnings, w)
		}
		return nil
	})
	return warnings, err
}

func printWarnings(w io.Writer, warnings []*apiv1.OrderWarning) {
	if len(warnings) == 0 {
		fmt.Fprintln(w, cli.Tr("no warnings found"))
		return
	}
	var rows []table.Row
	for _, warning := range warnings {
		rows = append(rows, table.Row{
			warning.Id,
			cli.WarningDirections.Translate(direction(warning.Received)),
			warning.Partner,
			textform.OneLine(strings.Join(warning.Orders, ", ")),
			warningStateText(warning),
		})
	}
	header := slices.Concat(cli.Columns("id"), table.Row{""}, cli.Columns("partner", "orders", "state"))
	cli.PrintTable(w, header, rows)
}

// findWarningID resolves text, a warning id or an order number, to the id of a received warning. If
// the order has no open warning, it returns the most recently ended warning, so that the node's
// error can explain why the warning is closed.
func findWarningID(ctx context.Context, c *client.Client, text string) (string, error) {
	matches, err := findWarnings(ctx, c, &apiv1.ListWarningsRequest{Direction: "received"}, text)
	if err != nil {
		return "", err
	}
	switch {
	case len(matches) == 0 && shared.IsPartnerMessageID(text):
		return text, nil // looks like an id; the node may still know how that warning ended
	case len(matches) == 0:
		return "", problem.Errorf("id: %q is not the id or order number of any warning that you have received; see risknet warning list", text)
	}
	openWarnings := slices.DeleteFunc(slices.Clone(matches), func(w *apiv1.OrderWarning) bool { return w.EndedAtMs != 0 })
	switch len(openWarnings) {
	case 0:
		return slices.MaxFunc(matches, func(a, b *apiv1.OrderWarning) int {
			return cmp.Compare(a.EndedAtMs,
				b.EndedAtMs)
		}).Id, nil
	case 1:
		return openWarnings[0].Id, nil
	}
	return "", problem.Errorf("id: %d open warnings mention order %q; specify a warning id instead, such as %s (from %s)",
		len(openWarnings), text, openWarnings[0].Id, openWarnings[0].Partner)
}

func newWarningSeenCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "seen ID|ORDER",
		Short:   "Tell the sender of a warning that you are looking into it",
		Example: "  risknet warning seen " + shared.ExampleHoldID,
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			return changeWarning(cmd, func(c *client.Client) (*apiv1.OrderWarning, error) {
				id, err := findWarningID(cmd.Context(), c, args[0])
				if err != nil {
					return nil, err
				}
				return c.AnswerWarning(cmd.Context(), &apiv1.AnswerWarningRequest{Id: id, Answer: partner.Seen})
			})
		},
	}
}

func newWarningDoneCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "done ID|ORDER --result NUMBER",
		Short: "Tell the sender of a warning what action you took",
		Long: `Close a warning that you have received, and tell its sender what action you took. Specify the action
with --result; "risknet codes" lists the numbers under handling results. If you found nothing wrong,
use --not-confirmed instead.`,
		Example: "  risknet warning done " + shared.ExampleHoldID +
			" --result 3\n  risknet warning done " + shared.ExampleHoldID + " --not-confirmed",
		Args: cobra.ExactArgs(1),
	}
	req := &apiv1.AnswerWarningRequest{}
	cmd.Flags().Uint32Var(&req.Result, "result", 0,
		"the action that you took, as a `number` from \"risknet codes\", such as 3 (settlement suspended)")
	notConfirmed := cmd.Flags().Bool("not-confirmed", false, "respond that you found nothing wrong with the orders")
	cmd.Flags().StringVar(&req.Words, "note", "",
		"a note for the other institution; phone numbers and similar personal data are masked")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *notConfirmed == (req.Result != 0) {
			return cli.Usagef("result: specify either --result with a number from \"risknet codes\", or --not-confirmed")
		}
		if err := fields.ValidNote(req.Words); err != nil {
			return problem.Usage.Wrap(err)
		}
		req.Answer = partner.Confirmed
		if *notConfirmed {
			req.Answer = partner.NotConfirmed
		}
		return changeWarning(cmd, func(c *client.Client) (w *apiv1.OrderWarning, err error) {
			if req.Id, err = findWarningID(cmd.Context(), c, args[0]); err != nil {
				return nil, err
			}
			return c.AnswerWarning(cmd.Context(), req)
		})
	}
	return cmd
}

// warningReasonText returns the risk type of a warning, and its sender's note.
func warningReasonText(w *apiv1.OrderWarning) string {
	riskType, _ := risk.RiskTypeOf(uint16(w.Code))
	text := strings.TrimSpace(fmt.Sprintf("%d %s", w.Code, cli.InLocale(riskType.English, riskType.Chinese)))
	if w.Words == "" {
		return text
	}
	return cli.Tr("{warning}%s: %s", text, textform.OneLine(w.Words))
}
