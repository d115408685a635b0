// Package hold has the commands between two institutions: "risknet hold", "warning", "partner" and
// "escrow".
package hold

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/fields"
)

func NewHoldCommand() *cobra.Command {
	return cli.NewCommandGroup("hold", "Ask another institution to hold the money for an order, or respond to such a request",
		newHoldAskCommand(),
		newHoldListCommand(),
		newHoldWatchCommand(),
		withGroupAnswer(newHoldAllowCommand(), partner.Allow),
		newHoldPlaceCommand(),
		withGroupAnswer(newHoldRefuseCommand(), partner.Refused),
		newHoldReleaseCommand(),
		newHoldReturnCommand(),
		newHoldNoticeCommand(),
		withGroupWithdrawal(newHoldWithdrawCommand()),
		newHoldExtendCommand(),
	)
}

func direction(received bool) string {
	if received {
		return "received"
	}
	return "sent"
}

// printHold prints all details of a hold. A hold is a request from one institution to another to
// delay the payout for a purchase order. h.Words and h.AnswerWords are the notes in the request
// and in the answer.
func printHold(w io.Writer, h *apiv1.Hold) {
	amount := partner.Amount(h.Amount, h.Currency)
	order := textform.OneLine(h.Order)
	if h.Received {
		cli.Printf(w, "%s  %s asks you to hold %s of order %s\n", h.Id, h.Partner, amount, order)
	} else {
		cli.Printf(w, "%s  you asked %s to hold %s of order %s\n", h.Id, h.Partner, amount, order)
	}
	fmt.Fprintf(w, "  %s\n", holdText(h))
	cli.Printf(w, "{hold}  why: %s\n", shared.ReasonText(h.Code, h.Words))
	if h.Reference != "" {
		cli.Printf(w, "  reference %s, until %s\n", textform.OneLine(h.Reference), localTimeIfSet(h.WantedUntilMs))
	}
	if h.Group != "" {
		cli.Printf(w, "  requested together with other orders of the merchant, in group %s\n", h.Group)
	}
	if h.AnswerWords != "" {
		cli.Printf(w, "  response: %s\n", textform.OneLine(h.AnswerWords))
	}
}

// localTimeIfSet formats Unix milliseconds in the local time zone, which --until also uses. It
// returns "" for zero.
func localTimeIfSet(millis int64) string {
	if millis == 0 {
		return ""
	}
	return cli.LocalTime(millis)
}

// holdText describes a hold's state and next step. If the last message is still undelivered, the
// text includes the reason.
func holdText(h *apiv1.Hold) string {
	// h.Said is the number of messages about the hold. h.Waits says why the last one is undelivered.
	if !h.Received && h.State == partner.Asked && !h.Delivered && h.Said <= 1 && h.Waits != "" {
		return cli.Tr("request not delivered yet: %s", holdDelayText(h))
	}
	clauses := []string{holdStateText(h)}
	if next := nextStepText(h); next != "" {
		clauses = append(clauses, next)
	}
	if h.Waits != "" {
		clauses = append(clauses, cli.Tr("not delivered yet: %s", holdDelayText(h)))
	}
	return strings.Join(clauses, cli.Tr("; "))
}

