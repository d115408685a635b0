package decision

import (
	"errors"
	"fmt"
	"io"
	"os"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/api/listing"
	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

func NewInboxCommand() *cobra.Command {
	return cli.NewCommandGroup("inbox", "Show and handle the tasks in your institution's inbox",
		newInboxTailCommand(),
		newInboxTakeCommand(),
		newInboxDoneCommand(),
		newInboxWatchCommand(),
	)
}

type inboxJSON struct {
	ID              string   `json:"id"`
	Cursor          uint64   `json:"cursor"`
	What            string   `json:"what"` // event type, such as "hold_asked"
	State           string   `json:"state"`
	By              string   `json:"by,omitempty"`
	At              string   `json:"at"`
	Kind            string   `json:"kind,omitempty"`
	Value           string   `json:"value,omitempty"` // the identifier, if found in the --names file
	Listing         string   `json:"listing,omitempty"`
	Code            uint32   `json:"code,omitempty"`
	Advice          string   `json:"advice,omitempty"`
	Complaint       string   `json:"complaint,omitempty"`
	Due             string   `json:"due,omitempty"`
	Settlement      string   `json:"settlement,omitempty"`
	SettlementUntil string   `json:"settlement_until,omitempty"`
	HoursLeft       uint32   `json:"hours_left,omitempty"`
	RulesVersion    uint32   `json:"rules_version,omitempty"`
	OwnRules        string   `json:"own_rules,omitempty"`
	Payments        uint32   `json:"payments,omitempty"`
	TransactionID   string   `json:"transaction_id,omitempty"`
	Result          string   `json:"result,omitempty"`
	Outcome         string   `json:"outcome,omitempty"` // how a complaint or a request for a product ended
	Product         string   `json:"product,omitempty"`
	Acquirer        string   `json:"acquirer,omitempty"`
	Partner         string   `json:"partner,omitempty"`
	Hold            string   `json:"hold,omitempty"`
	Warning         string   `json:"warning,omitempty"`
	Order           string   `json:"order,omitempty"`
	Amount          int64    `json:"amount,omitempty"` // minor units
	Currency        string   `json:"currency,omitempty"`
	Count           uint32   `json:"count,omitempty"`
	ExtensionState  string   `json:"longer,omitempty"` // state of a request to extend a hold
	Reason          string   `json:"reason,omitempty"` // why a hold was refused or released, or why the entry exists
	Reporter        string   `json:"reporter,omitempty"`
	Since           string   `json:"since,omitempty"`
	CurrentShare    uint32   `json:"share,omitempty"` // stopped payments or a reporter's weight, in hundredths of a percent
	UsualShare      uint32   `json:"usual_share,omitempty"`
	ReasonTenths    uint32   `json:"tenths,omitempty"` // how many of ten stopped payments are due to Reason
	Undo            string   `json:"undo,omitempty"`   // command line that undoes the listings
	UndoneBy        string   `json:"undone_by,omitempty"`
	Action          string   `json:"action,omitempty"` // this institution's action on the listing
	Rules           []string `json:"rules,omitempty"`  // rules that were reverted or that refuse good customers

	Listings      []string `json:"listings,omitempty"`       // all listings of a payee
	Purposes      []string `json:"purposes,omitempty"`       // purposes that are permitted now
	EndedPurposes []string `json:"ended_purposes,omitempty"` // purposes that were revoked

	Merchants   []string `json:"merchants,omitempty"`   // those whose rows in the --names file have the subject
	Termination bool     `json:"termination,omitempty"` // the subject belongs to a terminated merchant

	Escrow string `json:"escrow,omitempty"`

	Control     string        `json:"control,omitempty"`      // what ends by time: own_list, here or exceptions
	ControlName string        `json:"control_name,omitempty"` // the list's source, or an exception's comment
	TokenKey    *tokenKeyJSON `json:"token_key,omitempty"`

	Group     string `json:"group,omitempty"` // id of a group of holds
	GroupSize uint32 `json:"group_size,omitempty"`

	Refusals *shared.RefusalsJSON `json:"refusals,omitempty"` // outcomes of the payments that the rule refused
	Link     *shared.LinkJSON     `json:"link,omitempty"`     // possible match between a merchant and a case

	Steps []stepJSON       `json:"steps,omitempty"` // steps that cannot both count
	Loss  *shared.LossJSON `json:"loss,omitempty"`  // own data that a node lacks

	texts []explain.Text
}

// stepJSON is a step that conflicts with a step at another node of the institution.
type stepJSON struct {
	What string `json:"what"`
	By   string `json:"by,omitempty"`
	Node string `json:"node,omitempty"`
	At   string `json:"at"`
}

func newStepsJSON(steps []*apiv1.ConflictingStep) (list []stepJSON) {
	for _, step := range steps {
		list = append(list, stepJSON{What: step.What, By: step.By, Node: step.Node, At: apiv1.FormatMillis(step.AtMs)})
	}
	return list
}

func newInboxJSON(e *apiv1.InboxEntry, names client.IdentifiersByToken) inboxJSON {
	return inboxJSON{
		ID:              e.Id,
		Cursor:          e.Cursor,
		What:            e.What,
		State:           e.State,
		By:              e.By,
		At:              apiv1.FormatMillis(e.AtMs),
		Kind:            e.Kind,
		Value:           names.Lookup(e),
		Listing:         e.Listing,
		Code:            e.Code,
		Advice:          e.Advice,
		Complaint:       e.Complaint,
		Due:             apiv1.FormatMillis(e.DueMs),
		HoursLeft:       e.HoursLeft,
		RulesVersion:    e.RulesVersion,
		OwnRules:        e.OwnRules,
		Payments:        e.Payments,
		TransactionID:   e.TransactionId,
		Result:          e.Result,
		Outcome:         e.Outcome,
		Product:         e.Product,
		Acquirer:        e.Acquirer,
		Partner:         e.Partner,
		Hold:            e.Hold,
		Group:           e.Group,
		GroupSize:       e.GroupSize,
		Warning:         e.Warning,
		Order:           e.Order,
		Amount:          e.Amount,
		Currency:        e.Currency,
		Count:           e.Count,
		ExtensionState:  e.Longer,
		Reason:          e.Reason,
		Reporter:        e.Reporter,
		Since:           apiv1.FormatMillis(e.SinceMs),
		CurrentShare:    e.Share,
		UsualShare:      e.UsualShare,
		ReasonTenths:    e.Tenths,
		Undo:            explain.UndoCommandOf(e),
		UndoneBy:        e.UndoneBy,
		Action:          e.Action,
		Rules:           e.Rules,
		Listings:        e.Listings,
		Purposes:        e.Purposes,
		Termination:     listing.IsAboutTermination(e),
		EndedPurposes:   e.EndedPurposes,
		Settlement:      e.Settlement,
		SettlementUntil: apiv1.FormatMillis(e.SettlementUntilMs),
		Steps:           newStepsJSON(e.Steps),
		Loss:            shared.NewLossJSON(e.Loss),
		Escrow:          e.Escrow,
		Control:         e.Ending.GetControl(),
		ControlName:     e.Ending.GetName(),
		TokenKey:        newTokenKeyJSON(e.TokenKey),
		Refusals:        shared.NewRefusalsJSON(e.Refusals),
		Link:            shared.NewLinkJSON(e.MerchantLink, names),
		texts:           explain.Entry(e),
	}
}

// print writes an entry on one line: the event, its subject and the next step.
func (j inboxJSON) print(w io.Writer) {
	var parts []string
	for _, part := range []string{cli.GlossedKind(j.Kind), j.Value} {
		if part != "" {
			parts = append(parts, textform.OneLine(part))
		}
	}
	if len(j.Merchants) > 0 {
		parts = append(parts, cli.Tr("your merchant %s", textform.OneLine(strings.Join(j.Merchants, " "))))
	}
	if j.Listing != "" {
		parts = append(parts, cli.Tr("{inbox}listing %s", j.Listing))
	}
	if j.Advice != "" && j.What != "allowed_reported" { // an exception hides that advice
		parts = append(parts, cli.Tr("checks advise %s", cli.GlossedAction(j.Advice)))
	}
	if j.Product != "" {
		parts = append(parts, cli.Tr("{inbox}%s for acquirer %s", textform.OneLine(j.Product), textform.OneLine(j.Acquirer)))
	}
	if j.Partner != "" && j.What != "partner_suspended" && j.What != "partner_exited" { // j.texts already mentions the partner
		parts = append(parts, j.partnerText())
	}
	if j.Outcome != "" && j.Partner == "" && !strings.HasPrefix(j.What, "holds_") {
		parts = append(parts, cli.Tr("{inbox}outcome %s", cli.GlossedOutcomes.InWords(j.Outcome)))
	}
	if j.Payments > 0 {
		parts = append(parts, cli.Tr("%s", i18n.Count(int(j.Payments), "payment")))
	}
	if j.What == "payments_passed" && j.Value == "" && len(j.Listings) > 0 && j.TransactionID != "" { // an example helps to identify the payee
		parts = append(parts, cli.Tr("{inbox}such as %s", textform.OneLine(j.TransactionID)))
	}
	if j.RulesVersion > 0 {
		parts = append(parts, cli.Tr("{inbox}rule set %d", j.RulesVersion))
	}
	if j.Due != "" && (j.What == "complaint_waits" || j.What == "hold_asked") {
		parts = append(parts, cli.Tr("{inbox}response due by %s", j.Due))
	}
	if j.Due != "" && j.What == "complaint_late" {
		parts = append(parts, cli.Tr("the listing will expire at %s", j.Due))
	}
	if j.Due != "" && j.What == "hold_ending" {
		parts = append(parts, cli.Tr("{hold}expires at %s", j.Due))
	}
	for _, text := range j.texts {
		parts = append(parts, cli.Tr("%s", text))
	}
	if command := j.nextHoldCommand(); command != "" {
		parts = append(parts, command)
	}
	if j.Link != nil {
		parts = []string{j.Link.Text()}
	}
	if j.Undo != "" {
		parts = append(parts, cli.Tr("{inbox}to undo: %s", j.Undo))
	}
	state := strings.TrimSpace(cli.GlossedEntryStates.InLocale(j.State) + " " + textform.OneLine(j.By) + " " +
		cli.GlossedFeedback.InLocale(j.Result))
	fmt.Fprintf(w, "%s  %-18s %s  [%s]  %s\n", j.At, shared.InboxHeading(j.What),
		strings.Join(parts, cli.Tr("{inbox}, ")), state, j.ID)
}

// partnerText describes the partner, the order and the amount of a hold or warning.
func (j inboxJSON) partnerText() string {
	switch {
	case j.What == "partner_resumed":
		return cli.Tr("%s is no longer suspended", textform.OneLine(j.Partner))
	case j.What == "holds_not_theirs":
		return cli.Tr("%s has requested holds on %s unknown here or not paid by its own customers", j.Partner, i18n.Count(int(j.Count), "order"))
	case j.Warning != "" && j.Count > 1:
		return cli.Tr("%s, order %s and %d more", j.Partner, textform.OneLine(j.Order), j.Count-1)
	case j.Warning != "":
		return cli.Tr("%s, order %s", j.Partner, textform.OneLine(j.Order))
	}
	text := cli.Tr("%s, order %s, %s", j.Partner, textform.OneLine(j.Order), partner.Amount(j.Amount, j.Currency))
	if j.Group != "" {
		text = cli.Tr("{pair}%s, %s", j.Partner, partner.Amount(j.Amount, j.Currency))
	}
	if j.Outcome != "" && (j.State != "done" || j.Outcome != partner.Asked) { // "asked" is out of date once the entry is done
		outcome := strings.TrimSpace(cli.GlossedOutcomes.InWords(j.Outcome) + " " + cli.GlossedOutcomes.InWords(j.Reason))
		text = cli.Tr("{pair}%s, %s", text, outcome)
	}
	if j.ExtensionState != "" {
		text = cli.Tr("%s, extension: %s", text, cli.GlossedOutcomes.Text(j.ExtensionState))
	}
	return text
}

func newInboxTailCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "tail",
		Aliases: []string{"list"},
		Short:   "Print the entries of your institution's inbox",
		Long: `Print the open entries in your institution's inbox. You get an entry, for example, when:

  - one of your merchants is listed, or its listing is suspended or ends
    (register your merchants with "risknet inbox watch" first)
  - another institution lifts or suspends one of your listings
  - a complaint, a request for a hold or a warning needs your answer
  - the rules change
  - the payee of an earlier payment is listed

Each merchant has one entry. When something else happens to the merchant, that entry is marked as
new again.

To resume after an interruption, use --after with the "cursor" field of the last entry that you
handled. All nodes of your institution have the same entries. From protocol 11, a cursor from
another node may repeat entries, but never skips any.`,
		Example: "  risknet inbox tail\n  risknet inbox tail --names merchants.txt --kind merchant\n  risknet inbox tail --after 4503599645613107 --follow -o ndjson | ./handle",
		Args:    cobra.NoArgs,
	}
	after := cmd.Flags().Uint64("after", 0,
		"show only changes after this `cursor`; pass the \"cursor\" field of the last entry in the JSON output")
	follow := cmd.Flags().Bool("follow", false, "keep running and print new entries; retry if the node is unreachable")
	all := cmd.Flags().Bool("all", false, "also show entries that are done")
	names := cmd.Flags().String("names", "", "`file` with your customers' identifiers, to show which customer an entry is about; the file is not sent to the node")
	fileFlags := shared.AddCustomerFileFlags(cmd, "kind of the identifiers in --names")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return cli.WithNode(cmd, func(c *client.Client) error {
			var identifiersByToken client.IdentifiersByToken
			var owners map[string][]string
			if *names != "" {
				customers, err := fileFlags.Read(cmd, c, *names)
				if err != nil {
					return err
				}
				customers.NoteSkippedLines(cmd, *names)
				identifiersByToken, owners = customers.Identifiers, fileFlags.ReadOwners(cmd, c, *names)
			}
			states := []string{"new", "taken"}
			if *all {
				states = nil
			}
			return tailInbox(cmd, c, *after, *follow, states, func(e *apiv1.InboxEntry) inboxJSON {
				entry := newInboxJSON(e, identifiersByToken)
				entry.Merchants = slices.Compact(slices.Clone(owners[string(e.Token.GetToken())]))
				return entry
			})
		})
	}
	return cmd
}

