package check

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"

	"github.com/risknet/risknet/risk"
)

// If the answer is step_up, the institution checks the identity of the payer, and then asks again.
// The results of identity checks are stored as exceptions in a separate set. A key is made of an
// identifier of the payer and the device; see [IdentityKeys]. A payer who pays with a card at a
// terminal has no device. His identity check is valid for this one payment; see [PaymentKeys].

// payerKinds has the kinds of identifiers that identify a payer. Identifiers of other kinds may
// change from one payment of a person to the next.
const payerKinds = 1<<risk.KindMerchant | 1<<risk.KindPerson | 1<<risk.KindCompany | 1<<risk.KindAccount |
	1<<risk.KindCard | 1<<risk.KindPhone | 1<<risk.KindEmail | 1<<risk.KindWallet

// IsPayer reports whether the subject identifies the payer.
func (s *Subject) IsPayer() bool { return s.Role == risk.RolePayer && payerKinds>>s.Kind&1 == 1 }

// IsPayersDevice reports whether the subject is a device, and not the payee's.
func (s *Subject) IsPayersDevice() bool { return s.Kind == risk.KindDevice && s.Role != risk.RolePayee }

// IsPlace reports whether the subject is a terminal or a store at which the payer pays.
func (s *Subject) IsPlace() bool {
	return (s.Kind == risk.KindTerminal || s.Kind == risk.KindStore) && s.Role != risk.RolePayer
}

// identityScope says where an identity check is valid: on a device, or for one payment at a place.
type identityScope struct {
	institution string
	payment     *risk.Payment // nil for a device
}

// isBoundTo reports whether the subject is the device or the place of the scope.
func (scope identityScope) isBoundTo(s *Subject) bool {
	if scope.payment == nil {
		return s.IsPayersDevice()
	}
	return s.IsPlace()
}

// IdentityKeys returns the keys for a successful identity check: one for each identifier of the
// payer, each device and each epoch. Every institution has its own keys, even if one node answers
// several.
func IdentityKeys(institution string, subjects []Subject) []IdentityKey {
	return identityScope{institution: institution}.keys(subjects)
}

// PaymentKeys is like [IdentityKeys], for one payment at a terminal or a store. The keys also cover the transaction id,
// the amount and the currency, because a terminal that was taken over could use an id again.
func PaymentKeys(institution string, subjects []Subject, payment *risk.Payment) []IdentityKey {
	return identityScope{institution, payment}.keys(subjects)
}

func (scope identityScope) keys(subjects []Subject) (keys []IdentityKey) {
	for i := range subjects {
		for j := range subjects {
			payer, device := &subjects[i], &subjects[j]
			if !payer.IsPayer() || !scope.isBoundTo(device) {
				continue
			}
			for p := range payer.Asked {
				for d := range device.Asked {
					if canPair(payer, p, device, d) {
						keys = append(keys, IdentityKey{scope.key(&payer.Asked[p], &device.Asked[d]), payer.Asked[p].Epoch})
					}
				}
			}
		}
	}
	return keys
}

// DeviceKeys returns the keys for a failed identity check on a device. A failed check cancels all
// earlier identity checks on the device. The same person may have passed them with other
// identifiers.
func DeviceKeys(institution string, subjects []Subject) (keys []IdentityKey) {
	for i := range subjects {
		if device := &subjects[i]; device.IsPayersDevice() {
			for d := range device.Asked {
				if canPair(device, d, device, d) {
					keys = append(keys, IdentityKey{identityScope{institution: institution}.key(&device.Asked[d], &device.Asked[d]), device.Asked[d].Epoch})
				}
			}
		}
	}
	return keys
}

// IdentityKey is the key of an identity check, and the epoch of its tokens. When this epoch is
// closed, queries no longer have these tokens, so they no longer find the identity check.
type IdentityKey struct {
	Key
	Epoch risk.Epoch
}

// canPair reports whether two tokens are of the payer and the device themselves, in the same epoch.
// It is false for the token of a part, such as the domain of an e-mail address.
func canPair(payer *Subject, p int, device *Subject, d int) bool {
	a, b := &payer.Asked[p], &device.Asked[d]
	return a.Kind == payer.Kind && b.Kind == device.Kind && a.Scope == (risk.Scope{}) && b.Scope == (risk.Scope{}) && a.Epoch == b.Epoch
}

// key returns a key that is not the token of any identifier. So no institution can list it, and no
// query has it.
func (scope identityScope) key(payer, device *risk.Asked) Key {
	var buffer [256]byte
	text := append(buffer[:0], "risknet identity check\n"...)
	text = binary.AppendUvarint(text, uint64(len(scope.institution)))
	text = append(append(text, scope.institution...), byte(payer.Kind))
	text = append(append(text, payer.Token[:]...), device.Token[:]...)
	if p := scope.payment; p != nil {
		currency, _ := risk.Currencies.Named(p.Currency) // RMB and CNY are the same currency
		currency = cmp.Or(currency, p.Currency)
		text = binary.AppendUvarint(binary.BigEndian.AppendUint64(text, uint64(p.Amount)), uint64(len(currency)))
		text = append(append(text, currency...), p.TransactionID...)
	}
	sum := sha256.Sum256(text)
	return Key{risk.KindDevice, risk.Token(sum[:len(risk.Token{})])}
}