func holdStateText(h *apiv1.Hold) string {
	state := holdStateName(h)
	switch {
	case h.State == partner.Asked && h.Hours != 0 && h.Hours != partner.MaxHoldHours:
		return cli.Tr("requested for %s, response due by %s", i18n.Count(int(h.Hours), "hour"), localTimeIfSet(h.AnswerByMs))
	case h.State == partner.Asked:
		return cli.Tr("requested, response due by %s", localTimeIfSet(h.AnswerByMs))
	case h.State == partner.Held, h.State == partner.PartlyHeld:
		return cli.Tr("{hold}%s: %s until %s", state, partner.Amount(h.Held, h.Currency), localTimeIfSet(h.HeldUntilMs))
	case h.ReturnedAtMs != 0 && h.EndedAs == partner.Expired:
		return cli.Tr("funds returned at %s, after the hold had expired at %s",
			localTimeIfSet(h.ReturnedAtMs), localTimeIfSet(h.EndedAtMs))
	case h.ReturnedAtMs != 0:
		endedAs := i18n.Pair(h.EndedAs, fields.HoldStates.Text(h.EndedAs).Chinese())
		return cli.Tr("funds returned at %s, after the hold was %s at %s",
			localTimeIfSet(h.ReturnedAtMs), endedAs, localTimeIfSet(h.EndedAtMs))
	case h.State == partner.Lapsed && h.Withdrawn:
		return cli.Tr("{hold}withdrawn at %s", localTimeIfSet(h.EndedAtMs))
	}
	return cli.Tr("{hold}%s at %s", state, localTimeIfSet(h.EndedAtMs))
}

// nextStepText describes the next step for a hold, or reports a refused extension. It returns "" if
// there is nothing to say.
func nextStepText(h *apiv1.Hold) string {
	switch {
	case h.ToDo == partner.ToLookUpOrder:
		return cli.Tr("approve or refuse it")
	case h.ToDo == partner.ToHold:
		return cli.Tr("approved by %s: hold the funds, then confirm with risknet hold place", textform.OneLine(h.AllowedBy))
	case h.ToDo == partner.ToExtend:
		return cli.Tr("approved by %s until %s: keep holding the funds, then confirm with risknet hold place",
			textform.OneLine(h.AllowedBy), localTimeIfSet(h.WantedUntilMs))
	case h.ToDo == partner.ToRelease:
		return cli.Tr("%s no longer needs the hold: release the funds, then confirm with risknet hold release", h.Partner)
	case h.EndedAtMs != 0:
		return ""
	case h.Withdrawn:
		return cli.Tr("withdrawn: %s must release the funds", h.Partner)
	case h.Longer == partner.Asked && h.Received: // h.Longer is the state of the extension request
		return cli.Tr("%s asks to extend the hold until %s: approve or refuse the extension",
			h.Partner, localTimeIfSet(h.WantedUntilMs))
	case h.Longer == partner.Asked:
		return cli.Tr("you asked to extend the hold until %s: waiting for %s to decide",
			localTimeIfSet(h.WantedUntilMs), h.Partner)
	case h.Longer == partner.Refused:
		return cli.Tr("the extension was refused")
	}
	return ""
}

// holdFilter holds the flags that filter a list of holds.
type holdFilter struct {
	filter         apiv1.ListHoldsRequest
	received, sent bool
}

func addHoldFilterFlags(cmd *cobra.Command) *holdFilter {
	f := &holdFilter{}
	flags := cmd.Flags()
	flags.BoolVar(&f.received, "received", false, "show only requests that you have received")
	flags.BoolVar(&f.sent, "sent", false, "show only requests that you have sent")
	flags.StringVar(&f.filter.Partner, "partner", "", "show only requests sent to or received from this `institution`")
	flags.StringVar(&f.filter.Order, "order", "", "show only holds on the order with this `number`")
	flags.StringVar(&f.filter.Group, "group", "",
		"show only holds in the group with this `id`; a group is one request for several orders of a merchant")
	flags.StringVar(&f.filter.Complaint, "complaint", "",
		"show only your holds on the merchant that won the complaint with this `id`")
	flags.StringSliceVar(&f.filter.States, "state", nil,
		"show only holds in this `state`: "+strings.Join(partner.HoldStates, ", "))
	flags.BoolVar(&f.filter.ToDo, "to-do", false, "show only holds that your settlement system has to act on")
	flags.Uint64Var(&f.filter.After, "after", 0,
		"show only changes after this `cursor`; pass the \"cursor\" field of the last hold in the JSON output")
	return f
}