func tailInbox(
	cmd *cobra.Command, c *client.Client, after uint64, follow bool, states []string, describe func(*apiv1.InboxEntry) inboxJSON,
) error {
	format, err := cli.FormatOf(cmd)
	if err != nil {
		return err
	}
	out := cli.NewRowWriter(cmd)
	printedCount := 0
	handle := func(e *apiv1.InboxEntry) error {
		printedCount++
		if format == "human" {
			describe(e).print(cmd.OutOrStdout())
			return nil
		}
		return errors.Join(out.Write(describe(e)), out.Flush(follow))
	}
	if follow {
		err = c.FollowInbox(cmd.Context(), after, states, handle)
		if cmd.Context().Err() != nil {
			err = nil
		}
	} else {
		err = c.Inbox(cmd.Context(), after, states, handle)
	}
	if format != "human" {
		return out.Finish(err)
	}
	if err == nil && printedCount == 0 {
		fmt.Fprintln(cmd.OutOrStdout(), cli.Tr("nothing needs your attention"))
	}
	return err
}

// addEntryFileFlag adds --file, which reads entry ids from a file.
func addEntryFileFlag(cmd *cobra.Command) *string {
	return cmd.Flags().String("file", "",
		"read entry ids from this `file`, such as the output of \"risknet inbox tail -o ndjson\"; use - for standard input")
}

func newInboxTakeCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:     "take ID...",
		Short:   "Assign inbox entries to a person, so that colleagues know who is handling them",
		Example: "  risknet inbox take complaint-5a386e6b68a2007898b5d3ce4845ae65 --by Li\n  risknet inbox tail -o ndjson | grep payments_passed | risknet inbox take - --by Li",
	}
	file := addEntryFileFlag(cmd)
	person := cmd.Flags().String("by", os.Getenv("USER"), "name of the person who will handle the entries")
	unassign := cmd.Flags().Bool("back", false, "remove the assignment, so that a colleague can take the entries")
	anyway := cmd.Flags().Bool("anyway", false, "change an entry even if a colleague has taken it or marked it as done")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		state := "taken"
		if *unassign {
			state = "new"
		}
		return handleEntries(cmd, args, *file, &apiv1.HandleEntryRequest{State: state, By: *person, Anyway: *anyway}, 0)
	}
	return cmd
}

func newInboxDoneCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "done ID...",
		Short: "Mark inbox entries as done, and record what action you took",
		Long: `Mark inbox entries as done. "risknet inbox tail" shows the id of each entry.

If an entry is about another institution's listing, you can report what you did (--action) and what
you found (--result), as with "risknet feedback". Other institutions see how many institutions
reported each action and result, but not their names.`,
		Example: "  risknet inbox done subject-merchant-0a5c6f0e4b1d4f0a9b8c7d6e5f4a3b2c --action hold_funds --result confirmed\n  risknet inbox done payments-41.7 --result 3\n  risknet inbox done rules payments-41.8",
	}
	file := addEntryFileFlag(cmd)
	action := cmd.Flags().String("action", "",
		"the action that you took: allow, observe, step_up, limit, delay_settlement, hold_funds or deny")
	result := cmd.Flags().String("result", "", "what you found: \"confirmed\" (the listing is right), \"wrong\", or the `number` of a handling result from \"risknet codes\"")
	person := cmd.Flags().String("by", "",
		"name of the person who handled the entries (default: the person they are assigned to)")
	anyway := cmd.Flags().Bool("anyway", false,
		"change an entry even if a colleague has taken it, or marked it as done with a different result")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		actionTaken := risk.Advice(0)
		if *action != "" {
			var err error
			if actionTaken, err = risk.ParseAdvice(*action); err != nil {
				return problem.Usage.Wrap(problem.Rename(err, "advice", "action"))
			}
		}
		return handleEntries(cmd, args, *file, &apiv1.HandleEntryRequest{
			State:  "done",
			By:     *person,
			Result: *result,
			Anyway: *anyway,
		}, actionTaken)
	}
	return cmd
}

