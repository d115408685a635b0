package usecase

import (
	"slices"
	"strings"

	"github.com/risknet/risknet/api/listing"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
)

// WarnTerminationKept names terminations that a job left in force. A termination records a past event, so it stays
// true when the subject leaves a blacklist.
const WarnTerminationKept WarningKind = "termination kept"

// splitTerminations returns the IDs of the terminations, and the other listings.
func splitTerminations(listings []*apiv1.Listing) (terminations []string, others []*apiv1.Listing) {
	for _, l := range listings {
		if listing.IsTermination(l) {
			terminations = append(terminations, l.Id)
		} else {
			others = append(others, l)
		}
	}
	return terminations, others
}

func (w *Warnings) addKeptTerminations(ids []string) {
	if ids = slices.Compact(slices.Sorted(slices.Values(ids))); len(ids) > 0 {
		w.add(WarnTerminationKept, i18n.Textf("your terminations stay in force (%d); to end them too, run risknet list lift %s", len(ids), strings.Join(ids, " ")))
	}
}
