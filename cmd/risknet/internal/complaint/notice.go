package complaint

import (
	"fmt"
	"io"
	"slices"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/complaints"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
)

func newComplaintNoticeCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "notice DECISION",
		Short: "Write a notice to the person whose payment was stopped",
		Long: `Print a notice for a person whose payment your institution has stopped. DECISION is the id of the
decision that stopped the payment. You can find it with "risknet decision list".

The notice says what was done, why, and which institution is responsible. It explains how to appeal,
which documents are needed and what the deadline is. It also says that a human reviews every
appeal. It never names the institution that reported the listing.

If the payment was stopped only because of money laundering, the law forbids a notice, and the
command does not print one.`,
		Example: "  risknet complaint notice 0b6d5c1e8f2a4d7c9e3b1a5f60718293 --lang zh\n  risknet complaint notice 0b6d5c1e8f2a4d7c9e3b1a5f60718293 --receipt 6f1d2c3b-0a9e8d7c-5b4f3e2d-1c0b9a88",
		Args:    cobra.ExactArgs(1),
	}
	language := cmd.Flags().String("lang", "", "language of the notice, zh or en (default: from the LANG environment variable)")
	receipts := cmd.Flags().StringSlice("receipt", nil,
		"receipt number to include in the notice, as printed by \"risknet complaint open\"; may be repeated")
	contact := cmd.Flags().String("contact", "", "address or phone number that the person can use to appeal")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if !slices.Contains([]string{"", "zh", "en"}, *language) {
			return cli.Usagef("lang: must be zh or en")
		}
		chinese := *language == "zh" || *language == "" && cli.IsChineseLocale()
		return cli.WithNode(cmd, func(c *client.Client) error {
			d, err := c.Decision(cmd.Context(), args[0])
			if err != nil {
				return err
			}
			for i, text := range *receipts {
				if _, err := client.ParseReceipt(text); err != nil {
					return problem.Usage.Wrap(err)
				}
				(*receipts)[i] = strings.TrimSpace(text)
			}
			notice, err := complaints.NoticeOf(d, c.Profile().Institution, *receipts, chinese)
			if err == nil && *contact != "" {
				notice.AddContact(*contact, chinese)
			}
			if err != nil {
				return err
			}
			return cli.Emit(cmd, notice, func(w io.Writer) { fmt.Fprint(w, notice) })
		})
	}
	return cmd
}
