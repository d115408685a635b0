package hold

import (
	"cmp"
	"context"
	"io"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/fields"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

func NewPartnerCommand() *cobra.Command {
	return cli.NewCommandGroup("partner",
		"Show statistics on other institutions' holds and warnings, or approve their holds automatically",
		newPartnerListCommand(), newPartnerAcceptCommand())
}

type partnerJSON struct {
	Institution string                  `json:"institution"`
	Received    partnerStatisticsJSON   `json:"received"`
	Sent        partnerStatisticsJSON   `json:"sent"`
	Accepted    []autoApprovalLimitJSON `json:"accepted"`
	Departure   string                  `json:"departure,omitempty"` // suspended or exited
}

// partnerStatisticsJSON counts holds (requests to delay a payout) and warnings by outcome. The help of
// `partner list` explains the outcomes.
type partnerStatisticsJSON struct {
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

// autoApprovalLimitJSON is the limit up to which a partner's holds are allowed automatically.
type autoApprovalLimitJSON struct {
	Currency string `json:"currency"`
	Amount   int64  `json:"amount"` // minor units
	Hours    uint32 `json:"hours"`
	By       string `json:"by"`
	At       string `json:"at"`
}

func newPartnerJSON(p *apiv1.Partner) partnerJSON {
	newRecord := func(r *apiv1.PartnerRecord) partnerStatisticsJSON {
		return partnerStatisticsJSON{
			r.GetHolds(),
			r.GetOpen(),
			r.GetRight(),
			r.GetWrong(),
			r.GetNotTheirs(),
			r.GetTooLate(),
			r.GetExpired(),
			r.GetWarnings(),
			r.GetConfirmed(),
			r.GetNotConfirmed(),
			r.GetUnanswered(),
			r.GetWithdrawn(),
		}
	}
	out := partnerJSON{
		Institution: p.Institution,
		Received:    newRecord(p.Received),
		Sent:        newRecord(p.Sent),
		Accepted:    []autoApprovalLimitJSON{},
		Departure:   p.Departure,
	}
	for _, a := range p.Acceptances {
		out.Accepted = append(out.Accepted, autoApprovalLimitJSON{
			a.Currency, a.Amount, a.Hours, a.By, cli.TimeText(a.AtMs),
		})
	}
	return out
}

func (p partnerJSON) acceptanceText() string {
	var texts []string
	for _, a := range p.Accepted {
		texts = append(texts, cli.Tr("up to %s for %s", partner.Amount(a.Amount, a.Currency), i18n.Count(int(a.Hours), "hour")))
	}
	return strings.Join(texts, ", ")
}

func newPartnerListCommand() *cobra.Command {
	return &cobra.Command{
		Use:     "list",
		Short:   "List other institutions, with the results of holds and warnings",
		Example: "  risknet partner list",
		Args:    cobra.NoArgs,
		Long: `List the other institutions that run a node, with counts of the holds and warnings that you have
exchanged with each. Only records still stored on your node are counted. Holds are counted by
result:

  open          the request is waiting for an answer, or the money is being held
  right         the payer got the money back, from the hold or as a refund from the merchant
  wrong         the merchant got the money after a delivery, a cleared suspicion or a court decision
  not theirs    the order does not exist, or was not paid by a customer of the requesting institution
  too late      the merchant had already been paid, or had no balance left to hold
  unanswered    nobody answered the request within two hours
  withdrawn     the requesting institution withdrew its request
  expired       the hold ran out before the money was released or returned`,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cli.WithNode(cmd, func(c *client.Client) error {
				partners, err := c.Partners(cmd.Context())
				if err != nil {
					return err
				}
				list := []partnerJSON{}
				for _, p := range partners {
					list = append(list, newPartnerJSON(p))
				}
				return cli.Emit(cmd, list, func(w io.Writer) { printPartners(w, list) })
			})
		},
	}
}

func printPartners(w io.Writer, list []partnerJSON) {
	for _, p := range list {
		title := p.Institution
		if p.Departure != "" {
			title += " (" + cli.GlossedStages.InLocale(p.Departure) + ")"
		}
		cli.Printf(w, "%s\n  received: %s\n", title, p.Received)
		if text := p.acceptanceText(); text != "" {
			cli.Printf(w, "  holds approved automatically: %s\n", text)
		}
		cli.Printf(w, "  sent:     %s\n", p.Sent)
	}
}

// String summarizes the holds and warnings by outcome.
func (r partnerStatisticsJSON) String() string {
	if r.Holds+r.Warnings == 0 {
		return cli.Tr("nothing yet")
	}
	withCounts := func(total string, countsAndFormats ...any) string {
		var texts []string
		for i := 0; i < len(countsAndFormats); i += 2 {
			if n := countsAndFormats[i].(uint32); n > 0 {
				texts = append(texts, cli.Tr(countsAndFormats[i+1].(string), n))
			}
		}
		if len(texts) == 0 {
			return total
		}
		return cli.Tr("{partner}%s (%s)", total, strings.Join(texts, ", "))
	}
	var texts []string
	if r.Holds > 0 {
		texts = append(texts, withCounts(cli.Tr("%s", i18n.Count(int(r.Holds), "hold")), r.Open, "{partner}%d open",
			r.Right, "{partner}%d right", r.Wrong, "{partner}%d wrong",
			r.NotTheirs, "{partner}%d not theirs", r.TooLate, "{partner}%d too late",
			r.Unanswered, "{partner}%d unanswered", r.Withdrawn, "{partner}%d withdrawn", r.Expired, "{partner}%d expired"))
	}
	if r.Warnings > 0 {
		texts = append(texts, withCounts(orderWarningCountText(r.Warnings),
			r.Confirmed, "{partner}%d confirmed", r.NotConfirmed, "{partner}%d not confirmed"))
	}
	return strings.Join(texts, ", ")
}

func newPartnerAcceptCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "accept INSTITUTION --amount-decimal AMOUNT --currency CNY",
		Short: "Approve an institution's requests for holds automatically, up to a limit",
		Long: `Approve an institution's requests for holds automatically, up to a maximum amount in one currency.
Your settlement system can then hold the money without waiting for a person to run "risknet hold
allow". If the institution asks for a longer hold than --hours, the money is held only for --hours.

Requests with a police or court document always need a person's approval. The setting applies only
to future requests. To turn automatic approval off for a currency, use --none.`,
		Example: "  risknet partner accept member-1 --amount-decimal 1000.00 --currency CNY --hours 24\n  risknet partner accept member-1 --currency CNY --none",
		Args:    cobra.ExactArgs(1),
	}
	amount := addAmountFlags(cmd, "amount", "maximum amount of an automatically approved hold")
	addFormFlags(cmd, fields.AcceptanceForm)
	none := cmd.Flags().Bool("none", false, "turn off automatic approval for this institution and currency")
	cli.RequireFlags(cmd, "currency")
	cmd.RunE = func(cmd *cobra.Command, args []string) (err error) {
		texts := readFormFlags(cmd, fields.AcceptanceForm)
		in := &apiv1.SetAcceptanceRequest{}
		texts["partner"] = args[0]
		if err := fields.AcceptanceForm.Without("amount").Read(in, texts); err != nil {
			return problem.Usage.Wrap(err)
		}
		if !*none {
			if in.Amount, err = amount.minorUnits(in.Currency, "amount"); err != nil {
				return err
			}
		} else if *amount != (amountFlags{}) {
			return cli.Usagef("none: --none cannot be combined with an amount; remove one of the flags")
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			if in.Partner, err = findPartner(cmd, c, in.Partner); err != nil {
				return err
			}
			p, err := c.SetAcceptance(cmd.Context(), in)
			if err != nil {
				return err
			}
			out := newPartnerJSON(p)
			return cli.Emit(cmd, out, func(w io.Writer) {
				if len(out.Accepted) == 0 {
					cli.Printf(w, "each hold from %s now requires manual approval\n", out.Institution)
					return
				}
				cli.Printf(w, "holds from %s are approved automatically %s\n", out.Institution, out.acceptanceText())
			})
		})
	}
	return cmd
}

