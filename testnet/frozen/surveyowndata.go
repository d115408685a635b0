package main

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

// Types of facts that need protocol 9.
const (
	factOwnRules  = "ownrules"
	factOwnList   = "ownlist"
	factAdvice    = "advice"
	factCheck     = "check"
	factCounters  = "counters"
	factPaidToday = "today"
)

// readOwnData records what useProtocol9 and makeOwnData have left.
func (s *surveyor) readOwnData(localClient *client.Client) {
	network, err := s.hub.Network(s.ctx)
	s.addError(err)
	if network.GetProtocol() < ownDataProtocol {
		return
	}
	s.readOwnRules(localClient)
	s.readOwnLists(localClient)
	s.readRecordedChecks(localClient)
	s.readCounters(localClient, countedPayer)
	for _, spelling := range otherSpellings {
		s.readAdvice(localClient, spelling.kind, spelling.checked)
	}
	s.readAdvice(localClient, "card", cardWithoutLuhnDigit)
	if network.GetProtocol() >= namedListsProtocol {
		s.readProtocol10(localClient)
		s.readPaymentRecords(localClient)
	}
	if network.GetProtocol() >= dutiesProtocol {
		s.readProtocol11(localClient)
	}
	if network.GetProtocol() >= terminationsProtocol {
		s.readProtocol12(localClient)
		s.readOwnControls(localClient)
		s.readVelocity(localClient)
	}
}

// readOwnRules records each publication with its set, and the answer to a payment that a rule stops.
func (s *surveyor) readOwnRules(localClient *client.Client) {
	status, err := localClient.OwnRules(s.ctx, "")
	s.addError(err)
	s.addFact(factOwnRules+" source", string(status.GetSource()))
	for _, publication := range status.GetHistory() {
		s.addMessage(factOwnRules+" publication "+publication.Id, publication)
		set, err := localClient.OwnRules(s.ctx, publication.Set)
		s.addError(err)
		s.addFact(factOwnRules+" set "+publication.Set, string(set.GetSource()))
	}
	answer := s.check(localClient, map[string]string{"device": "fixture-scored", "facts.score": "950"})
	s.addFact(factOwnRules+" answer", map[string]any{
		"advice": answer.GetAdvice(), "network_advice": answer.GetNetworkAdvice(), "set": answer.GetOwnRules(),
	})
}

func (s *surveyor) readOwnLists(localClient *client.Client) {
	lists, err := localClient.OwnLists(s.ctx)
	s.addError(err)
	for _, list := range lists {
		s.addMessage(factOwnList+" "+list.Id, list)
	}
	for _, device := range []string{ownKeptDevice, ownReplacedDevice, ownAddedDevice, ownUndoneDevice, enforcedDevice} {
		s.readAdvice(localClient, "device", device)
	}
}

func (s *surveyor) readAdvice(localClient *client.Client, kind, identifier string) {
	answer := s.check(localClient, map[string]string{kind: identifier})
	s.addFact(factAdvice+" "+identifier, map[string]any{"advice": answer.GetAdvice(), "listed": answer.GetListed()})
}

// check asks in the phase pre, where a check without an amount and an id changes no counter.
func (s *surveyor) check(localClient *client.Client, fields map[string]string) *apiv1.CheckResponse {
	var q client.Question
	s.addError(q.Set("phase", "pre"))
	for field, value := range fields {
		s.addError(q.Set(field, value))
	}
	answer, err := localClient.Check(s.ctx, &q)
	s.addError(err)
	return answer
}

// readRecordedChecks finds the checks of countedPayer by each key of the log's index: the payment,
// the check's id and a token.
func (s *surveyor) readRecordedChecks(localClient *client.Client) {
	for _, transaction := range countedPayments {
		for _, found := range s.findChecks(localClient, &apiv1.ListDecisionsRequest{TransactionId: transaction}) {
			decision, err := localClient.Decision(s.ctx, found.Id)
			s.addError(err)
			s.addMessage(factCheck+" "+transaction, decision)
		}
	}
	payer, err := localClient.DecisionSubject(s.ctx, "payer.email", countedPayer)
	s.addError(err)
	var transactions []string
	for _, decision := range s.findChecks(localClient, &apiv1.ListDecisionsRequest{Subject: payer}) {
		if id := decision.GetPayment().GetTransactionId(); id != "" { // the survey's own checks have none
			transactions = append(transactions, id)
		}
	}
	slices.Sort(transactions)
	s.addFact(factCheck+" by payer", transactions)
}

func (s *surveyor) findChecks(localClient *client.Client, filter *apiv1.ListDecisionsRequest) (found []*apiv1.Decision) {
	_, err := localClient.Decisions(s.ctx, filter, func(page *apiv1.ListDecisionsResponse) error {
		found = append(found, page.Decisions...)
		return nil
	})
	s.addError(err)
	return found
}

// shortWindows is the number of windows below 24 hours. They may pass while a test runs.
const shortWindows = 3

func longWindows(values []int64) []int64 { return values[min(shortWindows, len(values)):] }

// readCounters records the velocity of a payer.
func (s *surveyor) readCounters(localClient *client.Client, payer string) {
	facts := s.payerFacts(localClient, payer)
	if facts == nil {
		return
	}
	s.addFact(factCounters+" "+payer, map[string]any{
		"count": longWindows(facts.Count), "amount": longWindows(facts.Amount), "parties": longWindows(facts.Parties),
		"declined": longWindows(facts.DeclinedCount), "frauds": longWindows(facts.FraudCount),
		"refunds": longWindows(facts.RefundCount), "refunded": longWindows(facts.RefundAmount),
	})
	s.addFact(factPaidToday+" "+payer, map[string]any{"count": facts.PaidCountToday, "amount": facts.PaidAmountToday})
}

// payerFacts returns a payer's counters in HKD, or nil if there are none.
func (s *surveyor) payerFacts(localClient *client.Client, payer string) *apiv1.Facts {
	decision, err := s.lookupPayer(localClient, payer, "HKD")
	s.addError(err)
	for _, facts := range decision.GetFacts() {
		if facts.About == "payer" {
			return facts
		}
	}
	return nil
}
