package main

import (
	"fmt"
	"strings"
)

// brakedRule stops all payments in dollars, which trips the brake.
const brakedRule = `  - id: too-strict
    phase: [pre, in]
    when: payment.currency == "USD"
    advice: deny
    reason: {en: A payment in dollars., zh: 美元交易。}
    mode: on
`

// The versions of rule sets. The network is founded with version 1.
const (
	stagedVersion = "3" // published by runAll
	brakedVersion = "4"
)

// knownPayerCount is enough payers to trip the brake. They also outnumber dynamics.subjects, so
// they displace the counters of all earlier payers.
const knownPayerCount = 60

func knownPayer(i int) string { return fmt.Sprintf("payer-%d@fixture.example", i) }

// habitualPayers each make twelve payments. A node stores habits in two formats. The first payer's
// counters are displaced, so only the table of habits has that payer. The second payer pays last,
// and keeps the habit among the counters.
var habitualPayers = []string{"early@fixture.example", "recent@fixture.example"}

// rollOutRules leaves a rule set with a braked rule in force, and another set in a stage. The
// payments on the way give two payers a habit.
func (s *fixtureBuilder) rollOutRules() {
	s.formHabit(habitualPayers[0], 5000)
	s.payAsKnownPayers("CNY")
	s.run("hub", "", "rules", "publish", "--yes", s.writeFile("strict.yaml", s.hubRules()+brakedRule))
	s.run("hub", "", "rules", "activate", brakedVersion, "--may-stop", "2%", "--no-trial", "--yes")
	s.awaitOutput(`"watching"`, hubAppProfile, "rules", "brake")
	s.payAsKnownPayers("USD")
	s.awaitOutput("members_braked", hubAppProfile, "inbox", "tail")
	s.awaitOutput("payments_can_go_on", hubAppProfile, "inbox", "tail") // the stopped payments have alerts
	s.run("hub", "", "rules", "stage", stagedVersion, secondInstitutionName, "--may-stop", "3%", "--no-trial", "--yes")
	s.formHabit(habitualPayers[1], 20000)
}

// formHabit checks twelve payments. They exceed base by 1 to 12 yuan; base is in fen.
func (s *fixtureBuilder) formHabit(payer string, base int) {
	var rows []string
	for i := 1; i <= 12; i++ {
		rows = append(rows, fmt.Sprintf("U-%d-%d,%s,0189/%d,%d,CNY", base, i, payer, 9000+i, base+100*i))
	}
	s.checkPayments(rows)
}

// payAsKnownPayers checks one payment of each payer. The payees differ, because the brake ignores
// stops that all concern one payee.
func (s *fixtureBuilder) payAsKnownPayers(currency string) {
	var rows []string
	for i := range knownPayerCount {
		rows = append(rows, fmt.Sprintf("B-%s-%d,%s,0189/%d,700,%s", currency, i, knownPayer(i), 9000+i, currency))
	}
	s.checkPayments(rows)
}

func (s *fixtureBuilder) checkPayments(rows []string) {
	table := "transaction_id,payer.email,payee.merchant,amount,currency\n" + strings.Join(rows, "\n") + "\n"
	s.run(hubAppProfile, "", "check", "--file", s.writeFile("payments.csv", table))
}
