package main

import (
	"fmt"
	"io"
	"strings"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/partner"
)

func newPartnerCommand() *cobra.Command {
	return newNoun("partner", "See how holds and warnings have ended, and accept holds automatically", newPartnerListCommand(), newPartnerAcceptCommand())
}

type partnerJSON struct {
	Institution string            `json:"institution"`
	Received    partnerRecordJSON `json:"received"`
	Sent        partnerRecordJSON `json:"sent"`
	Accepted    []acceptanceJSON  `json:"accepted"`
	Departure   string            `json:"departure,omitempty"` // suspended or exited
}

// partnerRecordJSON counts holds (requests to delay a payout) and warnings by outcome. The help of
// `partner list` explains the outcomes.
type partnerRecordJSON struct {
	Holds        uint32 `json:"holds"`
	Open         uint32 `json:"open"`
	Right        uint32 `json:"right"`
	Wrong        uint32 `json:"wrong"`
	NotTheirs    uint32 `json:"not_theirs"`
	TooLate      uint32 `json:"too_late"`
	Expired      uint32 `json:"expired"`
	Warnings     uint32 `json:"warnings"`
	Confirmed    uint32 `json:"confirmed"`
	NotConfirmed uint32 `json:"not_confirmed"`
	Unanswered   uint32 `json:"unanswered"`
	Withdrawn    uint32 `json:"withdrawn"`
}

// acceptanceJSON is the limit up to which a partner's holds are allowed automatically.
type acceptanceJSON struct {
	Currency string `json:"currency"`
	Amount   int64  `json:"amount"` // minor units
	Hours    uint32 `json:"hours"`
	By       string `json:"by"`
	At       string `json:"at"`
}

func newPartnerJSON(p *apiv1.Partner) partnerJSON {
	newRecord := func(r *apiv1.PartnerRecord) partnerRecordJSON {
		return partnerRecordJSON{r.GetHolds(), r.GetOpen(), r.GetRight(), r.GetWrong(), r.GetNotTheirs(), r.GetTooLate(), r.GetExpired(), r.GetWarnings(), r.GetConfirmed(), r.GetNotConfirmed(), r.GetUnanswered(), r.GetWithdrawn()}
	}
	out := partnerJSON{Institution: p.Institution, Received: newRecord(p.Received), Sent: newRecord(p.Sent), Accepted: []acceptanceJSON{}, Departure: p.Departure}
	for _, a := range p.Acceptances {
		out.Accepted = append(out.Accepted, acceptanceJSON{a.Currency, a.Amount, a.Hours, a.By, timeText(a.AtMs)})
	}
	return out
}

func (p partnerJSON) acceptanceText() string {
	var texts []string
	for _, a := range p.Accepted {
		texts = append(texts, fmt.Sprintf("up to %s for %s", partner.Amount(a.Amount, a.Currency), countText(int(a.Hours), "hour")))
	}
	return strings.Join(texts, ", ")
}

func newPartnerListCommand() *cobra.Command {
	return &cobra.Command{Use: "list", Short: "List other institutions, with the results of holds and warnings", Example: "  risknet partner list", Args: cobra.NoArgs,
		Long: `List the other institutions that have a node, with the holds and warnings between you and them, as
far as they are kept:

  right         the money went back to the payer
  wrong         the money was released: the goods were delivered, the suspicion was cleared, or a court decided so
  not theirs    no customer of the asking institution had paid the order, or there is no such order
  too late      the merchant had the money already
  unanswered    nobody answered within two hours
  withdrawn     the asking institution did not need the hold any more
  expired       the money was held until the end of the hold`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return withNode(cmd, func(c *client.Client) error {
				partners, err := c.Partners(cmd.Context())
				if err != nil {
					return err
				}
				list := []partnerJSON{}
				for _, p := range partners {
					list = append(list, newPartnerJSON(p))
				}
				return emit(cmd, list, func(w io.Writer) { printPartners(w, list) })
			})
		}}
}

