package simulation

import (
	"math/rand/v2"
	"time"
)

// A burst has 3 to 8 payments that are 10 to 90 seconds apart.
const (
	minBurstPayments, maxBurstPayments = 3, 8
	minBurstGap, maxBurstGap           = 10, 90 // seconds
	maxBurstLength                     = maxBurstPayments * maxBurstGap * time.Second
)

// appendBursts appends the payments of stolen cards that are used in a hurry. The thief pays at any
// terminal, and at the large merchants as often as customers do.
func (g Generator) appendBursts(all []Payment, customers []customer) []Payment {
	r := g.newRand(burstStream)
	for d := range g.Days {
		for range g.BurstsPerDay {
			victim := r.IntN(len(customers))
			at := g.drawTime(r, d, 24*time.Hour-maxBurstLength)
			for range drawBetween(r, minBurstPayments, maxBurstPayments) {
				p := Payment{
					At: at, Customer: uint32(victim), Terminal: uint32(r.IntN(g.Terminals)),
					Amount: g.drawOrdinaryAmount(r, &customers[victim]), Fraud: true, Scenario: scenarioBurst,
				}
				g.maybeMoveToLargeMerchant(r, &p)
				all = append(all, p)
				at += int64(drawBetween(r, minBurstGap, maxBurstGap)) * 1000
			}
		}
	}
	return all
}

const (
	cheatingDays          = 28
	cheatedPaymentsPerDay = 5 // at each merchant, on average
)

// cheatingMerchant returns the Payment.Terminal of a cheating merchant, counted from 0.
func (g Generator) cheatingMerchant(i int) uint32 { return uint32(g.Terminals + g.LargeMerchants + i) }

// appendCheatedPayments appends all payments to the cheating merchants. Each merchant opens early
// enough to trade for cheatingDays, if the world lasts that long.
func (g Generator) appendCheatedPayments(all []Payment, customers []customer) []Payment {
	r := g.newRand(cheatingStream)
	days := min(cheatingDays, g.Days)
	for i := range g.CheatingMerchants {
		firstDay := drawBetween(r, 0, g.Days-days)
		complains := map[int]bool{} // by victim
		for d := range days {
			for range poisson(r, cheatedPaymentsPerDay) {
				victim := r.IntN(len(customers))
				if _, isKnown := complains[victim]; !isKnown {
					complains[victim] = r.Float64() < g.ComplaintShare
				}
				p := Payment{
					At: g.drawTime(r, firstDay+d, 24*time.Hour), Customer: uint32(victim), Terminal: g.cheatingMerchant(i),
					Amount: g.drawOrdinaryAmount(r, &customers[victim]), isOnline: true,
				}
				if complains[victim] {
					p.Fraud, p.Scenario = true, scenarioCheatingMerchant
				}
				all = append(all, p)
			}
		}
	}
	return all
}

// drawTime returns a whole second within a span from the start of day d, in Unix milliseconds.
func (g Generator) drawTime(r *rand.Rand, d int, span time.Duration) int64 {
	return g.Start.AddDate(0, 0, d).UnixMilli() + r.Int64N(int64(span/time.Second))*1000
}

// drawBetween returns a number from low to high, both included.
func drawBetween(r *rand.Rand, low, high int) int { return low + r.IntN(high-low+1) }
