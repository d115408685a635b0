package main

import (
	"fmt"
)

// ownDataProtocol is the protocol of the first release with own rules, own lists, the log of checks
// and backups of own data. The script leaves these out for an older program.
const ownDataProtocol = 9

// protocol9Settings replace or add to nonDefaultSettings. The counters get enough memory to keep
// every payment of the script.
const protocol9Settings = `dynamics: {subjects: 8, bytes: 8388608, payments: 8192, habits: 1024}
decisions: {keep: 4000h, keep_allowed: 3000h, bytes: 1000000000}
editors: [hub, teller]
`

// limitRule is a rule of the hub that needs protocol 9.
const limitRule = `  - id: daily-limit
    phase: [pre, in]
    when: payment.currency == "HKD" && payer.paid_amount_today + payment.amount > 100000
    advice: limit
    limit: 100000 - payer.paid_amount_today
    reason: {en: Above 1000 dollars a day., zh: 单日超过一千港元。}
    public_reason: {en: You have reached your daily limit., zh: 您已达到当日限额。}
    mode: on
`

// readProtocol stores the protocol with which the program has founded the network.
func (s *fixtureBuilder) readProtocol() {
	s.firstProtocol = s.parseReply(s.run("hub", "", "cluster", "protocol")).Protocol
}

// hubRules returns the rules that every rule set of the hub has.
func (s *fixtureBuilder) hubRules() string {
	if s.firstProtocol < ownDataProtocol {
		return rules
	}
	if s.firstProtocol < namedListsProtocol {
		return rules + limitRule
	}
	return rules + limitRule + outcomesRule
}

// otherSpellings are reported in one spelling, and found in another by their plain token.
var otherSpellings = []struct{ kind, reported, checked string }{
	{"person", "name/Fixturé Muñoz", "name/Fixture Munoz"},
	{"email", "made.up.fixture@gmail.com", "madeupfixture+shop@gmail.com"},
}

// cardWithoutLuhnDigit is a UnionPay card that only --exact lists.
const cardWithoutLuhnDigit = "6212345678901234"

// useProtocol9 sends the commands that protocol 9 has added or changed. The large imports of
// reportEveryNth are compressed in Raft's log.
func (s *fixtureBuilder) useProtocol9() {
	for _, spelling := range otherSpellings {
		s.run("member-1", spelling.reported+"\n", "list", "import", "--kind", spelling.kind, "-")
	}
	s.run("member-1", cardWithoutLuhnDigit+"\n", "list", "import", "--kind", "card", "--exact", "-")
	s.strikeAnError()
}

// strikeAnError has an institution lift two reports as wrong, and the hub strike out one error.
func (s *fixtureBuilder) strikeAnError() {
	for i := range 2 {
		device := fmt.Sprint("fixture-struck-", i)
		s.run("third", device+"\n", "list", "import", "--kind", "device", "-")
		s.run("third", "", "list", "lift", "--kind", "device", device, "--reason", "error", "--yes")
	}
	var reporter string
	s.editYAML(s.networkPath("profiles", "third.yaml"), "", func(fields map[string]any) { reporter = fmt.Sprint(fields["reporter"]) })
	s.run("hub", "", "institution", "strike", "--reporter", reporter, "--errors", "1", "--comment", "fixture")
}