func (f *holdFilter) buildRequest(ctx context.Context, c *client.Client) (*apiv1.ListHoldsRequest, error) {
	req := &f.filter
	if f.received != f.sent {
		req.Direction = direction(f.received)
	}
	if number, err := client.OrderNumber(req.Order); err == nil {
		req.Order = number
	}
	name, err := resolvePartnerFilter(ctx, c, req.Partner, func() (bool, error) {
		return hasHolds(ctx, c, &apiv1.ListHoldsRequest{Partner: req.Partner, NewestFirst: true})
	})
	if err != nil {
		return nil, err
	}
	req.Partner = name
	return req, nil
}

// buildRequestWithRetry is like buildRequest, but retries until the node answers, because a
// settlement system may start before its node.
func (f *holdFilter) buildRequestWithRetry(ctx context.Context, c *client.Client) (*apiv1.ListHoldsRequest, error) {
	for {
		req, err := f.buildRequest(ctx, c)
		callErr, isCallError := errors.AsType[*client.CallError](err)
		if !isCallError || !callErr.Temporary() {
			return req, err
		}
		select {
		case <-ctx.Done():
			return nil, ctx.Err()
		case <-time.After(cli.WaitPollInterval):
		}
	}
}

func listHolds(ctx context.Context, c *client.Client, req *apiv1.ListHoldsRequest) (holds []*apiv1.Hold, err error) {
	err = c.Holds(ctx, req, func(h *apiv1.Hold) error {
		holds = append(holds, h)
		return nil
	})
	return holds, err
}

// hasHolds reports whether any hold matches req.
func hasHolds(ctx context.Context, c *client.Client, req *apiv1.ListHoldsRequest) (found bool, err error) {
	err = c.Holds(ctx, req, func(*apiv1.Hold) error {
		found = true
		return io.EOF
	})
	if found {
		err = nil
	}
	return found, err
}

func newHoldListCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "list [ID|ORDER]",
		Short: "List the holds that you or other institutions have asked for",
		Long: `List the holds that you or other institutions have asked for. A hold stops the payout of one order
to the merchant.

To see all details, pass the id of a hold or an order number.`,
		Example: "  risknet hold list\n  risknet hold list --received --state asked\n  risknet hold list 8c1f0a3b5d7e9f1a2b3c4d5e6f708192",
		Args:    cobra.MaximumNArgs(1),
	}
	flags := addHoldFilterFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		return cli.WithNode(cmd, func(c *client.Client) error {
			req, err := flags.buildRequest(cmd.Context(), c)
			if err != nil {
				return err
			}
			argFilter := &apiv1.ListHoldsRequest{}
			if len(args) == 1 {
				if argFilter, err = findHoldFilter(cmd.Context(), c, args[0]); err != nil {
					return err
				}
				req.Id, req.Order = argFilter.Id, argFilter.Order
			}
			holds, err := listHolds(cmd.Context(), c, req)
			if err != nil {
				return problem.Rename(err, "states", "state")
			}
			return cli.Emit(cmd, fields.Hold.Objects(holds), func(w io.Writer) {
				switch {
				case len(args) == 0:
					printHolds(w, holds, req.ToDo)
				case len(holds) == 0 && req.ToDo:
					cli.Printf(w, "your settlement system has nothing to do for %s; see risknet hold list %s\n", args[0], args[0])
				case len(holds) == 0:
					cli.Printf(w, "no hold for %s matches the other flags; see risknet hold list %s\n", args[0], args[0])
				default:
					for _, h := range holds {
						printHold(w, h)
					}
				}
			})
		})
	}
	return cmd
}

// findHoldFilter returns a filter for text, which is a hold id or an order number. It returns an
// error if no hold matches.
func findHoldFilter(ctx context.Context, c *client.Client, text string) (*apiv1.ListHoldsRequest, error) {
	filters := []*apiv1.ListHoldsRequest{{Order: text}}
	if number, err := client.OrderNumber(text); err == nil {
		filters[0].Order = number
	}
	if shared.IsPartnerMessageID(text) { // an order number can look like a hold id
		filters = append([]*apiv1.ListHoldsRequest{{Id: text}}, filters...)
	}
	for _, req := range filters {
		if found, err := hasHolds(ctx, c, req); found || err != nil {
			return req, err
		}
	}
	return nil, problem.Errorf("id: %q does not match any hold id or order number; see risknet hold list", text)
}

