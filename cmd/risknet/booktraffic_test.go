//go:build guides

package main

import (
	"fmt"
	"math/rand/v2"
	"strconv"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

const bookedMerchants = 4

// bookedPayment is a line in an acquirer's own books. The stories state these values; no rule derives them.
type bookedPayment struct {
	card              int
	yuan, largestYuan int64 // the amount that was charged, and the largest that was checked
	result, finding   string
	advice            string // the strictest, unless it is allow
	declines          int64  // of checks that were not denied
	order             *bookedOrder
}

func (p bookedPayment) isFraud() bool {
	return p.finding == "charged_back" || p.finding == "confirmed_fraud"
}

// A story is the life of one order. A step is "PHASE YUAN CARD", or an outcome. "declined@1" has the time at which
// step 1 (from 0) was sent; other outcomes have none, like those of the libraries.
type story struct {
	weight   int
	steps    string
	payments []bookedPayment
}

var stories = []story{
	{20, "pre 50 0, approved, approved", []bookedPayment{{yuan: 50, result: "approved"}}},
	{6, "pre 120 0, in 100 0, approved, post 100 0", []bookedPayment{{yuan: 100, largestYuan: 120, result: "approved"}}},
	{4, "pre 70 0, pre 70 0, wait, approved@2", []bookedPayment{{yuan: 70, result: "approved"}}},
	{4, "pre 80 0, declined, declined", []bookedPayment{{yuan: 80, result: "declined", declines: 1}}},
	{3, "pre 85 0, declined, pre 85 0, declined", []bookedPayment{{yuan: 85, result: "declined", declines: 2}}},
	{3, "pre 90 0, declined, pre 90 0, approved, declined", []bookedPayment{{yuan: 90, result: "approved", declines: 1}}},
	{3, "pre 95 0, declined@1, pre 95 0, declined@1", []bookedPayment{{yuan: 95, declines: 1}}},
	{3, "pre 300 0, declined, pre 300 1, approved, declined, charged_back, charged_back", []bookedPayment{
		{yuan: 300, result: "declined", declines: 1}, {card: 1, yuan: 300, result: "approved", finding: "charged_back"}}},
	{3, "pre 310 0, wait, pre 310 1, approved@3, declined@1", []bookedPayment{
		{yuan: 310, result: "declined", declines: 1}, {card: 1, yuan: 310, result: "approved"}}},
	{2, "pre 400 0, approved, pre 400 1, declined, approved, confirmed_fraud", []bookedPayment{
		{yuan: 400, result: "approved", finding: "confirmed_fraud"}, {card: 1, yuan: 400, result: "declined", declines: 1}}},
	{2, "pre 500 0, approved, pre 500 0, declined", []bookedPayment{
		{yuan: 500, result: "approved"}, {yuan: 500, result: "declined", declines: 1}}},
	{2, "pre 600 0, declined, pre 700 0, approved, refund 700 0", []bookedPayment{
		{yuan: 600, result: "declined", declines: 1}, {yuan: 700, result: "approved"}}},
	{2, "pre 60 0, in 60 0, approved, charged_back, confirmed_good, charged_back", []bookedPayment{
		{yuan: 60, result: "approved", finding: "confirmed_good"}}},
	{1, "pre 200 0, verify 200 0, pre 200 0, approved, confirmed_fraud, charged_back", []bookedPayment{
		{yuan: 200, result: "approved", finding: "confirmed_fraud", advice: "step_up"}}},
	{2, "pre 1500 0, pre 1500 0, pre 1500 0, declined", []bookedPayment{{yuan: 1500, result: "declined", advice: "deny"}}},
	{1, "pre 1600 0, pre 1600 0, declined, confirmed_good", []bookedPayment{
		{yuan: 1600, result: "declined", finding: "confirmed_good", advice: "deny"}}},
}

// bookedOrder has a customer of its own. All merchants use the same transaction ids, and a few kiosks.
type bookedOrder struct {
	number int
	steps  []string
}

func (o *bookedOrder) id() string       { return fmt.Sprint("T-", o.number/bookedMerchants) }
func (o *bookedOrder) merchant() string { return fmt.Sprint("0102/", 4711+o.number%bookedMerchants) }
func (o *bookedOrder) phone() string    { return strconv.Itoa(13905710001 + 7*o.number) }
func (o *bookedOrder) device() string   { return fmt.Sprint("a8f5f167f44f496", o.number%7) }

func (o *bookedOrder) card(index int) string {
	digits, sum := fmt.Sprintf("622202%09d", 1000+2*o.number+index), 0
	for i, digit := range digits {
		value := int(digit-'0') * (2 - i%2)
		sum += value/10 + value%10
	}
	return digits + strconv.Itoa((10-sum%10)%10)
}

// request returns the check of a step, or nil for an outcome.
func (o *bookedOrder) request(step string) *apiv1.CheckRequest {
	p := &apiv1.Payment{TransactionId: o.id(), Currency: "CNY"}
	var card int
	if _, err := fmt.Sscan(step, &p.Phase, &p.Amount, &card); err != nil {
		return nil
	}
	p.Amount *= 100
	if p.Phase == "refund" {
		p.Phase, p.Refund = "post", true
	}
	if p.Phase == "post" {
		p.TimeMs = time.Now().UnixMilli()
	}
	return &apiv1.CheckRequest{Payment: p, Subjects: []*apiv1.Subject{
		o.payee(),
		{Role: "payer", Kind: "phone", Value: o.phone()},
		{Role: "payer", Kind: "card", Value: o.card(card)},
		{Role: "payer", Kind: "device", Value: o.device()},
	}}
}

func (o *bookedOrder) payee() *apiv1.Subject {
	return &apiv1.Subject{Role: "payee", Kind: "merchant", Value: o.merchant()}
}

type books []bookedPayment

func generateOrders(random *rand.Rand, checks int) (orders []*bookedOrder, all books) {
	var weighted []story
	for _, s := range stories {
		for range s.weight {
			weighted = append(weighted, s)
		}
	}
	for checks > 0 {
		s := weighted[random.IntN(len(weighted))]
		order := &bookedOrder{number: len(orders), steps: strings.Split(s.steps, ", ")}
		orders = append(orders, order)
		for _, p := range s.payments {
			p.order, p.largestYuan = order, max(p.yuan, p.largestYuan)
			all = append(all, p)
		}
		checks -= strings.Count(s.steps, "pre ") + strings.Count(s.steps, "in ")
	}
	return orders, all
}

func (b books) where(matches func(bookedPayment) bool) (found books) {
	for _, p := range b {
		if matches(p) {
			found = append(found, p)
		}
	}
	return found
}

func (b books) total() (sum bookedPayment) {
	for _, p := range b {
		sum.yuan += p.yuan
		sum.largestYuan += p.largestYuan
		sum.declines += p.declines
	}
	return sum
}

// export returns the books as CSV. Two exports overlap, so every tenth row is there twice.
func (b books) export() string {
	var text strings.Builder
	text.WriteString("transaction_id,time,payee.merchant,payer.card,payer.phone,payer.device,amount_decimal,currency,fraud\n")
	start := time.Now().Add(-24 * time.Hour)
	for i, p := range b {
		label, o := "0", p.order
		if p.isFraud() {
			label = "1"
		} else if p.result == "declined" && p.finding == "" {
			label = "Refused"
		}
		at := start.Add(time.Duration(i) * time.Second).Format(time.RFC3339)
		row := fmt.Sprintf("%s,%s,%s,%s,%s,%s,%d.00,CNY,%s\n", o.id(), at, o.merchant(), o.card(p.card), o.phone(), o.device(), p.yuan, label)
		text.WriteString(row)
		if i%10 == 0 {
			text.WriteString(row)
		}
	}
	return text.String()
}
