package frauds

import (
	"testing"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/internal/clienttest"
)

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
		"card B paid":                     {clienttest.DecisionAbout(cardB, phone), clienttest.DecisionAbout(cardA, phone), clienttest.DecisionAbout(cardB, phone), skippedOtherPayment, ""},
		"an unknown card is not reported": {clienttest.DecisionAbout(phone), clienttest.DecisionAbout(cardA, phone), clienttest.DecisionAbout(cardB, phone), skippedUnclear, skippedUnclear},
		"the common merchant is reported": {clienttest.DecisionAbout(shop), clienttest.DecisionAbout(shop, cardA), clienttest.DecisionAbout(shop, cardB), "", ""},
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
	a, b := clienttest.DecisionAbout("payee.merchant=A", "payer.phone=P"), clienttest.DecisionAbout("payee.merchant=B", "payer.phone=P")
	withoutTime := func(d *apiv1.Decision) *apiv1.Decision { d.Outcomes[0].PaidFromMs = 0; return d } // an earlier release recorded no payment time
	for name, c := range map[string]struct {
		frauds             []*apiv1.Decision
		skippedA, skippedB string
	}{
		"the fraud has the payee of B":                            {[]*apiv1.Decision{clienttest.DecisionAbout("payee.merchant=B")}, skippedOtherPayment, ""},
		"both payments are frauds":                                {[]*apiv1.Decision{clienttest.DecisionAbout("payee.merchant=A"), clienttest.DecisionAbout("payee.merchant=B")}, "", ""},
		"the fraud has only the common payer":                     {[]*apiv1.Decision{clienttest.DecisionAbout("payer.phone=P")}, skippedUnclear, skippedUnclear},
		"the fraud has no subject":                                {[]*apiv1.Decision{clienttest.DecisionAbout()}, skippedUnclear, skippedUnclear},
		"the fraud has the payee of a third payment":              {[]*apiv1.Decision{clienttest.DecisionAbout("payee.merchant=C")}, skippedNoMatch, skippedNoMatch},
		"an earlier release recorded the fraud for both payments": {[]*apiv1.Decision{withoutTime(clienttest.DecisionAbout("payee.merchant=A")), withoutTime(clienttest.DecisionAbout("payee.merchant=B"))}, skippedSeveralPayments, skippedSeveralPayments},
		"only the fraud of B has a payment time":                  {[]*apiv1.Decision{withoutTime(clienttest.DecisionAbout("payee.merchant=A")), clienttest.DecisionAbout("payee.merchant=B")}, skippedOtherPayment, ""},
		"an earlier release recorded the fraud only for B":        {[]*apiv1.Decision{withoutTime(clienttest.DecisionAbout("payee.merchant=B"))}, skippedOtherPayment, ""},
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
		d := clienttest.DecisionAbout(subjects...)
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
		for _, o := range client.OutcomesForPayment(decision, c.decisions, &apiv1.PaymentOutcome{Result: "charged_back"}) {
			got += " " + o.TransactionId + o.DecisionId
		}
		if got != " "+c.want {
			t.Errorf("%s: got outcomes for%s", name, got)
		}
	}
	withoutNumber := newDecision("1", "payee.merchant=A")
	withoutNumber.Payment.TransactionId = "null"
	if got := client.OutcomesForPayment(withoutNumber, []*apiv1.Decision{withoutNumber}, &apiv1.PaymentOutcome{}); len(got) != 1 || got[0].DecisionId != "1" || got[0].TransactionId != "" {
		t.Errorf("a payment without a number: %v", got)
	}
}