// SetIdentityChecks replaces the set of identity checks. It takes effect with the next check.
func (c *Checker) SetIdentityChecks(set *Exceptions) {
	c.change(func(v *View) bool {
		v.identities = set
		return true
	})
}

// applyIdentityCheck replaces the advice step_up if the payer was already identified. It is called
// only for this advice, because the search takes time.
func (w *work) applyIdentityCheck(q *Query) {
	if w.view.identities.filter == nil || q.Foreign != nil || w.verdict.Stale {
		return
	}
	for i := range w.verdict.Reasons {
		if !allowsIdentityCheck(&w.verdict.Reasons[i]) {
			return
		}
	}
	scope := identityScope{institution: q.Institution}
	if q.Payment.TransactionID != "" && !q.hasPayersDevice() {
		scope.payment = &q.Payment
	}
	check, ok := w.findIdentityCheck(q, scope)
	if !ok {
		return
	}
	for _, f := range w.inForce {
		// If a listing is newer than the identity check, the payer must be identified again.
		if max(f.Listing.ID.Leaf, f.Listing.Rev.Leaf, f.Listing.Cause.Leaf) > check.leaf {
			return
		}
	}
	w.verdict.Advice = risk.Allow
	for i := range w.verdict.Reasons {
		if advice := w.verdict.Reasons[i].Advice; advice != risk.StepUp { // the identity check was the step-up
			w.verdict.Advice = max(w.verdict.Advice, advice)
		}
	}
	w.addReason(identityReason(check.subject, check.expires, scope.payment != nil))
}

func (q *Query) hasPayersDevice() bool {
	for i := range q.Subjects {
		if q.Subjects[i].IsPayersDevice() {
			return true
		}
	}
	return false
}

// allowsIdentityCheck reports whether an identity check can replace step_up if the verdict has this
// reason. It cannot if the node's data was stale or damaged, if a rule failed, if a part of the
// query could not be read, or if the institution's own exception demands step_up.
func allowsIdentityCheck(r *risk.Reason) bool {
	switch r.Rule {
	case risk.ReasonStale, risk.ReasonDamage, risk.ReasonError:
		return false
	case risk.ReasonInput:
		return r.Advice == risk.Allow
	case risk.ReasonOverride:
		return r.Advice < risk.StepUp // else the institution itself demands it
	}
	return true // a listing or a rule
}

// identityCheck is the combined result of several identity checks.
type identityCheck struct {
	subject int    // index of an identifier of the payer
	leaf    uint64 // the last leaf of the ledger at the time of the check
	expires int64
}

// findIdentityCheck returns the identity check that covers a query. Each identifier of the payer
// needs an identity check on this device. Otherwise, a stolen card would pass together with a phone
// that was checked.
func (w *work) findIdentityCheck(q *Query, scope identityScope) (found identityCheck, ok bool) {
	for i := range q.Subjects {
		if !q.Subjects[i].IsPayer() {
			continue
		}
		for j := range q.Subjects {
			if !scope.isBoundTo(&q.Subjects[j]) {
				continue
			}
			e := w.findIdentityCheckOn(scope, &q.Subjects[i], &q.Subjects[j])
			switch {
			case e == nil && w.isPlaceholder(q, i):
				continue
			case e == nil:
				return identityCheck{}, false
			case !ok:
				found, ok = identityCheck{i, e.Leaf, e.Expires}, true
			}
			found.leaf, found.expires = min(found.leaf, e.Leaf), min(found.expires, e.Expires)
		}
	}
	return found, ok
}

// findIdentityCheckOn returns the identity check of a payer's identifier on a device or at a place. It returns nil if
// there is none, or if a check on the device has failed since.
func (w *work) findIdentityCheckOn(scope identityScope, payer, device *Subject) *Exception {
	for p := range payer.Asked {
		for d := range device.Asked {
			if !canPair(payer, p, device, d) {
				continue
			}
			key := scope.key(&payer.Asked[p], &device.Asked[d])
			e, known := w.view.identities.find(w.checker.hasher.fingerprint(key), key, w.now)
			if !known {
				continue
			}
			failed := scope.key(&device.Asked[d], &device.Asked[d])
			if f, known := w.view.identities.find(w.checker.hasher.fingerprint(failed), failed, w.now); known && f.Changed >= e.Changed {
				return nil
			}
			return e
		}
	}
	return nil
}

// isPlaceholder reports whether a subject is a placeholder, such as an e-mail address that means
// "none".
func (w *work) isPlaceholder(q *Query, subject int) bool {
	for i := range q.Subjects[subject].Asked {
		if q.Subjects[subject].Asked[i].Kind == q.Subjects[subject].Kind && w.checker.isPlaceholder(q, subject, i) {
			return true
		}
	}
	return false
}