// handleEntries applies the same request to each entry. It continues after a failure.
func handleEntries(cmd *cobra.Command, args []string, file string, req *apiv1.HandleEntryRequest, actionTaken risk.Advice) error {
	ids, err := cli.ReadIDs(cmd, args, file, "id")
	if err != nil {
		return err
	}
	return cli.WithNode(cmd, func(c *client.Client) error {
		entries := []inboxJSON{}
		errs := []error{}
		var warnings usecase.Warnings
		defer func() { shared.NoteWarnings(cmd, warnings) }()
		showProgress, stop := cli.StartProgress(cmd, cli.Tr("{progress}entries"), len(ids))
		defer stop()
		for i, idArg := range ids {
			id := idArg.Text
			req.Id = id
			showProgress(i)
			e, err := client.CloseEntry(cmd.Context(), c, req, actionTaken)
			switch {
			case err == nil:
				entries = append(entries, newInboxJSON(e, nil))
				if client.IsSharedEntry(e) {
					warnings = usecase.ConfirmationWarnings(req.Result)
				}
			case len(ids) == 1:
				return err
			default:
				errs = append(errs, fmt.Errorf("%s: %w", id, err))
			}
		}
		if len(ids) == 1 {
			return cli.Emit(cmd, entries[0], entries[0].print)
		}
		return errors.Join(cli.Emit(cmd, entries, func(w io.Writer) {
			for _, j := range entries {
				j.print(w)
			}
		}), errors.Join(errs...))
	})
}

// nextHoldCommand suggests the command to run for an inbox entry about several holds. It returns ""
// for other entries.
func (j inboxJSON) nextHoldCommand() string {
	switch {
	case j.State == "done":
	case j.Group != "" && j.What == "hold_asked":
		return cli.Tr("respond with risknet hold allow|refuse --group %s", j.Group)
	case j.Group != "":
		return cli.Tr("see risknet hold list --group %s", j.Group)
	case j.Complaint != "" && strings.HasPrefix(j.What, "holds_"):
		return cli.Tr("see risknet hold list --complaint %s", j.Complaint)
	}
	return ""
}
