package hold

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/fields"
	"github.com/risknet/risknet/jobs/usecase"
)

// amountFlags holds an amount given either in minor units or as a decimal number.
type amountFlags struct {
	minor   int64
	decimal string
}

func addAmountFlags(cmd *cobra.Command, name, usage string) *amountFlags {
	m := &amountFlags{}
	cmd.Flags().Int64Var(&m.minor, name, 0, usage+", in minor units, such as 50000 for 500 yuan")
	cmd.Flags().StringVar(&m.decimal, name+"-decimal", "", usage+", as a decimal number, such as 500.00 for 500 yuan")
	return m
}

func (m *amountFlags) minorUnits(currency, name string) (int64, error) {
	if (m.decimal == "") == (m.minor == 0) {
		return 0, cli.Usagef("%[1]s: specify either --%[1]s-decimal, such as 500.00, or --%[1]s in minor units, such as 50000", name)
	}
	if m.decimal == "" {
		return m.minor, nil
	}
	minor, err := fields.Amount(name, m.decimal, currency)
	if err != nil {
		return 0, problem.Usage.Wrap(err)
	}
	return minor, nil
}

// addCodeFlags adds the flags that specify a request's risk type.
func addCodeFlags(cmd *cobra.Command) *cli.RiskTypeFlag {
	code := &cli.RiskTypeFlag{}
	cmd.Flags().Var(code, "code", "the risk that you suspect, as a `number` or name from \"risknet codes\" (required)")
	cmd.Flags().String("code-table", "", cli.CodeTableHelp)
	return code
}

// HoldDefaults contains the flags of `risknet hold ask`, which asks another institution to delay a
// payout. The flags supply the values that an input file lacks.
type HoldDefaults struct {
	texts     fields.Texts
	amount    amountFlags
	riskTypes *cli.RiskTypeReader
	// invalidMerchantCount counts the lines whose merchant cell is not a valid identifier.
	invalidMerchantCount int
}

// buildRequest builds a hold request from the field values for one order. It fails if a value is
// invalid or two values conflict.
func (defaults *HoldDefaults) buildRequest(texts fields.Texts) (req *apiv1.AskHoldRequest, err error) {
	if err := cmp.Or(defaults.riskTypes.ReplaceName(texts), validateReference(texts)); err != nil {
		return nil, err
	}
	form := fields.HoldRequestForm
	usesAmountFlags := texts["amount"] == ""
	if usesAmountFlags {
		form = form.Without("amount")
	}
	req = &apiv1.AskHoldRequest{}
	if err := form.Read(req, texts); err != nil {
		return nil, err
	}
	if err := usecase.SetHoldHours(req); err != nil {
		return nil, err
	}
	if usesAmountFlags {
		req.Amount, err = defaults.amount.minorUnits(req.Currency, "amount")
	}
	return req, err
}

// validateReference requires that a police or court reference and its end date be given together.
// It also resolves a relative end date in texts.
func validateReference(texts fields.Texts) error {
	if (texts["reference"] == "") != (texts["until"] == "") {
		return cli.Usagef("reference: --reference and --until must be used together; specify the document's number and its end date")
	}
	texts["until"] = cli.ResolveFutureTime(texts["until"], wallclock.Now())
	return nil
}

func newHoldAskCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "ask ORDER --partner INSTITUTION|--file FILE|--merchant MERCHANT --since TIME",
		Short: "Ask another institution to hold the money for an order",
		Long: `Ask another institution (the partner) to hold the money for an order instead of paying it out to the
merchant. One of your customers must have paid the order. The partner has two hours to respond;
after that, the request lapses. If the order already has an open hold that you asked for, the
command shows that hold.

A hold lasts at most 72 hours, which gives the payer time to go to the police. A longer hold needs a
document from the police or a court. Pass the document's number with --reference and its end date
with --until, either now or later with "risknet hold extend".

Specify the merchant with --merchant. By default, your node uses the merchant from its stored
check of the payment. If the merchant wins a complaint against your listing, your node withdraws your
holds that have the same risk type. Holds backed by a police or court document are not withdrawn.

` + holdFileHelp + "\n\n" + storedOrdersHelp,
		Example: "  risknet hold ask 4200002817202612 --partner member-2 --amount-decimal 500.00 --currency CNY --code 12 --note 'the payer was deceived'\n" +
			"  risknet hold ask --file orders.csv --partner member-2 --currency CNY --code 12\n" +
			"  risknet hold ask --merchant 0102/4711 --since 30d --partner member-2 --code 9",
		Args: cobra.MaximumNArgs(1),
	}
	file := &holdFile{}
	storedOrders := addStoredOrdersFlags(cmd)
	amount := addAmountFlags(cmd, "amount", "amount to hold")
	code := addCodeFlags(cmd)
	addFormFlags(cmd, fields.HoldRequestForm)
	cmd.Flags().StringVar(&file.path, "file", "",
		"read the orders from this CSV, XLSX or NDJSON `file`; use - for standard input")
	file.table = cli.AddTableFlags(cmd, cli.TableFormatsHelp)
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		defaults := &HoldDefaults{texts: readFormFlags(cmd, fields.HoldRequestForm), amount: *amount}
		if defaults.riskTypes, err = cli.NewRiskTypeReader(cmd); err != nil {
			return err
		}
		defaults.texts["code"] = code.Text
		if err := storedOrders.refuseUnusedFlags(len(args) == 1 || file.path != ""); err != nil {
			return err
		}
		if storedOrders.since != "" {
			return storedOrders.requestHolds(cmd, defaults)
		}
		if (len(args) == 1) == (file.path != "") {
			return cli.Usagef("order: specify either one order number or --file")
		}
		if err := file.table.RefuseUnusedZone(file.path); err != nil {
			return err
		}
		if file.path != "" {
			return file.requestHolds(cmd, defaults)
		}
		cli.RequireFlags(cmd, "partner", "currency", "code")
		if err := cli.MissingFlagsError(cmd); err != nil {
			return err
		}
		if defaults.texts["order"], err = client.OrderNumber(args[0]); err != nil {
			return err
		}
		req, err := defaults.buildRequest(defaults.texts)
		if err != nil {
			return problem.Usage.Wrap(err)
		}
		return callAndPrintHold(cmd, func(c *client.Client) (*apiv1.Hold, error) { return requestOneHold(cmd, c, req) })
	}
	return cmd
}

// requestOneHold sends one request, and waits until the partner has received it.
func requestOneHold(cmd *cobra.Command, c *client.Client, req *apiv1.AskHoldRequest) (*apiv1.Hold, error) {
	names, err := newPartnerNames(cmd.Context(), c)
	if err != nil {
		return nil, err
	}
	name, err := names.find(req.Partner)
	if err != nil {
		return nil, err
	}
	req.Partner = cmp.Or(name, req.Partner) // the node explains an unknown name
	plan, err := usecase.HoldRequest{Order: req}.Plan(cmd.Context(), c)
	if err != nil {
		return nil, err
	}
	shared.NoteWarnings(cmd, plan.Warnings)
	hold, warnings, err := plan.Apply(cmd.Context())
	if err != nil {
		return nil, problem.Rename(err, "words", "note")
	}
	shared.NoteWarnings(cmd, warnings)
	if err := awaitDelivery(cmd.Context(), c, []*apiv1.Hold{hold}); err != nil {
		cli.Note(cmd, "cannot tell whether %s has received the request: %v; see risknet hold list %s",
			hold.Partner, usecase.CauseText(err), hold.Id)
	}
	return hold, nil
}

// callAndPrintHold sends a request about one hold, and prints the hold that the node returns.
func callAndPrintHold(cmd *cobra.Command, call func(*client.Client) (*apiv1.Hold, error)) error {
	return callAndPrintHolds(cmd, []string{""}, func(c *client.Client, _ string) (*apiv1.Hold, error) { return call(c) })
}

