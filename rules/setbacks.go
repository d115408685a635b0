package rules

import (
	"github.com/risknet/risknet/internal/i18n"
)

// Setback is something that goes wrong with a payment after its check.
type Setback uint8

// The setbacks that a node counts.
const (
	Decline    Setback = iota + 1 // a check was reported as declined
	Fraud                         // a payment was reported as charged_back or confirmed_fraud
	Refund                        // the merchant has paid an amount back
	Chargeback                    // a payment was reported as charged_back, however the dispute ends; no built-in fact counts it
)

// Setbacks holds the counts of a subject's setbacks in each window.
type Setbacks struct {
	DeclinedCount [Windows]int64
	FraudCount    [Windows]int64
	RefundCount   [Windows]int64
	RefundAmount  [Windows]int64 // in minor units of this payment's currency
}

// setbacksProtocol is the first protocol version in which a rule set may read setbacks.
const setbacksProtocol = 10

// setbackFacts has the name of each fact without its window.
var setbackFacts = []struct {
	prefix  string
	setback Setback
	values  func(*Setbacks) *[Windows]int64
	doc     func(span, who i18n.Text) i18n.Text
}{
	{"declined_count_", Decline, func(s *Setbacks) *[Windows]int64 { return &s.DeclinedCount }, func(span, who i18n.Text) i18n.Text {
		return i18n.Textf("{fact}number of checks in the last %s for %s that were reported as declined, excluding those that risknet denied", span, who)
	}},
	{"fraud_count_", Fraud, func(s *Setbacks) *[Windows]int64 { return &s.FraudCount }, func(span, who i18n.Text) i18n.Text {
		return i18n.Textf("{fact}number of payments that were reported as charged_back or confirmed_fraud in the last %s for %s", span, who)
	}},
	{"refund_count_", Refund, func(s *Setbacks) *[Windows]int64 { return &s.RefundCount }, func(span, who i18n.Text) i18n.Text {
		return i18n.Textf("{fact}number of refunds in the last %s for %s", span, who)
	}},
	{"refund_amount_", Refund, func(s *Setbacks) *[Windows]int64 { return &s.RefundAmount }, func(span, who i18n.Text) i18n.Text {
		return i18n.Textf("{fact}total refund amount, in minor units of this payment's currency, in the last %s for %s", span, who)
	}},
}

// addSetbackFacts adds the facts about the setbacks of one subject.
func (t *factCatalog) addSetbackFacts(subject string, who i18n.Text, bit subjects, at func(*Facts) *SubjectFacts) {
	for w, window := range WindowNames {
		for _, s := range setbackFacts {
			t.add(&fact{
				name: subject + "." + s.prefix + window, doc: s.doc(i18n.Pair(window, windowZH[w]), who),
				subjectSet: bit, isKnownIfUnlisted: true, isPaymentCounter: true,
				windows: 1 << w, setback: s.setback, protocol: setbacksProtocol,
				num: func(f *Facts) int64 { return s.values(&at(f).Moves.Setbacks)[w] },
			})
		}
	}
}

// field returns a pointer to the value of a fact, or nil if there is none with this name.
func (s *Setbacks) field(name string) *int64 {
	for w, window := range WindowNames {
		for _, f := range setbackFacts {
			if name == f.prefix+window {
				return &f.values(s)[w]
			}
		}
	}
	return nil
}

// Only returns what the counter of a setback counts. Zero stands for all attempts.
func (s Setback) Only() Only {
	return [...]Only{0: Attempts, Decline: Declined, Fraud: Fraudulent, Refund: Refunded, Chargeback: ChargedBack}[s]
}
