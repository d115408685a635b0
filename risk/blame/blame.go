package blame

import (
	"slices"
	"time"

	"github.com/risknet/risknet/risk"
)

// PlaceCode is the risk code for a place (a terminal or shop) where many counterfeit cards
// are used without the merchant's consent.
const PlaceCode uint16 = 44

const week = int64(7 * 24 * time.Hour / time.Millisecond)

// Window is how far before and after a fraud to look for the payer's other frauds, in milliseconds.
const Window = 2 * week

// Dates returns the first and the last fraud that a report covers. times must be sorted and not empty.
//
// If the report's risk code has a case lifetime, it covers the newest case. A case ends that long after its
// first fraud, and a later fraud starts another. Other reports cover 28 days.
func Dates(times []int64, caseLifetime int64) (from, to int64) {
	from, to = times[0], times[len(times)-1]
	firstFrom := func(at int64) int64 {
		i, _ := slices.BinarySearch(times, at)
		return times[i]
	}
	if caseLifetime == 0 {
		return firstFrom(to - 2*Window), to
	}
	for from+caseLifetime <= to {
		from = firstFrom(from + caseLifetime)
	}
	return from, to
}

// CaseLifetime returns how long a case with a risk code lasts under the policy, in milliseconds. Zero
// means forever.
func CaseLifetime(p *risk.Policy, code uint16) int64 {
	for _, c := range p.Cases {
		if c.Code == code {
			return int64(c.Days) * (24 * time.Hour).Milliseconds()
		}
	}
	return 0
}
