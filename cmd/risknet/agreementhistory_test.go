//go:build guides

package main

import (
	"fmt"
	"math/rand/v2"
	"slices"
	"time"
)

const agreementInstitutions = 15

// settlingRuns is the number of hourly runs between two hours with payments. A report, the testimony about it
// and its downgrade take one to three runs, depending on which institution happens to run first.
const settlingRuns = 3

// labeledPayment is one payment of the history that both real nodes and replay see.
type labeledPayment struct {
	id, story         string
	institution       int
	merchant, account string // one of them names the payee
	phone             string
	at                time.Time
	confirmedAt       time.Time // zero unless it is a fraud
}

const labeledColumns = "transaction_id,time,payee.merchant,payee.account,payer.phone,amount_decimal,currency"

func (p labeledPayment) row() string {
	return fmt.Sprintf("%s,%s,%s,%s,%s,80.00,CNY", p.id, p.at.Format(time.RFC3339), p.merchant, p.account, p.phone)
}

// paymentWave is a number of payments to one payee. Its institutions take turns.
type paymentWave struct {
	count, fraudPercent int
	first, last         int // institutions
	from, to            int // percent of the reporting period; both are 0 for the day nine days before it
}

// payeeStories each happen at a merchant and at an account.
var payeeStories = []struct {
	name  string
	waves []paymentWave
	want  string // the strictest and the last advice, which show that the story has played out
}{
	{"strong reports", []paymentWave{{9, 100, 0, 2, 0, 30}, {20, 100, 0, 14, 20, 100}}, "deny deny"},
	{"weak reports", []paymentWave{{15, 100, 0, 14, 0, 100}}, "step_up step_up"},
	{"two victims of a new payee", []paymentWave{{2, 100, 3, 3, 0, 20}, {10, 0, 3, 6, 10, 100}}, "step_up step_up"},
	{"one victim among many", []paymentWave{{12, 0, 4, 4, 0, 0}, {1, 100, 4, 4, 0, 20}, {8, 0, 0, 14, 0, 100}}, "allow allow"},
	{"few witnesses", []paymentWave{{5, 0, 2, 6, 0, 0}, {2, 100, 0, 1, 0, 30}, {12, 0, 2, 6, 0, 100}}, "step_up step_up"},
	{"witnesses against weak reports", []paymentWave{{13, 0, 2, 14, 0, 0}, {2, 100, 0, 1, 0, 30}, {20, 0, 2, 14, 0, 100}}, "observe observe"},
	{"witnesses against a strong report", []paymentWave{{13, 0, 0, 12, 0, 0}, {2, 100, 13, 13, 0, 30}, {20, 0, 0, 12, 0, 100}}, "observe observe"},
	{"late witnesses", []paymentWave{{13, 0, 2, 14, -134, -124}, {2, 100, 0, 1, 0, 10}, {20, 0, 2, 14, 50, 100}}, "step_up observe"},
	{"witnesses that turn accuser", []paymentWave{{15, 0, 0, 14, 0, 0}, {30, 50, 0, 14, 0, 100}}, ""},
	{"a mixed payee", []paymentWave{{6, 0, 7, 9, 0, 0}, {30, 40, 7, 10, 0, 100}}, ""},
}

// generateLabeledPayments returns payments in the order of time. The reporting period begins at start.
func generateLabeledPayments(seed uint64, start time.Time, hours int) (payments []labeledPayment) {
	random := rand.New(rand.NewPCG(seed, 0))
	// Real runs take time, so nothing else happens around the full hour.
	timeInHour := func(hour int) time.Time {
		hour -= hour % settlingRuns
		return start.Add(time.Duration(hour)*time.Hour + time.Duration(600+random.IntN(2400))*time.Second)
	}
	for payee := range 2 * len(payeeStories) {
		story := payeeStories[payee/2]
		for _, wave := range story.waves {
			for i := range wave.count {
				p := labeledPayment{id: fmt.Sprint("T-", len(payments)), story: story.name}
				p.institution = wave.first + i%(wave.last-wave.first+1)
				p.phone = fmt.Sprintf("139057%02d%03d", p.institution, 100+random.IntN(200))
				if payee%2 == 0 {
					p.merchant = fmt.Sprint("0102/", 4700+payee)
				} else {
					p.account = fmt.Sprint("0102/", 58204700+payee)
				}
				hour := random.IntN(24) - 9*24
				if wave.to != 0 {
					hour = hours * (wave.from + random.IntN(wave.to-wave.from)) / 100
				}
				p.at = timeInHour(hour)
				if random.IntN(100) < wave.fraudPercent {
					p.confirmedAt = timeInHour(hour + settlingRuns*(1+random.IntN(2)))
				}
				payments = append(payments, p)
			}
		}
	}
	slices.SortStableFunc(payments, func(a, b labeledPayment) int { return a.at.Compare(b.at) })
	return payments
}
