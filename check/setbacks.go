package check

import (
	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/rules"
)

// isRead reports whether a rule reads a setback of the subject.
func (s *countedSubject) isRead(setback rules.Setback, wants *rules.NeededFacts) bool {
	return wants.ReadsSetback(setback, s.countedRole(), s.kind)
}

// setbackOf is like paymentOf, with the key of the refund or the report that is being counted.
func (w *workspace) setbackOf(s *countedSubject) *counters.Payment {
	p := w.paymentOf(s)
	p.Key = s.key
	return p
}

// readSetbacks adds a subject's setbacks to the facts of its role and kind.
func (w *workspace) readSetbacks(s *countedSubject, wants *rules.NeededFacts) (mayLackPayments bool) {
	var read rules.Setbacks
	for _, setback := range [...]rules.Setback{rules.Decline, rules.Fraud, rules.Refund} {
		if !s.isRead(setback, wants) {
			continue
		}
		p := w.setbackOf(s)
		if setback != rules.Refund || !w.isRefund { // only a refund can be among its own setbacks
			p.Key = 0
		}
		mayLackPayments = w.checker.config.Dynamics.store.ReadSetbacks(p, setback, &read) || mayLackPayments
	}
	if wants.Kinds[s.kind] {
		mergeSetbacks(&w.facts.ByKind[s.kind].Moves.Setbacks, &read)
	}
	if s.isForRole {
		mergeSetbacks(&w.facts.ByRole[s.role].Moves.Setbacks, &read)
	}
	return mayLackPayments
}

// mergeSetbacks is like mergeCounts.
func mergeSetbacks(merged, subject *rules.Setbacks) {
	for w := range rules.Windows {
		merged.DeclinedCount[w] = max(merged.DeclinedCount[w], subject.DeclinedCount[w])
		merged.FraudCount[w] = max(merged.FraudCount[w], subject.FraudCount[w])
		merged.RefundCount[w] = max(merged.RefundCount[w], subject.RefundCount[w])
		merged.RefundAmount[w] = max(merged.RefundAmount[w], subject.RefundAmount[w])
	}
}

// addSetback counts a setback once for each subject of which a rule reads it.
func (w *workspace) addSetback(setback rules.Setback, wants *rules.NeededFacts) {
	for i := range w.countedSubjects {
		if s := &w.countedSubjects[i]; s.isRead(setback, wants) && !s.wasCounted && !w.isRepeatedSubject(i) {
			w.checker.config.Dynamics.store.AddSetback(w.setbackOf(s), setback)
		}
	}
}