// callAndPrintHolds invokes call for each argument, which is a hold id or an order number, and prints the
// resulting holds. It continues after a failure.
func callAndPrintHolds(cmd *cobra.Command, args []string, call func(c *client.Client, arg string) (*apiv1.Hold, error)) error {
	return cli.WithNode(cmd, func(c *client.Client) error {
		holds := []*apiv1.Hold{}
		errs := []error{}
		for _, arg := range args {
			h, err := call(c, arg)
			switch {
			case err == nil:
				holds = append(holds, h)
			case len(args) == 1:
				return err
			default:
				errs = append(errs, fmt.Errorf("%s: %w", arg, err))
			}
		}
		if len(args) == 1 {
			return cli.Emit(cmd, fields.Hold.Object(holds[0]), func(w io.Writer) { printHold(w, holds[0]) })
		}
		return errors.Join(cli.Emit(cmd, fields.Hold.Objects(holds), func(w io.Writer) {
			for _, h := range holds {
				printHold(w, h)
			}
		}), errors.Join(errs...))
	})
}

func newHoldWithdrawCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "withdraw ID|ORDER...",
		Short:   "Withdraw your request for a hold",
		Example: "  risknet hold withdraw 8c1f0a3b5d7e9f1a2b3c4d5e6f708192",
		Args:    cobra.MinimumNArgs(1),
		Long: `Withdraw your request for a hold that you no longer need. If the other institution is already
holding the money, it is told to release the money.

If you pass several holds and one fails, the others are still withdrawn. --group does not withdraw a
hold for which you have requested an extension.`,
		RunE: func(cmd *cobra.Command, args []string) error {
			return callAndPrintHolds(cmd, args, func(c *client.Client, idOrOrder string) (*apiv1.Hold, error) {
				hold, err := findHold(cmd.Context(), c, idOrOrder, partner.Withdraw)
				if err != nil {
					return nil, err
				}
				return actOnHold(cmd, c, usecase.HoldAct{Hold: hold, Act: partner.Withdraw})
			})
		},
	}
}

func newHoldExtendCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "extend ID|ORDER --reference NUMBER --until DATE",
		Short: "Ask to extend a hold, based on a police or court document",
		Long: `Ask the institution that holds the money to extend the hold beyond 72 hours. You need a document
from the police or a court; specify its number and its end date. The end of the hold changes only if
the institution agrees.`,
		Example: "  risknet hold extend 8c1f0a3b5d7e9f1a2b3c4d5e6f708192 --reference '京公(刑)冻字〔2026〕118号' --until 2027-03-31",
		Args:    cobra.ExactArgs(1),
	}
	addFormFlags(cmd, fields.HoldRequestForm, "reference", "until")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		texts := readFormFlags(cmd, fields.HoldRequestForm)
		if err := validateReference(texts); err != nil {
			return err
		}
		if texts["reference"] == "" {
			return cli.Usagef("reference: a police or court document is required; specify its number with --reference and its end date with --until")
		}
		until, err := client.ParseUntil(texts["until"])
		if err != nil {
			return cli.Usagef("until: %v", err)
		}
		return callAndPrintHold(cmd, func(c *client.Client) (*apiv1.Hold, error) {
			hold, err := findHold(cmd.Context(), c, args[0], partner.Extend)
			if err != nil {
				return nil, err
			}
			return actOnHold(cmd, c, usecase.HoldAct{Hold: hold, Act: partner.Extend, Reference: texts["reference"], UntilMs: until})
		})
	}
	return cmd
}

const (
	// The node is polled for delivery with exponential backoff between these two delays.
	initialPollDelay = 50 * time.Millisecond
	maxPollDelay     = time.Second
	// Polling stops if no request is delivered for stallTimeout. The shorter stallTimeoutWithReason
	// applies if the node gives a reason for every undelivered request.
	stallTimeoutWithReason = 2 * time.Second
	stallTimeout           = 15 * time.Second
)

