package decisions

import (
	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk/outcome"
)

// A finding with only a date counts from the end of that day, or from its arrival if that is earlier. Its
// stored time therefore depends on when it was sent, and a repeat is recognized by its day.

// maxDayMillis allows for the day on which daylight saving time ends.
const maxDayMillis = 25 * dayMillis / 24

func hasValidDay(o *apiv1.PaymentOutcome) bool {
	return outcome.Parse(o.Result).IsFinding() && o.AtMs != 0 && o.AtMs <= o.DayEndMs && o.DayEndMs < o.AtMs+maxDayMillis
}

// hasSameTime reports whether two outcomes have the same time or date. Before protocol 11, a date is stored as
// the start of its day, which is also the AtMs of its repeat.
func hasSameTime(existing, reported *apiv1.PaymentOutcome) bool {
	return existing.AtMs == reported.AtMs || reported.DayEndMs != 0 && existing.DayEndMs == reported.DayEndMs
}

// storedTimeOfDay returns the time with which one of the payments already has this finding, or zero.
func storedTimeOfDay(o *apiv1.PaymentOutcome, payments ...*stored.Payment) int64 {
	for _, p := range payments {
		for _, c := range p.AllChecks() {
			for _, existing := range c.Source.Outcomes {
				if existing.Result == o.Result && hasSameTime(existing, o) && isSameNote(existing.Note, o.Note) {
					return existing.AtMs
				}
			}
		}
	}
	return 0
}