// orderWarningCountText counts warnings about orders, which Chinese does not call by the word for other warnings.
func orderWarningCountText(n uint32) string {
	if n == 1 {
		return cli.Tr("{order warning}1 warning")
	}
	return cli.Tr("{order warning}%s warnings", cli.FormatCount(int(n)))
}

// partnerNames resolves user input to the name of a partner, that is, another institution in the
// network.
type partnerNames struct {
	institutions []string                      // names of the institutions in the network
	directory    func() *risk.InstitutionCodes // aliases and codes; loaded on first use
	unwarned     []*apiv1.Partner              // those about which warnIfPartnerLeft has not been asked
}

func newPartnerNames(ctx context.Context, c *client.Client) (*partnerNames, error) {
	partners, err := c.Partners(ctx)
	names := &partnerNames{unwarned: partners, directory: sync.OnceValue(func() *risk.InstitutionCodes {
		directory, err := c.InstitutionCodes(ctx)
		if err != nil { // fall back to the names in the network
			return &risk.InstitutionCodes{}
		}
		return directory
	})}
	for _, p := range partners {
		names.institutions = append(names.institutions, p.Institution)
	}
	return names, err
}

// find returns the canonical name of the institution that text refers to, or "" if there is none.
// The text may be the name, an alias or a code, in any letter case. It may also be a substring that
// matches only one institution.
func (n *partnerNames) find(text string) (string, error) {
	if slices.Contains(n.institutions, text) {
		return text, nil
	}
	folded := foldInstitutionName(text)
	findMatches := func(isMatch func(name string) bool) (matches []string) {
		otherNames := admin.OtherInstitutionNames(n.directory(), n.institutions)
		for _, institution := range n.institutions {
			if slices.ContainsFunc(append(otherNames[institution],
				institution), func(name string) bool { return isMatch(foldInstitutionName(name)) }) {
				matches = append(matches, institution)
			}
		}
		return matches
	}
	matches := findMatches(func(name string) bool { return name == folded })
	if len(matches) == 0 && utf8.RuneCountInString(folded) > 1 {
		matches = findMatches(func(name string) bool { return strings.Contains(name, folded) })
	}
	switch len(matches) {
	case 0:
		return "", nil
	case 1:
		return matches[0], nil
	}
	return "", problem.Errorf("partner: %q matches %d institutions; use a full name, such as %s or %s",
		text, len(matches), matches[0], matches[1])
}

