package main

import (
	"fmt"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

// The transaction ids of makePaymentRecords.
const (
	undatedRow    = "R-undated" // a row of a file, although its time suggests a live check
	lateCheck     = "R-late"    // a live check, although its time suggests a row of a file
	deniedPayment = "R-denied"
	fraudPayment  = "R-fraud"
	splitOrder    = "R-split"
)

const (
	splittingPayer = "splitting@fixture.example"
	splitPayee     = "0189/8301"
	splitParts     = 12 // v0.5.0 kept only eight payments of one order apart
	fraudAccount   = "0189/63999"
)

// makePaymentRecords leaves the data that v0.6.0 added without a new protocol.
func (s *fixtureBuilder) makePaymentRecords() {
	s.checkPayments([]string{undatedRow + ",undated@fixture.example,0189/8300,100,HKD"})
	anHourAgo := time.Now().Add(-time.Hour).UTC().Format(time.RFC3339)
	s.checkPayment(lateCheck, "--subject", "payee.merchant=0189/8300", "--time", anHourAgo)
	for part := range splitParts {
		s.checkPayment(splitOrder, "--subject", "payer.email="+splittingPayer,
			"--subject", "payer.account="+splitAccount(part), "--subject", "payee.merchant="+splitPayee)
	}
	s.reportFraudAutomatically()
	s.alertDeniedPayment()
}

func splitAccount(part int) string { return fmt.Sprintf("0189/%d", 63000+part) }

func (s *fixtureBuilder) checkPayment(transaction string, flags ...string) []byte {
	args := []string{"check", "--transaction-id", transaction, "--phase", "in", "--amount", "1000", "--currency", "HKD"}
	return s.run(hubAppProfile, "", append(args, flags...)...)
}

// reportFraudAutomatically names no risk type, so the report goes to the list of automatic reports.
func (s *fixtureBuilder) reportFraudAutomatically() {
	s.checkPayment(fraudPayment, "--subject", "payee.account="+fraudAccount)
	s.retry(hubAppProfile, "decision", "outcome", "confirmed_fraud", "--transaction", fraudPayment)
	file := s.writeFile("frauds.csv", "transaction_id,payee.account\n"+fraudPayment+","+fraudAccount+"\n")
	s.run("hub", "", "decision", "report", "--file", file, "--subject", "payee.account", "--yes")
}

// alertDeniedPayment lists the payee of a payment that an own list has denied. The stored alert records the denial.
func (s *fixtureBuilder) alertDeniedPayment() {
	const payee = "fixture-denied-payee"
	s.checkPayment(deniedPayment, "--subject", "payer.device="+ownKeptDevice, "--subject", "payee.device="+payee)
	s.pause(time.Second) // the node writes its journal asynchronously
	s.reportDevice(payee)
	s.awaitOutput(deniedPayment, hubAppProfile, "alerts", "tail")
}

// readPaymentRecords records what makePaymentRecords has left.
func (s *surveyor) readPaymentRecords(localClient *client.Client) {
	for _, transaction := range []string{undatedRow, lateCheck, deniedPayment, fraudPayment} {
		for _, found := range s.findChecks(localClient, &apiv1.ListDecisionsRequest{TransactionId: transaction}) {
			s.addMessage(factCheck+" "+transaction, found)
		}
	}
	s.readCounters(localClient, splittingPayer)
	s.readAdvice(localClient, "payee.account", fraudAccount)
}
