package blame

import (
	"slices"
	"time"

	"github.com/risknet/risknet/risk"
)

const (
	// WitnessDelay gives a victim time to complain before its institution becomes a witness.
	WitnessDelay = int64(3 * 24 * time.Hour / time.Millisecond)
	// statementPrecision hides the exact time of a payment.
	statementPrecision = int64(time.Hour / time.Millisecond)
	// spareAccusers is the number of further accusers for which witnesses are gathered in advance. More
	// witnesses would reveal their customers without changing any advice.
	spareAccusers = 3
	// maxOutnumberedVictims is the most victims with which a tier 2 report can be weakened. The witnesses that
	// its reporter alone attracts can outnumber that many. With a higher limit, a further accusation could
	// attract the witnesses that weaken the report.
	maxOutnumberedVictims = 1 + spareAccusers
)

// Sides holds the institutions that accuse a payee, and its witnesses.
type Sides struct {
	Accusers  []risk.ID
	Witnesses map[risk.ID]int64 // when each testimony lapses
}

// SidesOf returns the sides at a time, given all listings of a payee.
func SidesOf(now int64, listings []*risk.ListingDetail) Sides {
	s := Sides{Witnesses: map[risk.ID]int64{}}
	risk.VisitWitnesses(now, listings, func(w risk.Witness) { s.Witnesses[w.Reporter] = w.Until })
	for _, l := range listings {
		if by := l.Report().Listing.Reporter; l.ActiveAt(now) && l.Accuses() && !slices.Contains(s.Accusers, by) {
			s.Accusers = append(s.Accusers, by)
		}
	}
	return s
}

// IsContestable reports whether witnesses may affect a listing: it is weak, or has the form of an automatic tier 2 report.
func IsContestable(l *risk.ListingDetail) bool {
	mayBeAutomatic := l.Body.Tier == ManyVictims.Tier() && l.Listing.Item.Origin.Kind == risk.OriginOwn && l.Body.OccurredTo != 0
	return l.Accuses() && (l.IsTentative() || mayBeAutomatic)
}

// RenewalTime returns from when a testimony that lapses at until is renewed: a week after the payer that it states.
func RenewalTime(until int64) int64 { return until - risk.TestimonyMillis + week }

// AbstentionEnd returns from when an institution whose report has expired may testify, given the report's last
// fraud. A weak report lasts only a week, so a lasting scam would otherwise turn its accusers into witnesses.
func AbstentionEnd(lastFraudAt int64) int64 { return lastFraudAt + risk.TestimonyMillis }

// NeedsTestimony reports whether an institution should look for its payers at the payee.
func (s Sides) NeedsTestimony(self risk.ID, now int64) bool {
	if until, isWitness := s.Witnesses[self]; isWitness {
		return RenewalTime(until) <= now
	}
	hasEnough := risk.IsOutnumbered(len(s.Accusers)+spareAccusers, len(s.Witnesses))
	isFull := len(s.Accusers)+len(s.Witnesses) >= risk.MaxWitnesses // an accuser may be a former witness
	return !hasEnough && !isFull && !slices.Contains(s.Accusers, self)
}

// Statement returns the time that an institution states, given its first and last undisputed payer of the
// last 28 days. isNews is false if it is no witness, or has stated that time before.
func (s Sides) Statement(self risk.ID, firstPayerAt, lastPayerAt, now int64) (at int64, isNews bool) {
	at = min(lastPayerAt, now) / statementPrecision * statementPrecision
	return at, firstPayerAt <= now-WitnessDelay && at+risk.TestimonyMillis > max(now, s.Witnesses[self])
}

// Outnumber reports whether the witnesses outnumber an institution's own victims and the other accusers together.
func (s Sides) Outnumber(self risk.ID, victims int) bool {
	accusers, witnesses := len(s.Accusers), len(s.Witnesses)
	if slices.Contains(s.Accusers, self) {
		accusers--
	}
	if _, isWitness := s.Witnesses[self]; isWitness {
		witnesses--
	}
	return victims <= maxOutnumberedVictims && risk.IsOutnumbered(victims+accusers, witnesses)
}

// Weakened returns the reason for a report whose victims are outnumbered.
func (r Reason) Weakened() Reason {
	if r == ManyVictims || r == NewPayee {
		return Outnumbered
	}
	return r
}

// Weakened returns what remains of a tier 2 report whose victims are outnumbered at now.
func (r Report) Weakened(now int64) Report {
	return Report{Tier: Outnumbered.Tier(), MadeAt: r.MadeAt, Until: min(r.Until, now+week)}
}
