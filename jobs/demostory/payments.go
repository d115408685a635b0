// Package demostory makes up what the demo shows: institutions, merchants, payments and notes.
//
// Most payments go to honest merchants. Each day a false shop opens, and cheats customers
// of all institutions. Three accounts are stolen each day, and used at honest merchants. The package
// says only what happens. Which payments are stopped is left to the nodes.
package demostory

import (
	"fmt"
	"math"
	"math/rand/v2"
	"slices"
	"time"
)

// Payment is a made-up payment, and the truth about it.
type Payment struct {
	Order    string
	At       time.Time
	Payer    int
	Merchant Merchant
	Amount   int64 // in fen
	Channel  string

	IsFraud bool
	// IsSilent marks a fraud of which the victim never complains.
	IsSilent bool
	// KnownAt is when the payer's institution can learn the truth.
	KnownAt time.Time
}

const (
	seed   = 20250601
	payers = 3000

	honestPaymentsPerDay = 2500

	falseShopPaymentsPerDay = 15
	// deliveredShare is the share of orders that a false shop delivers. These are good payments.
	deliveredShare = 0.1
	// silentShare is the share of a false shop's victims who never complain.
	silentShare = 0.5

	paymentsPerStolenAccount = 2

	// Median amounts, in yuan.
	honestAmount, falseShopAmount, stolenAmount = 45, 400, 1500

	soonestKnown, latestKnown = 12 * time.Hour, 36 * time.Hour
)

// PrintedCodeChannel is the only channel that is not online.
const PrintedCodeChannel = "qr_static"

// Channels lists the channels of the payments, the online ones first.
var Channels = []string{"app", "mini_program", "web", PrintedCodeChannel}

// World has the parameters in which measurements differ from the demo.
type World struct {
	Seed                 uint64
	FalseShopDays        int // how long a false shop trades
	StolenAccountsPerDay int
	// FriendlyFraudsPerDay is the number of payments at honest merchants that the payer wrongly disputes.
	FriendlyFraudsPerDay int
}

// DemoWorld returns the world of the demo.
func DemoWorld() World { return World{Seed: seed, FalseShopDays: 8, StolenAccountsPerDay: 3} }

// Day returns a day of [DemoWorld].
func Day(start time.Time, number int) []Payment { return DemoWorld().Day(start, number) }

// Day returns the payments of a day in the order of time. Day 0 begins at start, and earlier days are
// negative. The same number always gives the same payments, at the same times of day.
func (w World) Day(start time.Time, number int) []Payment {
	d := &day{midnight: start.AddDate(0, 0, number), random: rand.New(rand.NewPCG(w.Seed, uint64(number)))}
	for range honestPaymentsPerDay {
		d.add(d.honestMerchant(), honestAmount, Channels)
	}
	for opened := number - w.FalseShopDays + 1; opened <= number; opened++ {
		d.addFalseShop(falseShop(opened))
	}
	for range w.StolenAccountsPerDay {
		d.addStolenAccount()
	}
	for range w.FriendlyFraudsPerDay {
		d.add(d.honestMerchant(), honestAmount, Channels).IsFraud = true
	}
	slices.SortStableFunc(d.payments, func(a, b Payment) int { return a.At.Compare(b.At) })
	for i := range d.payments {
		d.payments[i].Order = fmt.Sprintf("D%s-%04d", d.midnight.Format("0102"), i+1)
	}
	return d.payments
}

type day struct {
	midnight time.Time
	random   *rand.Rand
	payments []Payment
}

// add appends a good payment of a random payer. The result is valid until the next call.
func (d *day) add(merchant Merchant, medianYuan float64, channels []string) *Payment {
	at := d.midnight.Add(d.timeOfDay())
	d.payments = append(d.payments, Payment{
		At:       at,
		Payer:    d.random.IntN(payers),
		Merchant: merchant,
		Amount:   int64(math.Ceil(100 * medianYuan * math.Exp(d.random.NormFloat64()))),
		Channel:  channels[d.random.IntN(len(channels))],
		KnownAt:  at.Add(soonestKnown + time.Duration(d.random.Int64N(int64(latestKnown-soonestKnown)))),
	})
	return &d.payments[len(d.payments)-1]
}

// timeOfDay returns most times around three in the afternoon.
func (d *day) timeOfDay() time.Duration {
	hour := math.Mod(24+15+5*d.random.NormFloat64(), 24)
	return time.Duration(hour * float64(time.Hour)).Truncate(time.Second)
}

// honestMerchant prefers the first merchants, so that a few are large.
func (d *day) honestMerchant() Merchant {
	draw := d.random.Float64()
	return Merchant(draw * draw * honestMerchants)
}

func (d *day) addFalseShop(shop Merchant) {
	for range falseShopPaymentsPerDay {
		p := d.add(shop, falseShopAmount, Channels[:len(Channels)-1])
		p.IsFraud = d.random.Float64() >= deliveredShare
		p.IsSilent = p.IsFraud && d.random.Float64() < silentShare
	}
}

func (d *day) addStolenAccount() {
	victim := d.random.IntN(payers)
	for range paymentsPerStolenAccount {
		p := d.add(d.honestMerchant(), stolenAmount, Channels)
		p.Payer, p.IsFraud = victim, true
	}
}
