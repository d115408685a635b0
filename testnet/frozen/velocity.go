package main

import (
	"fmt"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

// velocityRules are appended to the other own rules. A node counts only what a rule reads, so they read
// every kind of counter.
const velocityRules = `  - id: shared-device
    phase: [pre, in]
    when: device.parties_24h >= 3 && device.count_30d >= 3
    advice: step_up
    brake: off
    reason: {en: Many payers use this device., zh: 多人使用同一设备。}
    mode: on
  - id: monthly-limit
    phase: [pre, in]
    when: payment.currency == "SGD" && payer.amount_30d + payment.amount > 100000
    advice: limit
    limit: 100000 - payer.amount_30d
    brake: off
    reason: {en: Above 1000 dollars a month., zh: 单月超过一千新元。}
    mode: on
  - id: payee-history
    phase: [pre, in]
    when: |
      payee.count_30d > 1000 || payee.amount_30d > 9000000 || payee.parties_30d > 1000 ||
      payee.paid_count_today > 1000 || payee.paid_amount_today > 9000000 || payee.declined_count_30d > 50 ||
      payee.fraud_count_30d > 50 || payee.refund_count_30d > 50 || payee.refund_amount_30d > 9000000
    advice: step_up
    reason: {en: The payee has an unusual history., zh: 收款方历史交易异常。}
    mode: shadow
  - id: card-testing
    phase: [pre, in]
    when: card.declined_count_30d > 5 || card.amount_30d > 9000000 || ip.count_30d > 50 || ip.parties_30d > 50
    advice: step_up
    reason: {en: A card or an address is used often., zh: 卡或地址使用频繁。}
    mode: shadow
  - id: broken-habit
    phase: [pre, in]
    when: payer.signs_7d >= 2 || payee.habit_payments >= 10 && payee.excess > 900
    advice: step_up
    reason: {en: The payment is unlike the earlier ones., zh: 交易与以往不同。}
    mode: shadow
`

// The subjects of fillCounters. Their payments are in SGD, unless a comment says otherwise.
const (
	monthlyPayer = "monthly@fixture.example" // pays 20 days ago, 3 days ago and today
	quietPayee   = "0189/8601"               // has an outcome of each kind, and a refund
	busyPayee    = "0189/8602"               // has so many payments that the node keeps buckets instead of a list
	sharedDevice = "fixture-shared"
	sharedIP     = "198.18.0.7"
	testedCard   = "5105105105105100"
)

const (
	busyPayments = 150 // and one in MYR
	busyPayers   = 75
)

// outcomeKinds lists every result of a payment. fillCounters has one payment for each, named by outcomePayment.
var outcomeKinds = []string{"approved", "declined", "charged_back", "confirmed_fraud", "confirmed_good"}

func outcomePayment(outcome string) string { return "V-" + outcome }

func outcomePayer(outcome string) string { return outcome + "@fixture.example" }

// namedPayment has a payer with only a name, and a device with the payer's role.
const namedPayment = "V-named"

// fillCounters publishes velocityRules, and makes payments that fill each counter.
func (s *fixtureBuilder) fillCounters() {
	set := ownRules + namedListRule + dutyRules + velocityRules
	s.run("hub", "", "rules", "publish", "--here", "--no-trial", "--yes", s.writeFile("own.yaml", set))
	s.payOverMonth()
	s.payWithEachOutcome()
	s.payBusyPayee()
	s.checkPayment(namedPayment, "--subject", "payer.person=name/张伟", "--subject", "payer.device=fixture-tablet",
		"--subject", "payee.merchant="+unlistedMerchant)
}

func (s *fixtureBuilder) payOverMonth() {
	table := "transaction_id,time,payer.email,payee.merchant,amount,currency\n"
	for _, payment := range []struct{ daysAgo, amount int }{{20, 40000}, {3, 20000}} {
		at := time.Now().AddDate(0, 0, -payment.daysAgo).UTC().Format(time.RFC3339)
		table += fmt.Sprintf("V-month-%d,%s,%s,%s,%d,SGD\n", payment.daysAgo, at, monthlyPayer, quietPayee, payment.amount)
	}
	s.run(hubAppProfile, "", "check", "--file", s.writeFile("month.csv", table))
	s.run(hubAppProfile, "", "check", "--transaction-id", "V-month-0", "--phase", "in", "--amount", "10000", "--currency", "SGD",
		"--subject", "payer.email="+monthlyPayer, "--subject", "payee.merchant="+quietPayee)
}

// payWithEachOutcome has five payers use one card, one device and one address.
func (s *fixtureBuilder) payWithEachOutcome() {
	for _, outcome := range outcomeKinds {
		s.run(hubAppProfile, "", "check", "--transaction-id", outcomePayment(outcome), "--phase", "in", "--amount", "1000", "--currency", "SGD",
			"--subject", "payer.email="+outcomePayer(outcome), "--subject", "payee.merchant="+quietPayee,
			"--subject", "card="+testedCard, "--subject", "device="+sharedDevice, "--subject", "ip="+sharedIP)
		s.retry(hubAppProfile, "decision", "outcome", outcome, "--transaction", outcomePayment(outcome), "--note", "fixture 示例")
	}
	s.run(hubAppProfile, "", "check", "--transaction-id", "V-refund", "--phase", "post", "--refund", "--amount", "300", "--currency", "SGD",
		"--subject", "payer.email="+outcomePayer("approved"), "--subject", "payee.merchant="+quietPayee)
}

func (s *fixtureBuilder) payBusyPayee() {
	var rows []string
	for i := range busyPayments {
		rows = append(rows, fmt.Sprintf("V-busy-%d,busy-%d@fixture.example,%s,%d,SGD", i, i%busyPayers, busyPayee, 100+i))
	}
	s.checkPayments(append(rows, "V-busy-abroad,busy-0@fixture.example,"+busyPayee+",7000,MYR"))
}

// readVelocity records what fillCounters has left.
func (s *surveyor) readVelocity(localClient *client.Client) {
	for _, subject := range []struct{ field, value, currency string }{
		{"payer.email", monthlyPayer, "SGD"},
		{"payer.email", outcomePayer("confirmed_fraud"), "SGD"},
		{"payee.merchant", quietPayee, "SGD"},
		{"payee.merchant", busyPayee, "SGD"},
		{"payee.merchant", busyPayee, "MYR"},
		{"device", sharedDevice, "SGD"},
		{"ip", sharedIP, "SGD"},
		{"card", testedCard, "SGD"},
	} {
		s.readAllCounters(localClient, subject.field, subject.value, subject.currency)
	}
	s.readAdvice(localClient, "device", sharedDevice)
	transactions := []string{namedPayment}
	for _, outcome := range outcomeKinds {
		transactions = append(transactions, outcomePayment(outcome))
	}
	for _, transaction := range transactions {
		for _, found := range s.findChecks(localClient, &apiv1.ListDecisionsRequest{TransactionId: transaction}) {
			s.addMessage(factCheck+" "+transaction, found)
		}
	}
}

// readAllCounters records every counter of a subject, under its role if it has one, or else under its kind.
func (s *surveyor) readAllCounters(localClient *client.Client, field, value, currency string) {
	answer := s.check(localClient, map[string]string{field: value, "currency": currency})
	decision, err := localClient.Decision(s.ctx, answer.GetDecisionId())
	s.addError(err)
	about, _, _ := strings.Cut(field, ".")
	for _, facts := range decision.GetFacts() {
		if facts.About != about {
			continue
		}
		subject := fmt.Sprintf(" of %s in %s", value, currency)
		s.addFact(factPaidToday+subject, map[string]any{"count": facts.PaidCountToday, "amount": facts.PaidAmountToday})
		s.addFact(factCounters+subject, map[string]any{
			"count": longWindows(facts.Count), "amount": longWindows(facts.Amount), "parties": longWindows(facts.Parties),
			"declined": longWindows(facts.DeclinedCount), "frauds": longWindows(facts.FraudCount),
			"refunds": longWindows(facts.RefundCount), "refunded": longWindows(facts.RefundAmount), "signs": facts.Signs,
			"habit_payments": facts.HabitPayments, "habit_mean": facts.HabitMean, "habit_spread": facts.HabitSpread,
		})
	}
}
