package main

import (
	"io"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/risk"
)

type permitCheckJSON struct {
	Allowed  bool   `json:"allowed"`
	Product  string `json:"product"`
	Reason   string `json:"reason"`
	Text     string `json:"text"`
	NextStep string `json:"way_out,omitempty"`
	Acquirer string `json:"acquirer,omitempty"`
	Until    string `json:"until,omitempty"`
	Advice   string `json:"advice"`
	Size     uint64 `json:"size"`
}

func newPermitCheckCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "check --product ID --subject merchant=CODE/NUMBER", Short: "Check whether a merchant may accept payments with a product",
		Long: `Checks whether a merchant may accept payments with a product, such as App payment. The answer is yes
if both of these are true:

  - The merchant's acquirer has permission to offer the product.
  - Fraud reports about the merchant do not lead to the advice hold_funds or deny.

If the answer is no, the output says why and what to do next.

JSON: {"allowed","product","reason","text","way_out","acquirer","until","advice","size"}. "reason"
is granted, unknown_acquirer, retired_acquirer, none (the hub has made no decision), refused,
revoked, expired or listed (the merchant has been reported).`,
		Example: "  risknet permit check --product app --subject merchant=0102/4711", Args: cobra.NoArgs}
	product := cmd.Flags().String("product", "", "`id` of the product, such as app (required)")
	subject := cmd.Flags().String("subject", "", "the merchant, as `merchant=CODE/NUMBER`, where CODE is the acquirer's code and NUMBER is the merchant number (required)")
	minSize := cmd.Flags().Uint64("min-size", 0, "wait until the node's ledger has at least this many entries before answering")
	_ = cmd.MarkFlagRequired("product")
	_ = cmd.MarkFlagRequired("subject")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		kind, value, _ := strings.Cut(*subject, "=")
		if strings.TrimPrefix(kind, "payee.") != risk.KindMerchant.String() || value == "" {
			return cli.Usagef("subject: %q is not a merchant; write merchant=0102/4711, where 0102 is the acquirer's code", *subject)
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			answer, err := c.CheckPermit(cmd.Context(), *product, value, *minSize)
			if err != nil {
				return err
			}
			out := permitCheckJSON{answer.Allowed, *product, answer.Reason, answer.Text, answer.WayOut, answer.Acquirer, cli.TimeText(answer.UntilMs), answer.Advice, answer.Size}
			return cli.Emit(cmd, out, func(w io.Writer) {
				text := cli.InLocale(out.Text, answer.TextZh)
				if out.Until != "" { // show the date in the local time zone
					text = strings.ReplaceAll(text, out.Until, client.LastDay(answer.UntilMs))
				}
				if out.Allowed {
					cli.Printf(w, "{permit}yes: %s\n", text)
				} else {
					cli.Printf(w, "{permit}no: %s\n", text)
				}
				if out.NextStep != "" {
					cli.Printf(w, "next step: %s\n", cli.InLocale(out.NextStep, answer.WayOutZh))
				}
			})
		})
	}
	return cmd
}
