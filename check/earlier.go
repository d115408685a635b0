package check

import (
	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/risk"
)

// markEarlierSubjects marks the subjects for which a past payment or refund was counted so long ago that the
// counters no longer recognise it.
func (w *workspace) markEarlierSubjects(q *Query, store *counters.Store) {
	isUnknownPayment := w.isPayment(&q.Payment) && !w.isRecognised(store)
	if q.Payment.TransactionID == "" || !isUnknownPayment && !w.isRefund {
		return
	}
	at, advice, subjects := q.FindEarlier(q)
	w.payment.Earlier = counters.EarlierCheck{At: at, IsUsual: advice <= risk.Observe, IsDenied: advice == risk.Deny}
	if w.attempt.FirstAt == 0 && !w.isRefund {
		w.declared.wasCounted = subjects
	}
	for i := range w.countedSubjects {
		s := &w.countedSubjects[i]
		s.wasCounted = subjects>>s.subject&1 == 1
	}
}

// isRecognised reports whether the counters take the check for a repetition, for all its subjects.
func (w *workspace) isRecognised(store *counters.Store) bool {
	for i := range w.countedSubjects {
		if !store.IsRepetition(w.paymentOf(&w.countedSubjects[i])) {
			return false
		}
	}
	return len(w.declared.uses) == 0 || w.attempt.FirstAt != 0
}
