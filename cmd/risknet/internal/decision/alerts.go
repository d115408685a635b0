package decision

import (
	"errors"
	"fmt"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/jobs/explain"
)

func NewAlertsCommand() *cobra.Command {
	return cli.NewCommandGroup("alerts", "See payments whose advice has changed since they were checked", newAlertsTailCommand())
}

type alertJSON struct {
	Cursor      uint64 `json:"cursor"`
	At          string `json:"at"`
	Event       string `json:"what"`
	Cause       string `json:"cause,omitempty"` // why a listing is no longer in force
	Kind        string `json:"kind"`
	Listing     string `json:"listing"`
	Code        uint32 `json:"code"`
	Level       uint32 `json:"level"`
	List        string `json:"list"`
	Transaction string `json:"transaction_id"`
	CheckedAt   string `json:"checked_at"`
	Amount      int64  `json:"amount,omitempty"`
	Currency    string `json:"currency,omitempty"`
	AdviceThen  string `json:"advice_then"`
	AdviceNow   string `json:"advice_now"`
	LedgerSize  uint64 `json:"size"`
	LostAlerts  uint64 `json:"lost,omitempty"`

	// These fields are set only if Event is "can_go_on", which means that the payment is now allowed.
	Decision     string   `json:"decision_id,omitempty"`
	Rules        []string `json:"rules,omitempty"`         // rules that had stopped the payment
	RulesVersion uint32   `json:"rules_version,omitempty"` // version of the active rule set
	RulesChange  string   `json:"rules_change,omitempty"`
}

func alertOf(a *apiv1.Alert) alertJSON {
	return alertJSON{
		Cursor:       a.Cursor,
		At:           cli.TimeText(a.AtMs),
		Event:        a.What,
		Cause:        a.Cause,
		Kind:         a.Kind,
		Listing:      a.Listing,
		Code:         a.Code,
		Level:        a.Level,
		List:         a.List,
		Transaction:  a.TransactionId,
		CheckedAt:    cli.TimeText(a.CheckedAtMs),
		Amount:       a.Amount,
		Currency:     a.Currency,
		AdviceThen:   a.AdviceThen,
		AdviceNow:    a.AdviceNow,
		LedgerSize:   a.Size,
		LostAlerts:   a.Lost,
		Decision:     a.DecisionId,
		Rules:        a.Rules,
		RulesVersion: a.RulesVersion,
		RulesChange:  a.RulesChange,
	}
}

// errAlertCountReached ends a stream of alerts after the requested number.
var errAlertCountReached = errors.New("enough")

func newAlertsTailCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "tail",
		Short: "Print your node's alerts about payments that it checked earlier",
		Long: `Print alerts about payments that your node checked earlier. The node remembers your institution's
checks, by default for up to 30 days. It creates an alert when a listing that affects one of these
payments is added, becomes stricter or ends. The alert shows the payment, the advice at the time of
the check, and the current advice based on that listing.

Your private lists and exceptions raise alerts too, if they are stricter than observe. Such an alert
has the list "private".

Each node has the alerts of all your payments, so read those of one node.
Every alert has a number, called its cursor. To get each alert only once, pass the cursor of the
last alert that you handled to --after.

If the hub suspends a listing, the alert says "lifted" with the cause "suspended". Do not release
any money yet, because the hub is still examining the case and may restore the listing.

If the hub turns off a rule or activates another rule set, the node rechecks the payments that rules
had held or denied. The alert "can_go_on" means that no listing, exception or rule stops the payment
anymore.`,
		Example: "  risknet alerts tail\n  risknet alerts tail --after 1795444477123456 --follow -o ndjson | ./handle",
		Args:    cobra.NoArgs,
	}
	after := cmd.Flags().Uint64("after", 0, "print only the alerts that follow the alert with this `cursor`")
	follow := cmd.Flags().Bool("follow", false, "keep waiting for new alerts, and reconnect if the node becomes unreachable")
	count := cmd.Flags().Uint64("count", 0, "exit after printing this number of alerts")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		return cli.WithNode(cmd, func(c *client.Client) error {
			return tailAlerts(cmd, c, *after, *follow, *count)
		})
	}
	return cmd
}

