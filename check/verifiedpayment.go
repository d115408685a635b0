package check

import (
	"github.com/risknet/risknet/check/verification"
	"github.com/risknet/risknet/risk"
)

// findVerifiedPayment is the part of findVerification for identity checks that named a payment. atPlace is one that
// was found under [PaymentKeys], or zero.
func (w *workspace) findVerifiedPayment(q *Query, atPlace identityCheck, newestLeaf uint64) (reason risk.Reason, isFound bool) {
	p := &w.verifiedPayment
	*p = verification.Payment{
		Institution: q.Institution, TransactionID: q.Payment.TransactionID,
		Amount: q.Payment.Amount, Currency: q.Payment.Currency, Subjects: p.Subjects[:0],
		IsPost: w.phase == risk.PhasePost, IsAttempt: w.isPayment(&q.Payment),
	}
	for i := range q.Subjects {
		p.Subjects = append(p.Subjects, verification.Subject(q.Subjects[i]))
		if (q.Subjects[i].IsPayer() || q.Subjects[i].IsPayersDevice()) && w.isPlaceholder(q, i) {
			p.Placeholders |= 1 << i
		}
	}
	defer w.resetVerifiedPayment()
	records := verification.Records{Lookup: w.lookupVerification, Now: w.now}
	if atPlace.expires != 0 && !records.HasEnded(p, atPlace.changed) {
		return identityReason(atPlace.subject, atPlace.expires, true), true
	}
	if m, ok := records.FindClearance(p, newestLeaf); ok {
		return identityReason(m.Subject, m.Expires, true), true
	}
	if m, ok := records.TakeRetry(p, newestLeaf); ok {
		return identityReason(m.Subject, m.Expires, true), true
	}
	if !w.isStepUpOnlyForPayersListings() {
		return reason, false
	}
	m, ok := records.FindWaiver(p, newestLeaf)
	return waiverReason(m.Subject, m.Expires), ok
}

// resetVerifiedPayment removes the references to the caller's data.
func (w *workspace) resetVerifiedPayment() {
	subjects := w.verifiedPayment.Subjects
	clear(subjects)
	w.verifiedPayment = verification.Payment{Subjects: subjects}
}

func (w *workspace) lookupVerification(token risk.Token) verification.Record {
	set, key := w.view.identities, Key{risk.KindDevice, token}
	if !set.mayContain(w.checker.hasher.fingerprint(key)) {
		return verification.Record{}
	}
	i, ok := set.indexOf(key)
	if !ok {
		return verification.Record{}
	}
	e := &set.distinct[i]
	return verification.Record{Changed: e.Changed, Expires: e.Expires, Leaf: e.Leaf, Terms: e.Comment, Holder: set.holders[i]}
}

// isStepUpOnlyForPayersListings reports whether every step_up comes from a listing that casts doubt on who is paying.
// Rules and other listings concern the payment. So does a victim's listing, because a victim passes every verification.
func (w *workspace) isStepUpOnlyForPayersListings() bool {
	for i := range w.verdict.Reasons {
		r := &w.verdict.Reasons[i]
		if r.Advice != risk.StepUp {
			continue
		}
		if r.Rule != "" || r.Part == risk.CaseRoleVictim {
			return false
		}
		s := &w.subjects[r.Subject]
		isPayersAddress := s.Kind == risk.KindIP && s.Role != risk.RolePayee
		if !s.IsPayer() && !s.IsPayersDevice() && !isPayersAddress {
			return false
		}
	}
	return true
}
