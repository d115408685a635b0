package simulation

import (
	"math"
	"math/rand/v2"

	"github.com/risknet/risknet/internal/problem"
)

// Generator adds to a world what real payments show and the Handbook's simulator lacks. Each addition is
// off at its zero value.
//
// Online merchants are numbered after the terminals: first the large ones, then the cheating ones.
type Generator struct {
	World

	// LargeMerchants is the number of honest online merchants that share 40% of the payments.
	LargeMerchants int
	// LongTail makes amounts lognormal, and turns off the scenario of World.LargeAmount.
	LongTail bool
	// BurstsPerDay is the number of stolen cards a day that make several payments within minutes.
	BurstsPerDay int
	// CheatingMerchants is the number of online merchants that cheat all their customers.
	CheatingMerchants int
	// ComplaintShare is the share of their victims who complain, from 0 to 1. The payments of the other
	// victims are labelled good.
	ComplaintShare float64
}

// DefaultGenerator returns a generator of [DefaultWorld] with all additions off.
func DefaultGenerator() Generator { return Generator{World: DefaultWorld(), ComplaintShare: 0.3} }

// maxAdditions limits the numbers of merchants and of bursts a day.
const maxAdditions = 10_000

// Check returns an error for the first invalid field.
func (g Generator) Check() error {
	if err := g.World.Check(); err != nil {
		return err
	}
	for _, count := range []struct {
		flag  string
		value int
	}{{"large-merchants", g.LargeMerchants}, {"bursts-per-day", g.BurstsPerDay}, {"cheating-merchants", g.CheatingMerchants}} {
		if count.value < 0 || count.value > maxAdditions {
			return problem.Errorf("%s: must be a number from 0 to %d", count.flag, maxAdditions)
		}
	}
	if !(g.ComplaintShare >= 0 && g.ComplaintShare <= 1) {
		return problem.Errorf("complaint-share: must be from 0 to 1")
	}
	return nil
}

// Each addition draws from its own stream of random numbers, so it does not change the draws of the world.
// Published figures depend on worldStream.
const (
	worldStream uint64 = 0x7269736b6e6574 + iota
	longTailStream
	largeMerchantStream
	burstStream
	cheatingStream
)

func (g Generator) newRand(stream uint64) *rand.Rand { return rand.New(rand.NewPCG(g.Seed, stream)) }

// Generate returns the payments in the order of time. Equal generators return equal payments.
func (g Generator) Generate() []Payment {
	r := g.newRand(worldStream)
	customers := g.settle(r)
	all := g.drawPayments(r, customers)
	if g.LongTail {
		g.LargeAmount = math.Inf(1)
		g.redrawAmounts(all, customers)
	}
	g.moveToLargeMerchants(all)
	g.defraud(r, all)
	all = g.appendBursts(all, customers)
	all = g.appendCheatedPayments(all, customers)
	sortByTime(all)
	for i := range all {
		all[i].hasLongTail = g.LongTail
	}
	return all
}

func (g Generator) redrawAmounts(all []Payment, customers []customer) {
	r := g.newRand(longTailStream)
	for i := range all {
		all[i].Amount = g.drawOrdinaryAmount(r, &customers[all[i].Customer])
	}
}

// longTailSigma is the standard deviation of the logarithm of a customer's amounts.
const longTailSigma = 1.0

// drawOrdinaryAmount returns an amount that is usual for a customer, in minor units. It is at most
// LargeAmount, because a larger one would have to be labelled as a fraud.
func (g Generator) drawOrdinaryAmount(r *rand.Rand, c *customer) int64 {
	var amount float64
	if g.LongTail {
		// The second term keeps the customer's mean.
		amount = c.mean * math.Exp(longTailSigma*r.NormFloat64()-longTailSigma*longTailSigma/2)
	} else {
		amount = min(c.amount(r), g.LargeAmount)
	}
	return max(1, int64(math.Round(amount*100)))
}

// largeMerchantShare is the share of payments that the large merchants take together.
const largeMerchantShare = 0.4

// moveToLargeMerchants gives the large merchants their share of payments at terminals.
func (g Generator) moveToLargeMerchants(payments []Payment) {
	if g.LargeMerchants == 0 {
		return
	}
	r := g.newRand(largeMerchantStream)
	for i := range payments {
		g.maybeMoveToLargeMerchant(r, &payments[i])
	}
}

func (g Generator) maybeMoveToLargeMerchant(r *rand.Rand, p *Payment) {
	if g.LargeMerchants > 0 && r.Float64() < largeMerchantShare {
		p.Terminal, p.isOnline = uint32(g.Terminals+r.IntN(g.LargeMerchants)), true
	}
}