// awaitDelivery waits until the partner institutions have received all hold requests, or until
// delivery stalls. The node keeps retrying any that remain.
func awaitDelivery(ctx context.Context, c *client.Client, holds []*apiv1.Hold) error {
	lastDelivery := time.Now()
	delay := initialPollDelay
	for undelivered := undeliveredHolds(holds); len(undelivered) > 0; delay = min(2*delay, maxPollDelay) {
		stalledFor := time.Since(lastDelivery)
		maxWait := stallTimeoutWithReason
		for _, h := range undelivered {
			if h.Waits == "" { // the node gives no reason for the delay
				maxWait = stallTimeout
			}
		}
		if stalledFor > maxWait {
			return nil
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(delay):
		}
		if err := refreshHolds(ctx, c, undelivered); err != nil {
			return err
		}
		if stillUndelivered := undeliveredHolds(holds); len(stillUndelivered) < len(undelivered) {
			undelivered = stillUndelivered
			lastDelivery = time.Now()
		}
	}
	return nil
}

// undeliveredHolds returns the unanswered requests that the partners have not received yet.
func undeliveredHolds(holds []*apiv1.Hold) (undelivered []*apiv1.Hold) {
	for _, h := range holds {
		if h.State == partner.Asked && !h.Delivered {
			undelivered = append(undelivered, h)
		}
	}
	return undelivered
}

// refreshHolds updates holds in place with their current state. Every change moves a hold to a
// higher cursor, so it suffices to read from the lowest known cursor.
func refreshHolds(ctx context.Context, c *client.Client, holds []*apiv1.Hold) error {
	byID := map[string]*apiv1.Hold{}
	minCursor := holds[0].Cursor
	for _, h := range holds {
		byID[h.Id] = h
		minCursor = min(minCursor, h.Cursor)
	}
	req := &apiv1.ListHoldsRequest{Direction: "sent", After: max(minCursor, 1) - 1}
	if len(holds) == 1 {
		req = &apiv1.ListHoldsRequest{Id: holds[0].Id}
	}
	return c.Holds(ctx, req, func(h *apiv1.Hold) error {
		if old := byID[h.Id]; old != nil {
			old.Cursor = h.Cursor
			old.State = h.State
			old.Delivered = h.Delivered
			old.Waits, old.WaitsInChinese = h.Waits, h.WaitsInChinese
		}
		return nil
	})
}

// undeliveredHoldsText says how many requests are undelivered, and why.
func undeliveredHoldsText(undelivered []*apiv1.Hold) i18n.Text {
	reason := holdDelayText(undelivered[len(undelivered)-1])
	if reason == "" {
		reason = cli.Tr("%s has not received the request", undelivered[0].Partner)
	}
	return i18n.Textf("%s not delivered yet; your node will keep retrying: %s", cli.FormatCount(len(undelivered)), textform.OneLine(reason))
}

// addFormFlags adds a flag for each form field whose FlagUsage is set. If names is not empty, it
// adds only the flags with those names.
func addFormFlags[M any](cmd *cobra.Command, form fields.Form[M], names ...string) {
	for _, f := range form {
		switch {
		case f.FlagUsage == "" || len(names) > 0 && !slices.Contains(names, f.Name):
		case f.Type == "number":
			cmd.Flags().Uint32(f.Name, 0, f.FlagUsage)
		default:
			cmd.Flags().String(f.Name, "", f.FlagUsage)
		}
	}
}

// readFormFlags returns the values of a form's flags, keyed by field name. It omits flags left at
// their default, such as --hours 0.
func readFormFlags[M any](cmd *cobra.Command, form fields.Form[M]) fields.Texts {
	texts := fields.Texts{}
	for _, f := range form {
		if flag := cmd.Flags().Lookup(f.Name); f.FlagUsage != "" && flag != nil && flag.Value.String() != flag.DefValue {
			texts[f.Name] = flag.Value.String()
		}
	}
	return texts
}

// fillableColumns returns the comma-separated names of the fields that a user can supply as table
// columns.
func fillableColumns[M any](form fields.Form[M]) string {
	var names []string
	for _, f := range form {
		if f.EnglishLabel != "" { // fields without a label are not offered to users
			names = append(names, f.Name)
		}
	}
	return strings.Join(names, ", ")
}

// withFlagForField makes a command's errors about a field of the API name the flag that sets the field.
func withFlagForField(cmd *cobra.Command, field, flag string) *cobra.Command {
	run := cmd.RunE
	cmd.RunE = func(cmd *cobra.Command, args []string) error { return problem.Rename(run(cmd, args), field, flag) }
	return cmd
}