// warnIfPartnerLeft warns that a suspended or departed institution may never answer. It warns only
// once per institution.
func (n *partnerNames) warnIfPartnerLeft(cmd *cobra.Command, institution string) {
	shared.NoteWarnings(cmd, usecase.HoldPartnerWarnings(n.unwarned, institution))
	n.unwarned = slices.DeleteFunc(n.unwarned, func(p *apiv1.Partner) bool { return p.Institution == institution })
}

// unknownError returns the error for a name that matches no institution.
func (n *partnerNames) unknownError(text string) error {
	const maxNames = 20
	if len(n.institutions) == 0 {
		return problem.Errorf("partner: no other institution is named %q; institutions with a node: none", text)
	}
	names := strings.Join(n.institutions[:min(len(n.institutions), maxNames)], ", ")
	return problem.Errorf("partner: no other institution is named %q; institutions with a node: %s", text, names)
}

// foldInstitutionName normalizes letter case, character width and surrounding spaces.
func foldInstitutionName(name string) string {
	return strings.ToLower(strings.TrimSpace(norm.NFKC.String(name)))
}

// findPartner returns an institution's canonical name; see [partnerNames.find]. Unmatched text is
// returned unchanged for the node to reject. findPartner warns if the institution is suspended or
// has left.
func findPartner(cmd *cobra.Command, c *client.Client, text string) (string, error) {
	names, err := newPartnerNames(cmd.Context(), c)
	if err != nil {
		return "", err
	}
	name, err := names.find(text)
	names.warnIfPartnerLeft(cmd, name)
	return cmp.Or(name, text), err
}

// resolvePartnerFilter resolves the --partner flag of a list command. An unknown name is accepted
// if hasRecords finds records for it, because the institution may have left the network.
func resolvePartnerFilter(ctx context.Context, c *client.Client, name string, hasRecords func() (bool, error)) (string, error) {
	if name == "" {
		return "", nil
	}
	names, err := newPartnerNames(ctx, c)
	if err != nil {
		return "", err
	}
	if canonical, err := names.find(name); canonical != "" || err != nil {
		return canonical, err
	}
	if exists, err := hasRecords(); exists || err != nil {
		return name, err
	}
	return "", names.unknownError(name)
}
