package main

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

// namedListsProtocol is the protocol of the first release with named lists, attempts in the saved
// counters, risknet-export and notes at the desk. The script skips these for an older program.
const namedListsProtocol = 10

// outcomesRule is a rule of the hub that needs protocol 10. A node counts only the facts that a rule reads.
const outcomesRule = `  - id: bad-history
    phase: [pre, in]
    when: payer.declined_count_30d > 5 || payer.fraud_count_30d > 5 || payer.refund_count_30d > 5 || payer.refund_amount_30d > 50000
    advice: step_up
    reason: {en: Many failed payments., zh: 失败交易过多。}
    mode: shadow
`

// namedListRule is appended to ownRules.
const namedListRule = `  - id: grey-payee
    phase: [pre, in]
    when: '"grey" in payee.lists && !("vip" in payee.lists)'
    advice: step_up
    brake: off
    reason: {en: The payee is on our grey list., zh: 收款方在本机构灰名单内。}
    mode: on
`

// The merchants of importNamedLists.
const (
	greyMerchant    = "0189/8101"
	vipMerchant     = "0189/8102" // on both lists
	removedMerchant = "0189/8103" // only in the first version of the grey list
)

func (s *fixtureBuilder) useProtocol10() {
	s.importNamedLists()
	s.run("hub", "", "rules", "publish", "--here", "--no-trial", "--yes", s.writeFile("own.yaml", ownRules+namedListRule))
	s.makeAttempts()
}

func (s *fixtureBuilder) importNamedLists() {
	for _, list := range []struct{ name, merchants string }{
		{"list:grey", greyMerchant + "\n" + removedMerchant},
		{"list:grey", greyMerchant + "\n" + vipMerchant},
		{"list:vip", vipMerchant},
	} {
		s.run("hub", list.merchants+"\n", "list", "import", "--kind", "merchant", "--only-here", list.name, "--expires", "365d", "--sync", "--yes", "-")
	}
}

// The parties of every attempt.
const (
	retryingPayer = "retrying@fixture.example"
	retriedPayee  = "0189/8200"
)

// attempt is a check of a payment in HKD.
type attempt struct{ transaction, account, phase, amount string }

// The attempts that a test repeats after it has opened the data.
var (
	firstAttempt    = attempt{"A-order", "0189/62001", "in", "1000"}
	secondAttempt   = attempt{"A-order", "0189/62002", "in", "1000"}
	approvedAttempt = attempt{"A-approved", "0189/62001", "in", "4000"}
	preAttempt      = attempt{"A-pre", "0189/62001", "pre", "8000"}
)

// makeAttempts leaves payments that only the table of attempts can tell from their repetitions. It
// also records two declines, a fraud and a refund.
func (s *fixtureBuilder) makeAttempts() {
	for _, a := range []attempt{firstAttempt, secondAttempt, preAttempt} {
		s.checkAttempt(a)
	}
	for _, ended := range []struct {
		attempt
		outcome string
	}{
		{approvedAttempt, "approved"},
		{attempt{"A-declined-1", "0189/62001", "in", "10"}, "declined"},
		{attempt{"A-declined-2", "0189/62001", "in", "20"}, "declined"},
		{attempt{"A-fraud", "0189/62001", "in", "500"}, "charged_back"},
	} {
		s.checkAttempt(ended.attempt)
		s.retry(hubAppProfile, "decision", "outcome", ended.outcome, "--transaction", ended.transaction)
	}
	s.checkAttempt(attempt{"A-refund", "0189/62001", "post", "200"}, "--refund")
}

func (s *fixtureBuilder) checkAttempt(a attempt, flags ...string) {
	args := []string{
		"check", "--transaction-id", a.transaction, "--phase", a.phase, "--amount", a.amount, "--currency", "HKD",
		"--subject", "payer.email=" + retryingPayer, "--subject", "payer.account=" + a.account, "--subject", "payee.merchant=" + retriedPayee,
	}
	s.run(hubAppProfile, "", append(args, flags...)...)
}

// readProtocol10 records what useProtocol10 has left.
func (s *surveyor) readProtocol10(localClient *client.Client) {
	for _, merchant := range []string{greyMerchant, vipMerchant, removedMerchant} {
		s.readAdvice(localClient, "payee.merchant", merchant)
	}
	s.readCounters(localClient, retryingPayer)
	for _, refund := range s.findChecks(localClient, &apiv1.ListDecisionsRequest{TransactionId: "A-refund", WithRefunds: true}) {
		s.addMessage(factCheck+" A-refund", refund)
	}
}
