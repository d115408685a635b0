package main

import (
	"fmt"
	"maps"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// dutiesProtocol is the protocol of the first release with duties, witnesses, rulings and identity
// checks that name a payment. The script skips these for an older program.
const dutiesProtocol = 11

// dutyRules are appended to ownRules and namedListRule. The second rule makes the node count payees.
const dutyRules = `  - id: medium-score
    phase: [pre, in]
    when: facts.score == 600
    advice: delay_settlement
    brake: off
    reason: {en: The score is raised., zh: 评分偏高。}
    mode: on
  - id: busy-payee
    phase: [pre, in]
    when: payee.count_24h > 1000 && payee.amount_24h > 0
    advice: step_up
    reason: {en: The payee is paid often., zh: 收款方交易频繁。}
    mode: shadow
`

// The subjects of useProtocol11.
const (
	witnessedMerchant  = "0189/8401"
	ruledMerchant      = "0189/8402" // listed again without new evidence
	supersededMerchant = "0189/8403" // listed again with new evidence
	revisedMerchant    = "0189/8404" // revised after the exception, without becoming stricter
	tightenedMerchant  = "0189/8405" // became stricter after the exception
	enforcedMerchant   = "0189/8406" // has an exception and later --here advice
	clearedMerchant    = "0189/8407" // the payee of a released false positive
	dutiesMerchant     = "0189/8408"
	unlistedMerchant   = "0189/8409"
	twoWayCustomer     = "two-way@fixture.example" // pays once, and is paid twice
)

// The transaction ids of useProtocol11.
const (
	dutiesPayment    = "D-duties"
	releasedPayment  = "D-released"
	correctedPayment = "D-corrected"
	uncheckedPayment = "D-unchecked"
	approvedPayment  = "D-approved"
	verifiedPayment  = "I-verified"
	completedPayment = "I-completed" // verified, then approved
	revokedPayment   = "I-revoked"   // verified, then confirmed as fraud
	failedPayment    = "I-failed"    // verified, then failed a second identity check
	terminalPayment  = "I-terminal"  // verified without a device
)

func (s *fixtureBuilder) useProtocol11() {
	s.run("hub", "", "rules", "publish", "--here", "--no-trial", "--yes", s.writeFile("own.yaml", ownRules+namedListRule+dutyRules))
	s.admitTrustedReporter()
	s.testify()
	s.makeRulings()
	s.reportAfterExceptions()
	s.releaseFalsePositive()
	s.verifyPayments()
	s.recordLateFindings()
	s.payAndReceive()
	s.reportMerchant("hub", dutiesMerchant)
	s.checkPayment(dutiesPayment, "--subject", "payee.merchant="+dutiesMerchant, "--fact", "score=600")
}

// trustedReporter is the profile of a member without errors. The other members have lost weight by now.
const trustedReporter = "fifth"

func (s *fixtureBuilder) admitTrustedReporter() {
	key := s.networkPath("profiles", trustedReporter+".key")
	s.run("", "", "key", "new", "--out", key)
	institution := s.parseReply(s.run("hub", "", "institution", "admit", "--name", "示例银行", "--reporter-key", key+".pub"))
	s.copyProfile("member-1", trustedReporter, map[string]string{
		"signing_key": trustedReporter + ".key", "reporter": institution.Reporter, "outbox": "", "sealing_keys": "",
	})
	s.addSealingKey(trustedReporter)
}

// reportMerchant reports a merchant, and returns the id of its first listing.
func (s *fixtureBuilder) reportMerchant(profile, merchant string, flags ...string) string {
	s.run(profile, merchant+"\n", append([]string{"list", "import", "--kind", "merchant", "--code", "12", "--yes", "-"}, flags...)...)
	result := s.parseReply(s.run(hubAppProfile, "", "list", "get", "--kind", "merchant", merchant))
	if s.err == nil && len(result.Listings) == 0 {
		s.err = fmt.Errorf("%s is not listed", merchant)
	}
	if s.err != nil {
		return ""
	}
	return result.Listings[0].ID
}

// testify makes the hub a witness against a weak report.
func (s *fixtureBuilder) testify() {
	s.reportMerchant(trustedReporter, witnessedMerchant, "--tier", "1", "--advice", "step_up")
	paidAt := time.Now().AddDate(0, 0, -3).UTC().Format(time.RFC3339)
	file := s.writeFile("undisputed.csv", "transaction_id,time,payer.email,payee.merchant,amount,currency\n"+
		"D-undisputed,"+paidAt+",satisfied@fixture.example,"+witnessedMerchant+",5000,HKD\n")
	s.run("hub", "", "decision", "report", "--file", file, "--subject", "payee.merchant", "--yes")
}

// makeRulings leaves a ruling that a new listing has inherited, and one that new evidence has superseded.
func (s *fixtureBuilder) makeRulings() {
	for _, merchant := range []string{ruledMerchant, supersededMerchant} {
		listing := s.reportMerchant(trustedReporter, merchant, "--reference", "case-1")
		opened := s.parseReply(s.run("third", "", "complaint", "open", "--own", "--listing", listing, "--ground", "wrong_facts"))
		for _, complaint := range opened.Complaints {
			s.run(trustedReporter, "", "complaint", "answer", complaint.ID, "--confirm", "facts_checked", "--note", "fixture")
			s.run("hub", "", "complaint", "decide", complaint.ID, "--at-most", "observe", "--note", "fixture")
		}
	}
	s.run(trustedReporter, "", "list", "lift", "--kind", "merchant", ruledMerchant, "--yes")
	s.reportMerchant(trustedReporter, ruledMerchant, "--reference", "case-1")
	s.reportMerchant(trustedReporter, supersededMerchant, "--reference", "case-2")
}

// reportAfterExceptions revises listings that have exceptions. Only the evidence that is stored with an
// exception shows whether a revision is stricter.
func (s *fixtureBuilder) reportAfterExceptions() {
	for _, merchant := range []string{revisedMerchant, tightenedMerchant, enforcedMerchant} {
		s.reportMerchant("hub", merchant, "--level", "2")
		s.run("hub", "", "override", "put", "--kind", "merchant", "--advice", "observe", "--expires", "170d", "--comment", "fixture", merchant)
	}
	s.reportMerchant("hub", revisedMerchant, "--level", "2", "--note", "revised")
	s.reportMerchant("hub", tightenedMerchant, "--level", "1")
	s.reportMerchant("hub", enforcedMerchant, "--level", "2", "--here", "deny")
}

// releaseFalsePositive takes the three steps that "decision show" prints.
func (s *fixtureBuilder) releaseFalsePositive() {
	listing := s.reportMerchant(trustedReporter, clearedMerchant, "--level", "1", "--tier", "3")
	decision := s.parseReply(s.checkPayment(releasedPayment,
		"--subject", "payer.email=released@fixture.example", "--subject", "payee.merchant="+clearedMerchant)).DecisionID
	s.retry(hubAppProfile, "decision", "outcome", "confirmed_good", "--decision", decision)
	s.run("hub", "", "complaint", "open", "--listing", listing, "--ground", "wrong_facts")
	s.run("hub", "", "override", "put", "--decision", decision, "--advice", "allow", "--comment", "false positive")
}

// verifiedSubjects returns the subjects of a payment that gets step_up from namedListRule. Each payment
// has its own payer, and its own device or terminal.
func verifiedSubjects(transaction string) map[string]string {
	name := strings.ToLower(transaction)
	if transaction == terminalPayment {
		return map[string]string{"payer.email": name + "@fixture.example", "payee.terminal": "0189/T-1", "payee.merchant": greyMerchant}
	}
	return map[string]string{"payer.email": name + "@fixture.example", "device": "fixture-" + name, "payee.merchant": greyMerchant}
}

// verifyPayments records identity checks that name a payment, and the outcomes that restrict or end them.
func (s *fixtureBuilder) verifyPayments() {
	for _, transaction := range []string{verifiedPayment, completedPayment, revokedPayment, failedPayment, terminalPayment} {
		var flags []string
		subjects := verifiedSubjects(transaction)
		for _, field := range slices.Sorted(maps.Keys(subjects)) {
			flags = append(flags, "--subject", field+"="+subjects[field])
		}
		s.checkPayment(transaction, flags...)
		attest := []string{"attest", "add", "--transaction-id", transaction, "--amount", "1000", "--currency", "HKD"}
		s.run(hubAppProfile, "", slices.Concat(attest, flags, []string{"--identity", "passed"})...)
		s.checkPayment(transaction, flags...)
		if transaction == failedPayment {
			s.run(hubAppProfile, "", slices.Concat(attest, flags, []string{"--identity", "failed"})...)
		}
	}
	s.retry(hubAppProfile, "decision", "outcome", "approved", "--transaction", completedPayment)
	s.retry(hubAppProfile, "decision", "outcome", "confirmed_fraud", "--transaction", revokedPayment)
}

// recordLateFindings corrects a finding, and records a dated finding about a payment without a decision.
func (s *fixtureBuilder) recordLateFindings() {
	s.checkPayment(correctedPayment, "--subject", "payee.merchant="+unlistedMerchant)
	s.retry(hubAppProfile, "decision", "outcome", "confirmed_fraud", "--transaction", correctedPayment)
	s.run(hubAppProfile, "", "decision", "outcome", "confirmed_good", "--transaction", correctedPayment)
	paidOn := time.Now().AddDate(0, 0, -10).Format(time.DateOnly)
	file := s.writeFile("findings.csv", "transaction_id,result,time,transaction_date,payer.email,payee.merchant\n"+
		uncheckedPayment+",confirmed_fraud,"+pastDate()+","+paidOn+",victim@fixture.example,"+unlistedMerchant+"\n")
	s.run(hubAppProfile, "", "decision", "outcome", "--file", file)
}

// payAndReceive gives one customer both a payer's and a payee's counters.
func (s *fixtureBuilder) payAndReceive() {
	s.checkPayment(approvedPayment, "--subject", "payer.email="+twoWayCustomer, "--subject", "payee.merchant="+unlistedMerchant)
	s.retry(hubAppProfile, "decision", "outcome", "approved", "--transaction", approvedPayment)
	for _, transaction := range []string{"D-received-1", "D-received-2"} {
		s.checkPayment(transaction, "--subject", "payer.email=sender@fixture.example", "--subject", "payee.email="+twoWayCustomer)
	}
}

// readProtocol11 records what useProtocol11 has left.
func (s *surveyor) readProtocol11(localClient *client.Client) {
	for _, merchant := range []string{
		witnessedMerchant, ruledMerchant, supersededMerchant, revisedMerchant, tightenedMerchant, enforcedMerchant, clearedMerchant,
	} {
		s.readAdvice(localClient, "payee.merchant", merchant)
		listings, err := localClient.Listings(s.ctx, risk.KindMerchant, merchant, 0)
		s.addError(err)
		for _, listing := range listings {
			s.addMessage("listing of "+merchant+" "+listing.Id, listing)
		}
	}
	for _, transaction := range []string{dutiesPayment, releasedPayment, correctedPayment, uncheckedPayment, approvedPayment, verifiedPayment} {
		for _, found := range s.findChecks(localClient, &apiv1.ListDecisionsRequest{TransactionId: transaction}) {
			s.addMessage(factCheck+" "+transaction+" "+found.Id, found)
		}
	}
	s.readCounters(localClient, twoWayCustomer)
	s.readPayeeCounters(localClient, twoWayCustomer)
}

// readPayeeCounters records what a customer has received in the last 24 hours.
func (s *surveyor) readPayeeCounters(localClient *client.Client, payee string) {
	answer := s.check(localClient, map[string]string{"payee.email": payee, "currency": "HKD"})
	decision, err := localClient.Decision(s.ctx, answer.GetDecisionId())
	s.addError(err)
	for _, facts := range decision.GetFacts() {
		if facts.About == "payee" && min(len(facts.Count), len(facts.Amount)) > shortWindows {
			s.addFact(factCounters+" of payee "+payee, map[string]any{"count": facts.Count[shortWindows], "amount": facts.Amount[shortWindows]})
		}
	}
}
