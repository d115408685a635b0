package client

import (
	"testing"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
)

// decisionAbout returns a decision with the given subjects, written as ROLE.KIND=LETTER:
// "payee.merchant=A".
func decisionAbout(subjects ...string) *apiv1.Decision {
	d := &apiv1.Decision{Payment: &apiv1.Payment{TransactionId: "42"}, Outcomes: []*apiv1.PaymentOutcome{{Result: "confirmed_fraud", PaidFromMs: 1}, {Result: "approved"}}}
	for _, s := range subjects {
		field := subjectFields[s[:len(s)-2]]
		d.Subjects = append(d.Subjects, &apiv1.Subject{Role: field.role, Kind: field.kind.String(), Tokens: []*apiv1.AskedToken{{Epoch: 1, Token: []byte(s[len(s)-1:])}}})
	}
	return d
}

// rowOf returns a row with the subjects of d, of which the first is reported.
func rowOf(d *apiv1.Decision) *fraudRow {
	return &fraudRow{number: "42", parties: stored.PartiesOf(d.Subjects), reported: stored.PartiesOf(d.Subjects[:1])}
}

func TestMatchRowWithTwoCardsOnOneOrder(t *testing.T) {
	const shop, phone, cardA, cardB = "payee.merchant=M", "payer.phone=P", "payer.card=A", "payer.card=B"
	for name, c := range map[string]struct {
		fraud, a, b        *apiv1.Decision
		skippedA, skippedB string
	}{
		"card B paid":                     {decisionAbout(cardB, phone), decisionAbout(cardA, phone), decisionAbout(cardB, phone), skippedOtherPayment, ""},
		"an unknown card is not reported": {decisionAbout(phone), decisionAbout(cardA, phone), decisionAbout(cardB, phone), skippedUnclear, skippedUnclear},
		"the common merchant is reported": {decisionAbout(shop), decisionAbout(shop, cardA), decisionAbout(shop, cardB), "", ""},
	} {
		rows := []*fraudRow{rowOf(c.a), rowOf(c.b)}
		matcher := newFraudMatcher(stored.GroupAll([]*apiv1.Decision{c.fraud}), rows)
		_, skippedA := matcher.matchRow(rows[0])
		_, skippedB := matcher.matchRow(rows[1])
		if skippedA != c.skippedA || skippedB != c.skippedB {
			t.Errorf("%s: got skip reasons %q for A and %q for B", name, skippedA, skippedB)
		}
	}
}

// The file has two payments, A and B, with the same transaction number.
func TestMatchRowWithSharedTransactionNumber(t *testing.T) {
	a, b := decisionAbout("payee.merchant=A", "payer.phone=P"), decisionAbout("payee.merchant=B", "payer.phone=P")
	withoutTime := func(d *apiv1.Decision) *apiv1.Decision { d.Outcomes[0].PaidFromMs = 0; return d } // an earlier release recorded no payment time
	for name, c := range map[string]struct {
		frauds             []*apiv1.Decision
		skippedA, skippedB string
	}{
		"the fraud has the payee of B":                            {[]*apiv1.Decision{decisionAbout("payee.merchant=B")}, skippedOtherPayment, ""},
		"both payments are frauds":                                {[]*apiv1.Decision{decisionAbout("payee.merchant=A"), decisionAbout("payee.merchant=B")}, "", ""},
		"the fraud has only the common payer":                     {[]*apiv1.Decision{decisionAbout("payer.phone=P")}, skippedUnclear, skippedUnclear},
		"the fraud has no subject":                                {[]*apiv1.Decision{decisionAbout()}, skippedUnclear, skippedUnclear},
		"the fraud has the payee of a third payment":              {[]*apiv1.Decision{decisionAbout("payee.merchant=C")}, skippedNoMatch, skippedNoMatch},
		"an earlier release recorded the fraud for both payments": {[]*apiv1.Decision{withoutTime(decisionAbout("payee.merchant=A")), withoutTime(decisionAbout("payee.merchant=B"))}, skippedSeveralPayments, skippedSeveralPayments},
		"only the fraud of B has a payment time":                  {[]*apiv1.Decision{withoutTime(decisionAbout("payee.merchant=A")), decisionAbout("payee.merchant=B")}, skippedOtherPayment, ""},
		"an earlier release recorded the fraud only for B":        {[]*apiv1.Decision{withoutTime(decisionAbout("payee.merchant=B"))}, skippedOtherPayment, ""},
	} {
		rows := []*fraudRow{rowOf(a), rowOf(b)}
		matcher := newFraudMatcher(stored.GroupAll(c.frauds), rows)
		_, skippedA := matcher.matchRow(rows[0])
		_, skippedB := matcher.matchRow(rows[1])
		if skippedA != c.skippedA || skippedB != c.skippedB {
			t.Errorf("%s: got skip reasons %q for A and %q for B", name, skippedA, skippedB)
		}
	}
}

func TestOutcomesForPayment(t *testing.T) {
	newDecision := func(id string, subjects ...string) *apiv1.Decision {
		d := decisionAbout(subjects...)
		d.Id = id
		return d
	}
	decision := newDecision("1", "payee.merchant=A")
	for name, c := range map[string]struct {
		decisions []*apiv1.Decision
		want      string
	}{
		"one payment has the number":   {[]*apiv1.Decision{decision, newDecision("2", "payer.ip=X")}, "42"},
		"two payments have the number": {[]*apiv1.Decision{decision, newDecision("2", "payee.merchant=B"), newDecision("3", "payee.merchant=A"), newDecision("4", "payer.ip=X")}, "1 3"},
	} {
		got := ""
		for _, o := range OutcomesForPayment(decision, c.decisions, &apiv1.PaymentOutcome{Result: "charged_back"}) {
			got += " " + o.TransactionId + o.DecisionId
		}
		if got != " "+c.want {
			t.Errorf("%s: got outcomes for%s", name, got)
		}
	}
	withoutNumber := newDecision("1", "payee.merchant=A")
	withoutNumber.Payment.TransactionId = "null"
	if got := OutcomesForPayment(withoutNumber, []*apiv1.Decision{withoutNumber}, &apiv1.PaymentOutcome{}); len(got) != 1 || got[0].DecisionId != "1" || got[0].TransactionId != "" {
		t.Errorf("a payment without a number: %v", got)
	}
}
