package list

import (
	"cmp"
	"context"
	"slices"
	"time"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/api/listing"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

const effectTimeout = 30 * time.Second

// addEffect is the state of an identifier after "list add".
type addEffect struct {
	request *usecase.Import
	listing *apiv1.Listing // nil if the institution has no current listing
	answer  *apiv1.PreviewAdviceResponse
}

// printAddEffect prints what a report has changed for checks. The report is already in the ledger, so a
// failed lookup does not fail the command.
func printAddEffect(cmd *cobra.Command, c *client.Client, request *usecase.Import, ledgerSize uint64) {
	if format, _ := cli.FormatOf(cmd); format != "human" {
		return
	}
	effect, err := lookupAddEffect(cmd.Context(), c, request, ledgerSize)
	if err != nil {
		cli.Note(cmd, "the report was accepted, but its effect could not be looked up: %v; try risknet check", usecase.CauseText(err))
		return
	}
	w := cmd.OutOrStdout()
	if effect.listing != nil {
		cli.Printf(w, "listed until %s\n", cli.LocalTime(effect.listing.ExpiresAtMs))
	}
	cli.Printf(w, "a check at your node now advises %s\n", cli.AdviceText(effect.answer.Advice))
	advice, err := risk.ParseAdvice(effect.answer.Advice)
	settlement, _ := risk.ParseAdvice(effect.answer.Settlement)
	if settlement > advice {
		cli.Printf(w, "it also advises %s for the payee's funds\n", cli.AdviceText(settlement.String()))
	}
	if wanted := effect.wantedAdvice(); err == nil && max(advice, settlement) < wanted && effect.listing != nil {
		cli.Printf(w, "this is less strict than %s, because %s\n", cli.AdviceText(wanted.String()), effect.explainMilderAdvice())
	}
}

func lookupAddEffect(ctx context.Context, c *client.Client, request *usecase.Import, ledgerSize uint64) (*addEffect, error) {
	ctx, cancel := context.WithTimeout(ctx, effectTimeout)
	defer cancel()
	kind, value := request.Template.Kind, request.Input.Value
	listings, err := c.Listings(ctx, kind, value, ledgerSize)
	if err != nil {
		return nil, err
	}
	effect := &addEffect{request: request}
	for _, l := range listings {
		item := &request.Template.Item
		isSameReport := l.Reporter == c.Profile().Reporter && l.Code == uint32(item.Code) && l.List == item.List.String() &&
			risk.IsOnboardingOnly(l.Purposes) == (request.Template.Body.Purposes == risk.PurposeOnboarding)
		if isSameReport && !listing.HasEnded(l, wallclock.Now()) && l.ExpiresAtMs > effect.listing.GetExpiresAtMs() {
			effect.listing = l
		}
	}
	// Even a look-up would be stored as a decision, with the listing's note, which an erasure cannot reach.
	effect.answer, err = c.PreviewIdentifier(ctx, kind, value)
	return effect, err
}

// wantedAdvice returns the strictest advice that the user asked for, for the network or with --here.
func (e *addEffect) wantedAdvice() risk.Advice {
	wanted, _ := risk.ParseAdvice(e.listing.GetAdvice())
	if e.isVictim() && wanted == risk.StepUp { // the listing stores the advice after the cap for victims
		wanted = cmp.Or(e.request.Template.Body.Action, risk.Deny)
	}
	if e.request.Here != nil {
		wanted = max(wanted, *e.request.Here)
	}
	return wanted
}

// explainMilderAdvice says why the answer is milder than the wanted advice.
func (e *addEffect) explainMilderAdvice() i18n.Text {
	template := &e.request.Template
	switch {
	case e.listing.EffectiveMs > wallclock.Now().UnixMilli():
		return i18n.Textf("the listing is not in force until %s", cli.LocalTime(e.listing.EffectiveMs))
	case e.listing.State == risk.Suspended.String():
		return i18n.Textf("the hub has suspended the listing")
	case e.hasReason(risk.ReasonOverride) && !e.hasAdviceOfHere():
		return i18n.Textf("your institution has an exception for this identifier; see risknet override list")
	case e.hasReason(risk.ReasonProtected):
		return i18n.Textf("the hub protects this identifier")
	case e.isVictim() && usecase.IsStolenCard(template.Kind, template.Item.Code):
		return i18n.Textf("a victim is warned, not denied; to deny the card at your own nodes, add --here deny")
	case e.isVictim():
		return i18n.Textf("a victim is warned, not denied; for stricter advice at your own nodes, use risknet override put")
	case e.hasAdviceOfListings():
		return i18n.Textf("the reports so far justify at most %s; for stricter advice at your own nodes, add --here %s",
			e.adviceOfListings().String(), e.wantedAdvice().String())
	}
	return i18n.Textf("the listing does not fully apply to a check before a payment; see risknet list show and risknet check --explain")
}

func (e *addEffect) isVictim() bool { return e.listing.GetRole() == risk.CaseRoleVictim.String() }

func (e *addEffect) hasReason(rule string) bool {
	return slices.ContainsFunc(e.answer.Reasons, func(r *apiv1.Reason) bool { return r.Rule == rule })
}

// hasAdviceOfHere reports whether the answer is what --here asked for.
func (e *addEffect) hasAdviceOfHere() bool {
	return e.request.Here != nil && slices.Contains([]string{e.answer.Advice, e.answer.Settlement}, e.request.Here.String())
}

// hasAdviceOfListings reports whether the listing applies before a payment, and listings contribute to the answer.
func (e *addEffect) hasAdviceOfListings() bool {
	if len(e.listing.Phases) > 0 && !slices.Contains(e.listing.Phases, risk.PhasePre.String()) {
		return false
	}
	return e.adviceOfListings() > risk.Allow
}

// adviceOfListings returns the strictest advice of a single listing.
func (e *addEffect) adviceOfListings() (strictest risk.Advice) {
	for _, r := range e.answer.Reasons {
		if advice, _ := risk.ParseAdvice(r.Advice); r.Rule == "" { // a listing's reason has no rule
			strictest = max(strictest, advice)
		}
	}
	return strictest
}
