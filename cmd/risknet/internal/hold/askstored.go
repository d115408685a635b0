package hold

import (
	"cmp"
	"io"
	"maps"
	"slices"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/api/partner"
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/fields"
	"github.com/risknet/risknet/risk"
)

const storedOrdersHelp = `With --merchant and --since, the command finds the orders itself, in the checks that your nodes have
stored for payments to this merchant. It asks for the amount paid on each order, minus the refunds
with the order's transaction id. It skips payments that were declined, charged back or confirmed as
legitimate. A payment that binding advice denied is included only if you have recorded it as
approved. Several payments on one order are added up only if each is recorded as approved. The
command then shows the orders and asks for confirmation.

Your node does not know which orders were delivered. To leave some orders out, run the command with
"--dry-run -o ndjson" and save the output. Delete the lines of those orders, then pass the file to
--file.

Requests for several orders of one merchant form a group. The partner gets one inbox entry for the
group, and can respond to all of its requests at once.`

// storedOrdersFlags holds the flags that make `hold ask` look up a merchant's purchase orders in
// the stored answers to this institution's payment checks.
type storedOrdersFlags struct {
	since       string
	yes, dryRun bool
}

func addStoredOrdersFlags(cmd *cobra.Command) *storedOrdersFlags {
	o := &storedOrdersFlags{}
	cmd.Flags().StringVar(&o.since, "since", "", "request holds on all orders of --merchant since this `time`, such as 30d (30 days ago), 2026-12-31 or \"2026-12-31 10:00\"")
	cmd.Flags().BoolVar(&o.yes, "yes", false, "with --since, do not ask for confirmation")
	cmd.Flags().BoolVar(&o.dryRun, "dry-run", false, "with --since, show the orders without requesting holds")
	return o
}

// readAnswers returns the stored answers about a merchant's payments and refunds, grouped by
// transaction id.
func (o *storedOrdersFlags) readAnswers(
	cmd *cobra.Command, c *client.Client, merchant string,
) (map[string][]*apiv1.Decision, error) {
	from, _, err := cli.ParsePastPeriod(o.since, "", wallclock.Now())
	if err != nil {
		return nil, err
	}
	subject, err := c.DecisionSubject(cmd.Context(), risk.KindMerchant.String(), merchant)
	if err != nil {
		return nil, err
	}
	answers := map[string][]*apiv1.Decision{}
	mergedPage := &apiv1.ListDecisionsResponse{}
	request := &apiv1.ListDecisionsRequest{Subject: subject, FromMs: from, WithRefunds: true}
	_, err = c.Decisions(cmd.Context(), request, func(page *apiv1.ListDecisionsResponse) error {
		for _, d := range page.Decisions {
			if d.Payment != nil && partner.SameMerchant(partner.PaidMerchant(d), subject.Tokens) {
				id := stored.TransactionID(d)
				answers[id] = append(answers[id], d)
			}
		}
		page.Unreachable = slices.Compact(slices.Sorted(slices.Values(slices.Concat(page.Unreachable, mergedPage.Unreachable))))
		page.LeftOut, mergedPage = max(page.LeftOut, mergedPage.LeftOut), page
		return nil
	})
	if err != nil {
		return nil, err
	}
	// The nodes have three retention cutoffs: for all answers, for "allow" answers and for stricter
	// answers. If the search starts before any of them, answers may be missing.
	shared.NoteMissingDecisions(cmd, mergedPage,
		from < max(mergedPage.KeptFromMs, mergedPage.AllowedFromMs, mergedPage.AdvisedFromMs))
	return answers, nil
}

// findOrders returns the merchant's orders, oldest first. It prints how many payments it skips,
// and why.
func (o *storedOrdersFlags) findOrders(
	cmd *cobra.Command, c *client.Client, template *apiv1.AskHoldRequest,
) (orders []paidOrderJSON, err error) {
	answers, err := o.readAnswers(cmd, c, template.Merchant)
	if err != nil {
		return nil, err
	}
	leftOut := map[holdSkipReason]int{}
	unmatchedRefunds := 0
	for id, decisions := range answers {
		payments := stored.GroupAll(decisions)
		unmatchedRefunds += countUnmatchedRefunds(decisions, payments)
		if len(payments) == 0 {
			continue
		}
		if id == "" {
			leftOut["%s skipped: no transaction id"] += len(payments)
			continue
		}
		order := paidOrderOf(payments, leftOut)
		switch number, err := client.OrderNumber(id); {
		case order.minor == 0:
		case template.Currency != "" && order.Currency != template.Currency:
			leftOut["%s skipped: different currency"]++
		case err != nil || fields.ValidHoldRequest(order.request(template, number)) != nil:
			leftOut["%s skipped: the transaction id is not a valid order number"]++
		default:
			order.Order = number
			orders = append(orders, order)
		}
	}
	for _, reason := range slices.Sorted(maps.Keys(leftOut)) {
		cli.Note(cmd, string(reason), i18n.Count(leftOut[reason], "payment"))
	}
	if unmatchedRefunds > 0 {
		cli.Note(cmd, "refunds that were not deducted, because they failed, match no payment or repeat another refund: %s", cli.FormatCount(unmatchedRefunds))
	}
	slices.SortFunc(orders, func(a, b paidOrderJSON) int {
		return cmp.Or(cmp.Compare(a.paidAt, b.paidAt), cmp.Compare(a.Order, b.Order))
	})
	if len(orders) == 0 {
		return nil, problem.Errorf("merchant: your stored decisions contain no eligible order from this merchant since %s; check --merchant and --since, or pass the orders with --file", o.since)
	}
	return orders, nil
}

