package exceptions

import (
	"cmp"
	"context"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/outcome"
	"github.com/risknet/risknet/risk/payment"
)

// EndReleases removes the exceptions that have released payments as false positives, now that these are frauds.
// Other allow exceptions stay.
func (k *Keeper) EndReleases(ctx context.Context, frauds []*apiv1.Decision) {
	var releases []*apiv1.Override
	for _, d := range frauds {
		if !mayHaveBeenReleased(d) {
			continue
		}
		for _, subject := range d.Subjects {
			releases = append(releases, k.releasesOf(subject)...)
		}
	}
	if len(releases) == 0 {
		return
	}
	if _, err := k.remove(ctx, releases); err != nil {
		k.Log.Error("a released payment was fraud, but its exception could not be removed; remove it with risknet override remove", "error", err)
	}
}

func mayHaveBeenReleased(d *apiv1.Decision) bool {
	advice, _ := risk.ParseAdvice(d.Answer.GetAdvice())
	isGood := func(o *apiv1.PaymentOutcome) bool { return outcome.Parse(o.Result) == outcome.ConfirmedGood }
	return payment.Stops(advice) || slices.ContainsFunc(d.Outcomes, isGood)
}

func (k *Keeper) releasesOf(subject *apiv1.Subject) (releases []*apiv1.Override) {
	for _, t := range subject.Tokens {
		kind, err := risk.ParseKind(cmp.Or(t.Kind, subject.Kind))
		if err != nil || len(t.Token) != len(risk.Token{}) {
			continue
		}
		e := k.currentSet().Lookup(check.Key{Kind: kind, Token: risk.Token(t.Token)})
		if e != nil && e.Advice == risk.Allow && e.Leaf != 0 {
			releases = append(releases, &apiv1.Override{Kind: kind.String(), Tokens: []*apiv1.AskedListing{{Epoch: t.Epoch, Token: t.Token}}})
		}
	}
	return releases
}