func tailAlerts(cmd *cobra.Command, c *client.Client, after uint64, follow bool, count uint64) error {
	format, err := cli.FormatOf(cmd)
	if err != nil {
		return err
	}
	out := cli.NewRowWriter(cmd)
	printed := uint64(0)
	if format == "human" {
		out = nil
	}
	err = c.WatchAlerts(cmd.Context(), after, follow, func(a *apiv1.Alert) error {
		printed++
		if out == nil {
			printAlert(cmd, a)
		} else if err := errors.Join(out.Write(alertOf(a)), out.Flush(follow)); err != nil {
			return err
		}
		if printed == count {
			return errAlertCountReached
		}
		return nil
	})
	if errors.Is(err, errAlertCountReached) || follow && cmd.Context().Err() != nil {
		err = nil
	}
	switch {
	case out != nil:
		return out.Finish(err)
	case err == nil && printed == 0:
		fmt.Fprintln(cmd.OutOrStdout(), cli.Tr("no alerts"))
	}
	return err
}

// printAlert prints an alert as text: the event, the payment, and the old and new advice.
func printAlert(cmd *cobra.Command, a *apiv1.Alert) {
	if a.Lost > 0 {
		cli.Note(cmd, "the node deleted %s before this one", i18n.Count(int(a.Lost), "unread alert"))
	}
	if a.What == "can_go_on" {
		printReleasedPayment(cmd, a)
		return
	}
	payment := textform.OneLine(a.TransactionId)
	if payment == "" {
		payment = cli.Tr("a payment")
	}
	what := cli.TermFromTable(alertsInChinese, a.What)
	kind := shared.KindText(a.Kind)
	adviceNow := cli.AdviceText(a.AdviceNow)
	if cause, hasCause := alertCauseTexts[a.Cause]; hasCause {
		adviceNow = cli.Tr("%s; %s", adviceNow, cause)
	}
	if a.List == "private" {
		cli.Printf(cmd.OutOrStdout(), "%d  %s  %-6s  %s (checked %s, advice then: %s)  %s, your private block; advice now: %s\n",
			a.Cursor, cli.TimeText(a.AtMs), what, payment, cli.TimeText(a.CheckedAtMs), cli.AdviceText(a.AdviceThen), kind, cli.AdviceText(a.AdviceNow))
		return
	}
	cli.Printf(cmd.OutOrStdout(),
		"%d  %s  %-6s  %s (checked %s, advice then: %s)  %s listing %s, code %02d, level %d; advice now: %s\n",
		a.Cursor, cli.TimeText(a.AtMs), what,
		payment, cli.TimeText(a.CheckedAtMs), cli.AdviceText(a.AdviceThen), kind, a.Listing,
		a.Code, a.Level, adviceNow)
}

// alertCauseTexts explains why a listing no longer affects a payment. Users must not
// mistake a suspension for the end of a listing.
var alertCauseTexts = map[string]i18n.Text{
	"suspended":    i18n.Textf("{alert cause}the listing is suspended while the hub reviews the case, and may be restored; do not release any funds yet"),
	"withdrawn":    i18n.Textf("{alert cause}the listing was withdrawn"),
	"lifted_error": i18n.Textf("{alert cause}the listing was made in error"),
	"undone":       i18n.Textf("{alert cause}the report was undone"),
	"expired":      i18n.Textf("{alert cause}the listing has expired"),
	"outweighed":   i18n.Textf("{alert cause}the listing is still in force, but is overridden by the subject's protected status, the network's sharing policy or your institution's own exception"),
}

var alertsInChinese = map[string]string{"listed": "已列入名单", "risen": "风险升级", "lifted": "已解除"}

// printReleasedPayment prints an alert about a payment that earlier rules stopped but the current
// rules allow.
func printReleasedPayment(cmd *cobra.Command, alert *apiv1.Alert) {
	reason := explain.ReleasedPayment(alert)
	cli.Printf(cmd.OutOrStdout(), "%d  %s  can proceed  %s (checked %s, advice then: %s): advice now: %s; %s\n",
		alert.Cursor, cli.TimeText(alert.AtMs),
		textform.OneLine(alert.TransactionId), cli.TimeText(alert.CheckedAtMs),
		cli.AdviceText(alert.AdviceThen), cli.AdviceText(alert.AdviceNow), textform.OneLine(cli.Tr("%s", reason)))
}
