package check

import (
	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/rules"
)

// isRead reports whether a rule reads a setback of the subject.
func (s *countedSubject) isRead(setback rules.Setback, wants *rules.NeededFacts) bool {
	role, kind, needed := s.role, s.kind, shareMoney
	if setback == rules.Decline {
		needed = shareAttempts
	}
	if s.share&needed == 0 {
		role = 0
	}
	if !s.isForKind {
		kind = 0
	}
	return wants.ReadsSetback(setback, role, kind)
}

// setbackOf is like paymentOf, with the key of the refund or the report that is being counted.
func (w *workspace) setbackOf(s *countedSubject) *counters.Payment {
	p := w.paymentOf(s)
	p.Key = s.key
	return p
}

// readSetbacks reads those of a subject's setbacks that a rule needs.
func (w *workspace) readSetbacks(store *counters.Store, s *countedSubject, into *rules.Setbacks) (mayLackPayments bool) {
	for _, setback := range [...]rules.Setback{rules.Decline, rules.Fraud, rules.Refund} {
		if !s.isRead(setback, &w.programs.neededFacts) {
			continue
		}
		p := w.setbackOf(s)
		if setback != rules.Refund || !w.isRefund { // only a refund can be among its own setbacks
			p.Key = 0
		}
		mayLackPayments = store.ReadSetbacks(p, setback, into) || mayLackPayments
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
			w.store.AddSetback(w.setbackOf(s), setback)
		}
	}
}