func printHolds(w io.Writer, holds []*apiv1.Hold, onlyOpenTasks bool) {
	if len(holds) == 0 && onlyOpenTasks {
		fmt.Fprintln(w, cli.Tr("your settlement system has nothing to do"))
		return
	}
	if len(holds) == 0 {
		fmt.Fprintln(w, cli.Tr("no holds found"))
		return
	}
	var rows []table.Row
	for _, h := range holds {
		rows = append(rows, table.Row{
			h.Id,
			holdDirectionText(h),
			h.Partner,
			textform.OneLine(h.Order),
			partner.Amount(h.Amount, h.Currency),
			holdText(h),
		})
	}
	cli.PrintTable(w, cli.Columns("id", "", "partner", "order", "amount", "state"), rows)
}

func newHoldWatchCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "watch",
		Short: "Print holds as they change, for a settlement system",
		Long: `Print the existing holds, then keep running and print each hold that changes. To resume after an
interruption, set --after to the "cursor" field of the last hold that you handled.

To feed a settlement system, use --to-do with -o ndjson. The "to_do" field of each hold tells the
system what to do:

  look_up   look up the order; refuse if you cannot hold its money, otherwise wait for approval
  hold      hold the money, then run "risknet hold place"
  extend    hold the money until the time in "wanted_until", then run "risknet hold place"
  release   release the money, then run "risknet hold release"

A program can also call the API instead of this command: Holds/WatchHolds over gRPC, or
Holds/ListHolds in the JSON API. ListHolds waits up to "waitMs" milliseconds for a change.`,
		Example: "  risknet hold watch --to-do -o ndjson --after 17 | ./settlement",
		Args:    cobra.NoArgs,
	}
	flags := addHoldFilterFlags(cmd)
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		format, err := cli.FormatOf(cmd)
		if err != nil {
			return err
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			req, err := flags.buildRequestWithRetry(cmd.Context(), c)
			if err != nil {
				return err
			}
			out := cli.NewRowWriter(cmd)
			err = c.FollowHolds(cmd.Context(), req, func(h *apiv1.Hold) error {
				if format == "human" {
					printHold(cmd.OutOrStdout(), h)
					return nil
				}
				return errors.Join(out.Write(fields.Hold.Object(h)), out.Flush(true))
			})
			err = problem.Rename(err, "states", "state")
			if cmd.Context().Err() != nil {
				err = nil
			}
			if format == "human" {
				return err
			}
			return out.Finish(err)
		})
	}
	return cmd
}

func holdDirectionText(h *apiv1.Hold) string {
	if h.Received {
		return cli.Tr("{hold}received")
	}
	return cli.Tr("{hold}sent")
}

// holdStateName returns the state of a hold, with the reason for a refusal or release.
func holdStateName(h *apiv1.Hold) i18n.Text {
	english := strings.ReplaceAll(strings.TrimSpace(h.State+" "+h.Reason), "_", " ")
	chinese := fields.HoldStates.Text(h.State).Chinese()
	switch {
	case h.State == partner.Refused && h.Reason != "":
		chinese += "：" + fields.RefusalReasons.Text(h.Reason).Chinese()
	case h.State == partner.Released && h.Reason != "":
		chinese += "：" + fields.ReleaseReasons.Text(h.Reason).Chinese()
	}
	return i18n.Pair(english, chinese)
}

// holdDelayText returns the reason why a hold's last message is undelivered, in the user's language.
func holdDelayText(h *apiv1.Hold) string {
	return textform.OneLine(cli.InLocale(h.Waits, h.WaitsInChinese))
}