func (order paidOrderJSON) request(template *apiv1.AskHoldRequest, number string) *apiv1.AskHoldRequest {
	return &apiv1.AskHoldRequest{
		Order:    number,
		Amount:   order.minor,
		Currency: order.Currency,
		Partner:  template.Partner,
		Merchant: template.Merchant,
		Code:     template.Code,
		Words:    template.Words,
		Hours:    template.Hours,
	}
}

// readTemplate reads from the flags the values that all requests share.
func (o *storedOrdersFlags) readTemplate(cmd *cobra.Command, defaults *HoldDefaults) (*apiv1.AskHoldRequest, error) {
	cli.RequireFlags(cmd, "merchant", "partner", "code")
	if err := cli.MissingFlagsError(cmd); err != nil {
		return nil, err
	}
	if defaults.amount != (amountFlags{}) || defaults.texts["reference"] != "" || defaults.texts["until"] != "" {
		return nil, cli.Usagef("since: this flag always requests a hold on the amount paid, for at most 72 hours; to set an amount or a reference, pass the orders with --file")
	}
	texts := maps.Clone(defaults.texts)
	texts["order"] = "1"
	texts["amount"] = "1"
	texts["currency"] = cmp.Or(texts["currency"], "CNY") // dummy values, so that the template is valid
	template, err := defaults.buildRequest(texts)
	if err == nil {
		err = fields.ValidHoldRequest(template)
	}
	if err != nil {
		return nil, problem.Usage.Wrap(err)
	}
	if defaults.texts["currency"] == "" {
		template.Currency = ""
	}
	return template, nil
}

// requestHolds shows the merchant's orders, and requests holds on them after the user confirms.
func (o *storedOrdersFlags) requestHolds(cmd *cobra.Command, defaults *HoldDefaults) error {
	template, err := o.readTemplate(cmd, defaults)
	if err != nil {
		return err
	}
	return cli.WithNode(cmd, func(c *client.Client) error {
		if template.Partner, err = findPartner(cmd, c, template.Partner); err != nil {
			return err
		}
		orders, err := o.findOrders(cmd, c, template)
		if err != nil {
			return err
		}
		earlier, err := readSentHolds(cmd.Context(), c)
		if err != nil {
			return err
		}
		var lines []holdLine
		var newOrders []paidOrderJSON
		for _, order := range orders {
			line := holdLine{request: order.request(template, order.Order)}
			line.earlierRequests = earlier[[2]string{template.Partner, order.Order}]
			if len(line.earlierRequests) > 0 {
				// Only a lapsed request is repeated. To repeat any other, the user must specify the order.
				previous := slices.MaxFunc(line.earlierRequests, compareActiveThenNewest)
				if previous.State == partner.Lapsed && !previous.Withdrawn {
					line.replaced = previous
				} else {
					line.coveredBy = previous
				}
			}
			lines = append(lines, line)
			if line.coveredBy == nil {
				newOrders = append(newOrders, order)
			}
		}
		if covered := len(orders) - len(newOrders); covered > 0 && (o.dryRun || len(newOrders) > 0) {
			cli.Note(cmd, "%s skipped: covered by your earlier hold requests", i18n.Count(covered, "order"))
		}
		if o.dryRun {
			return cli.Emit(cmd, append([]paidOrderJSON{}, newOrders...), func(w io.Writer) { printPaidOrders(w, newOrders) })
		}
		if len(newOrders) > 0 {
			printPaidOrders(cmd.ErrOrStderr(), newOrders)
			hours := i18n.Count(int(cmp.Or(template.Hours, partner.MaxHoldHours)), "hour")
			err := cli.Confirm(cmd, o.yes, "ask %s to hold the funds from %s for %s?",
				template.Partner, i18n.Count(len(newOrders), "order"), hours)
			if err != nil {
				return err
			}
		}
		return sendHoldRequests(cmd, c, lines)
	})
}

func printPaidOrders(w io.Writer, orders []paidOrderJSON) {
	var rows []table.Row
	sums := map[string]int64{}
	for _, order := range orders {
		outcome := cli.Tr("not reported")
		if order.isApproved {
			outcome = cli.Tr("approved")
		}
		sums[order.Currency] += order.minor
		rows = append(rows, table.Row{
			textform.OneLine(order.Order),
			cli.LocalTime(order.paidAt),
			partner.Amount(order.minor, order.Currency),
			outcome,
		})
	}
	if len(rows) > 0 {
		cli.PrintTable(w, cli.Columns("order", "paid", "amount", "outcome"), rows)
	}
	parts := i18n.List{i18n.Count(len(orders), "order")}
	for _, currency := range slices.Sorted(maps.Keys(sums)) {
		parts = append(parts, partner.Amount(sums[currency], currency))
	}
	cli.Printf(w, "%s\n", parts)
}

// refuseUnusedFlags refuses --dry-run without --since, because the flag would be ignored and the
// requests sent. It also refuses --since together with an order or --file.
func (o *storedOrdersFlags) refuseUnusedFlags(hasOrderOrFile bool) error {
	switch {
	case o.since == "" && o.dryRun:
		return cli.Usagef("dry-run: this flag works only with --since; omit --dry-run to send the request")
	case o.since != "" && hasOrderOrFile:
		return cli.Usagef("since: this flag finds the orders in your stored decisions, so it cannot be used with an order number or --file")
	}
	return nil
}

// holdSkipReason says why `hold ask --since` leaves out a payment. It is a format of the catalogue,
// and takes the number of payments.
type holdSkipReason string