func printPartners(w io.Writer, list []partnerJSON) {
	for _, p := range list {
		title := p.Institution
		if p.Departure != "" {
			title += " (" + p.Departure + ")"
		}
		fmt.Fprintf(w, "%s\n  asks you: %s\n", title, p.Received)
		if text := p.acceptanceText(); text != "" {
			fmt.Fprintf(w, "  holds allowed automatically: %s\n", text)
		}
		fmt.Fprintf(w, "  you ask:  %s\n", p.Sent)
	}
}

// String summarizes the holds and warnings by outcome.
func (r partnerRecordJSON) String() string {
	if r.Holds+r.Warnings == 0 {
		return "nothing yet"
	}
	withCounts := func(total string, countsAndLabels ...any) string {
		var texts []string
		for i := 0; i < len(countsAndLabels); i += 2 {
			if n := countsAndLabels[i].(uint32); n > 0 {
				texts = append(texts, fmt.Sprint(n, " ", countsAndLabels[i+1]))
			}
		}
		if len(texts) == 0 {
			return total
		}
		return total + " (" + strings.Join(texts, ", ") + ")"
	}
	var texts []string
	if r.Holds > 0 {
		texts = append(texts, withCounts(countText(int(r.Holds), "hold"), r.Open, "open", r.Right, "right", r.Wrong, "wrong", r.NotTheirs, "not theirs", r.TooLate, "too late",
			r.Unanswered, "unanswered", r.Withdrawn, "withdrawn", r.Expired, "expired"))
	}
	if r.Warnings > 0 {
		texts = append(texts, withCounts(countText(int(r.Warnings), "warning"), r.Confirmed, "confirmed", r.NotConfirmed, "not confirmed"))
	}
	return strings.Join(texts, ", ")
}

func newPartnerAcceptCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "accept INSTITUTION --amount-decimal AMOUNT --currency CNY", Short: "Set which holds of a partner are allowed automatically",
		Long: `Set which holds of a partner your settlement system may place without a person: up to an amount and
a number of hours, in one currency. If the partner asks for more hours, the money is held for this
number of hours. With --none, no hold in that currency is allowed automatically.

Holds with a reference of police or a court always need a person. The setting applies to requests
from now on.`,
		Example: "  risknet partner accept member-1 --amount-decimal 1000.00 --currency CNY --hours 24\n  risknet partner accept member-1 --currency CNY --none", Args: cobra.ExactArgs(1)}
	amount := addAmountFlags(cmd, "amount", "the largest hold")
	addFormFlags(cmd, fields.AcceptanceForm)
	none := cmd.Flags().Bool("none", false, "a person decides about each hold in this currency")
	requireFlags(cmd, "currency")
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		texts, in := readFormFlags(cmd, fields.AcceptanceForm), &apiv1.SetAcceptanceRequest{}
		texts["partner"] = args[0]
		if err := fields.AcceptanceForm.Without("amount").Read(in, texts); err != nil {
			return usageError{err}
		}
		if !*none {
			if in.Amount, err = amount.minorUnits(in.Currency, "amount"); err != nil {
				return err
			}
		} else if *amount != (amountFlags{}) {
			return bilingualUsage("--none 不能与金额同时使用，请去掉其中一项", "none: cannot be used with an amount; leave one of them out")
		}
		return withNode(cmd, func(c *client.Client) error {
			if in.Partner, err = findPartner(cmd, c, in.Partner); err != nil {
				return err
			}
			p, err := c.SetAcceptance(cmd.Context(), in)
			if err != nil {
				return err
			}
			out := newPartnerJSON(p)
			return emit(cmd, out, func(w io.Writer) {
				if len(out.Accepted) == 0 {
					fmt.Fprintf(w, "a person decides about each hold of %s\n", out.Institution)
					return
				}
				fmt.Fprintf(w, "holds from %s are allowed automatically %s\n", out.Institution, out.acceptanceText())
			})
		})
	}
	return cmd
}

func requireFlags(cmd *cobra.Command, names ...string) {
	for _, name := range names {
		_ = cmd.MarkFlagRequired(name)
	}
}
