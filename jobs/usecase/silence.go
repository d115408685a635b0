package usecase

import (
	"context"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

// The warnings of a job that counts as an error of its author.
const (
	SilencesListings WarningKind = "silences_listings"
	SilenceUnknown   WarningKind = "silence_unknown"
)

type silenceCounter interface {
	Profile() *client.Profile
	CountSilenced(ctx context.Context, correction risk.Correction) (int, error)
}

// silenceWarnings warns if a correction would keep the institution's other listings from stopping payments.
// A failed preview is only a warning, because it must not keep a wrong listing in force.
func silenceWarnings(ctx context.Context, counter silenceCounter, correction risk.Correction) (warnings Warnings) {
	if len(correction.Listings) == 0 {
		return nil
	}
	var err error
	if correction.Reporter, err = risk.ParseID(counter.Profile().Reporter); err != nil {
		return nil // such a profile cannot sign
	}
	count, err := counter.CountSilenced(ctx, correction)
	switch {
	case err != nil:
		warnings.add(SilenceUnknown, i18n.Textf("cannot tell whether your other listings would still stop payments: %s", CauseText(err)))
	case count > 0 && correction.Reason == risk.LiftWithdrawn:
		warnings.add(SilencesListings, i18n.Textf("withdrawing recent or disputed reports counts as an error, so %s of yours would no longer stop any payments; the hub can cancel errors",
			i18n.Count(count, "listing")))
	case count > 0:
		warnings.add(SilencesListings, i18n.Textf("admitting this error lowers the weight of your other reports, so %s of yours would no longer stop any payments; the hub can cancel errors",
			i18n.Count(count, "listing")))
	}
	return warnings
}

// correction returns the institution's own listings whose complaints it loses by the plan.
func (p *ComplaintStepsPlan) correction() risk.Correction {
	correction := risk.Correction{Act: p.request.Answer.Act}
	isLost := correction.Act == risk.Concede || correction.Act == risk.Amend || correction.Act == risk.Overturn
	for _, step := range p.Steps {
		id, err := risk.ParseItemID(step.Complaint.Listing)
		if isLost && err == nil && step.WrongParty == nil && step.Complaint.Reporter == p.sealer.Own {
			correction.Listings = append(correction.Listings, id)
		}
	}
	return correction
}

// watchWithdrawals makes an importer preview its withdrawals. After the import, the result holds the warnings
// that the watcher has not received.
func (w ImportWatcher) watchWithdrawals(ctx context.Context, node silenceCounter, importer *client.Importer) *Warnings {
	var undelivered Warnings
	importer.BeforeWithdrawal = func(ids []risk.ListingID) {
		warnings := silenceWarnings(ctx, node, risk.Correction{Listings: ids, Reason: risk.LiftWithdrawn})
		if w.Warn != nil {
			w.Warn(warnings)
		} else {
			undelivered = warnings
		}
	}
	return &undelivered
}