// holdFieldNames has the fields in which two hold requests can differ.
var holdFieldNames = map[string]i18n.Text{
	"amount":    i18n.Textf("{hold field}amount"),
	"code":      i18n.Textf("{hold field}code"),
	"reference": i18n.Textf("{hold field}reference"),
	"until":     i18n.Textf("{hold field}until"),
	"hours":     i18n.Textf("{hold field}hours"),
	"note":      i18n.Textf("{hold field}note"),
}

func awaitsAnswer(h *apiv1.Hold) bool { return h.State == partner.Asked || fields.WantsLaterEnd(h) }

// holdPredicates maps each command to filters that select the holds it can change. A user may
// specify a hold by its order number, but an order can have several open holds. Each filter in turn
// narrows down those holds. A filter that matches none of them is skipped.
var holdPredicates = map[string][]func(*apiv1.Hold) bool{
	partner.Withdraw: {func(h *apiv1.Hold) bool { return !h.Withdrawn }},
	partner.Extend:   {fields.IsHeld, func(h *apiv1.Hold) bool { return !h.Withdrawn }},
	"allow":          {awaitsAnswer, func(h *apiv1.Hold) bool { return h.AllowedBy == "" }},
	"refuse":         {awaitsAnswer},
	"place":          {func(h *apiv1.Hold) bool { return h.ToDo != "" || h.Longer == partner.Asked }}, // Longer is the state of an extension request
	"release":        {fields.IsHeld, func(h *apiv1.Hold) bool { return h.ToDo == partner.ToRelease }},
	"return":         {fields.IsHeld},
	"notice":         {fields.IsHeld},
}

// filterHolds applies the command's holdPredicates.
func filterHolds(holds []*apiv1.Hold, command string) []*apiv1.Hold {
	for _, matches := range holdPredicates[command] {
		remaining := slices.DeleteFunc(slices.Clone(holds), func(h *apiv1.Hold) bool { return !matches(h) })
		if len(remaining) > 0 {
			holds = remaining
		}
	}
	return holds
}

// findHold returns the hold that text names by its id or order number. If the order has several
// open holds, the command must apply to exactly one of them. If all its holds have ended,
// findHold returns the newest.
func findHold(ctx context.Context, c *client.Client, text, command string) (*apiv1.Hold, error) {
	if shared.IsPartnerMessageID(text) { // an order number can look like a hold id
		holds, err := listHolds(ctx, c, &apiv1.ListHoldsRequest{Id: text})
		if err != nil {
			return nil, err
		}
		if len(holds) > 0 {
			return holds[0], nil
		}
	}
	if number, err := client.OrderNumber(text); err == nil {
		text = number
	}
	// Only sent requests can be withdrawn or extended. The other commands act on received requests.
	directionName := direction(command != partner.Withdraw && command != partner.Extend)
	var holds []*apiv1.Hold
	if err := c.Holds(ctx, &apiv1.ListHoldsRequest{Order: text, Direction: directionName}, func(h *apiv1.Hold) error {
		if command == "return" && len(holds) > 0 && h.Held == 0 { // nothing was held, so nothing to return
			return nil
		}
		if len(holds) > 0 && (holds[0].EndedAtMs != 0 || command == "return" && holds[0].Held == 0) { // prefer a newer hold to an ended one
			holds = nil
		}
		if len(holds) == 0 || h.EndedAtMs == 0 {
			holds = append(holds, h)
		}
		return nil
	}); err != nil {
		return nil, err
	}
	holds = filterHolds(holds, command)
	switch {
	case len(holds) == 0 && directionName == direction(true):
		return nil, problem.Errorf("id: %q is not the id or order number of any hold that you have received; see risknet hold list", text)
	case len(holds) == 0:
		return nil, problem.Errorf("id: %q is not the id or order number of any hold that you have sent; see risknet hold list", text)
	case len(holds) > 1:
		return nil, problem.Errorf("id: there are %d open holds for order %q; run \"risknet hold list %s\" and specify one hold by its id, such as %s (partner %s)",
			len(holds), text, text, holds[0].Id, holds[0].Partner)
	}
	return holds[0], nil
}
