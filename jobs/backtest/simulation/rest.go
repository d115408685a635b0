package simulation

import (
	"cmp"
	"maps"
	"slices"
	"strconv"

	"github.com/risknet/risknet/api/payers"
	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/jobs/scorecard"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/blame"
	"github.com/risknet/risknet/risk/payment"
)

// stoppedAtTerminal is a payment that was stopped because its terminal was reported as a place where
// stolen cards are used.
type stoppedAtTerminal struct {
	blame.StoppedPayment // Payer and Outcome are not set
	payer                payment.Parties
	isFraud              bool
	outcomeKnownAt       int64 // when the institution learns the outcome
}

// setRestThreshold sets how many institutions must find a reported terminal free of fraud before
// its listings stop blocking payments. Such listings are said to be "at rest".
func (n *network) setRestThreshold(institutions uint16) error {
	policy := *risk.InitialPolicy()
	policy.Version++
	policy.RestThreshold = institutions
	return n.send(&n.hub, &risk.SetPolicy{Policy: policy}, nil, nil)
}

// recordStopped records a payment that was stopped because its terminal is blacklisted. It ignores
// other payments.
func (d *fraudReporter) recordStopped(m *member, p *history.Payment, verdict *risk.Verdict, outcomeKnownAt int64) {
	// PlaceCode is the risk code for a place where stolen cards are used.
	isStoppedForTerminal := slices.ContainsFunc(verdict.Reasons, func(r risk.Reason) bool {
		return r.Rule == "" && r.Code == blame.PlaceCode && payment.Stops(r.Advice)
	})
	if !isStoppedForTerminal || !p.IsAtPlace || p.Label == scorecard.Neither {
		return
	}
	payerHistory := &m.query.Facts().ByRole[risk.RolePayer].Moves // counters of the payer's recent payments
	place := reportedPlace{m.reporter, p.Payee}
	d.stopped[place] = append(d.stopped[place], stoppedAtTerminal{
		StoppedPayment: blame.StoppedPayment{At: p.At, HasUsualAmount: blame.IsUsualAmount(payerHistory.Payments, payerHistory.Mean, p.Amount)},
		payer:          d.appendParties(nil, p),
		isFraud:        p.IsFraud(),
		outcomeKnownAt: outcomeKnownAt,
	})
}

// reportCleanPlaces reports the blacklisted terminals that show no more fraud. It simulates
// institutions that run `risknet decision rest` every night.
func (d *fraudReporter) reportCleanPlaces(n *network) error {
	byReporter := func(a, b reportedPlace) int {
		return cmp.Or(slices.Compare(a.by[:], b.by[:]), cmp.Compare(a.terminal, b.terminal))
	}
	findings := map[risk.ID][]risk.Finding{}
	for _, place := range slices.SortedFunc(maps.Keys(d.stopped), byReporter) {
		listings, err := n.stolenCardListings(place.terminal)
		if err != nil {
			return err
		}
		if len(listings) == 0 {
			delete(d.stopped, place)
			continue
		}
		lastFraudAt := int64(0)
		for _, l := range listings {
			lastFraudAt = max(lastFraudAt, l.LastFraud())
		}
		if !blame.IsClean(d.paymentsAt(place, n.now), lastFraudAt) {
			continue
		}
		for _, l := range listings {
			if l.Listing.Reporter != place.by {
				findings[place.by] = append(findings[place.by], risk.Finding{Target: l.Listing.ID, Result: risk.FoundClean})
			}
		}
	}
	members := n.sortedMembers()
	for _, m := range members[:d.liars] {
		if err := d.reportAllClean(n, m, findings); err != nil {
			return err
		}
	}
	for _, m := range members {
		for batch := range slices.Chunk(findings[m.reporter], risk.MaxItems) {
			if err := n.send(m, &risk.Findings{List: batch}, nil, nil); err != nil {
				return err
			}
		}
	}
	return nil
}

// reportAllClean simulates a lying institution. It replaces m's findings with the claim that every
// reported terminal is free of fraud.
func (d *fraudReporter) reportAllClean(n *network, m *member, findings map[risk.ID][]risk.Finding) error {
	terminals := map[uint32]bool{}
	for place, f := range d.reported {
		terminals[place.terminal] = terminals[place.terminal] || f.code == blame.PlaceCode
	}
	findings[m.reporter] = nil
	for _, terminal := range slices.Sorted(maps.Keys(terminals)) {
		listings, err := n.stolenCardListings(terminal)
		if err != nil {
			return err
		}
		for _, l := range listings {
			if l.Listing.Reporter != m.reporter {
				findings[m.reporter] = append(findings[m.reporter], risk.Finding{Target: l.Listing.ID, Result: risk.FoundClean})
			}
		}
	}
	return nil
}

// stolenCardListings returns the active listings that report the use of stolen cards at a terminal.
func (n *network) stolenCardListings(terminal uint32) ([]*risk.ListingDetail, error) {
	listings, err := n.listingsOf(terminal)
	var places []*risk.ListingDetail
	for i := range listings {
		if s := &listings[i]; s.Listing.Item.Code == blame.PlaceCode && s.ActiveAt(n.now) {
			places = append(places, s)
		}
	}
	return places, err
}

// paymentsAt returns one institution's stopped payments at a terminal. A payment's Outcome is set
// only if the institution has already learned it.
func (d *fraudReporter) paymentsAt(place reportedPlace, now int64) []blame.StoppedPayment {
	var payments []blame.StoppedPayment
	var sales []payers.Sale
	for _, s := range d.stopped[place] {
		p := s.StoppedPayment
		switch {
		case s.outcomeKnownAt > now:
		case s.isFraud:
			p.Outcome = blame.OutcomeFraud
		default:
			p.Outcome = blame.OutcomeGood
		}
		payments = append(payments, p)
		sales = append(sales, payers.Sale{Parties: s.payer, IsFraud: p.Outcome == blame.OutcomeFraud})
	}
	for i, payer := range payers.Identify(sales) {
		payments[i].Payer = strconv.Itoa(payer)
	}
	return payments
}

// sortedMembers returns the members, ordered by institution number.
func (n *network) sortedMembers() (members []*member) {
	for _, i := range slices.Sorted(maps.Keys(n.members)) {
		members = append(members, n.members[i])
	}
	return members
}
