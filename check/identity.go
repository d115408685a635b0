package check

import (
	"cmp"
	"crypto/sha256"
	"encoding/binary"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

// The advice step_up asks the institution to verify the payer's identity (an "identity check") and
// then to submit the payment again. The results of identity checks are stored in a separate
// [Exceptions] set. Each key combines a payer identifier with a device; see [IdentityKeys]. A card
// payment at a terminal has no device, so its identity check is valid for that payment only; see
// [PaymentKeys]. An identity check that names a payment has other keys; see verifiedpayment.go.

// IsPayer reports whether the subject identifies the payer.
func (s *Subject) IsPayer() bool { return s.Role == risk.RolePayer && payment.IdentifiesPayer(s.Kind) }

// IsPayersDevice reports whether the subject is a device that does not belong to the payee.
func (s *Subject) IsPayersDevice() bool { return s.Kind == risk.KindDevice && s.Role != risk.RolePayee }

// IsPlace reports whether the subject is the place of payment: a terminal or a store.
func (s *Subject) IsPlace() bool {
	return (s.Kind == risk.KindTerminal || s.Kind == risk.KindStore) && s.Role != risk.RolePayer
}

// identityScope is the scope of an identity check: either a device, or one payment at a terminal or
// store.
type identityScope struct {
	institution string
	payment     *risk.Payment // nil for a device
}

// isBoundTo reports whether s is the scope's device, terminal or store.
func (scope identityScope) isBoundTo(s *Subject) bool {
	if scope.payment == nil {
		return s.IsPayersDevice()
	}
	return s.IsPlace()
}

// IdentityKeys returns the keys under which a successful identity check is stored. There is one key
// per combination of payer identifier, device and epoch (version of the hashing key). Keys differ
// between institutions, because one node can serve several.
func IdentityKeys(institution string, subjects []Subject) []IdentityKey {
	return identityScope{institution: institution}.keys(subjects)
}

// PaymentKeys returns the keys for an identity check that covers only one payment at a terminal or
// store. They are like [IdentityKeys], but include the transaction id. They also include the amount
// and the currency, because a compromised terminal could reuse an id.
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

// DeviceKeys returns the keys under which a failed identity check is stored. They identify only the
// device, so a failure cancels all earlier identity checks on it, even for other payer identifiers.
// The same person may have passed those checks.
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

// IdentityKey is the key of an identity check, with the epoch of the tokens from which it was
// derived. Once that epoch's hashing key is retired, queries can no longer find the key.
type IdentityKey struct {
	Key
	Epoch risk.Epoch
}

// canPair reports whether two tokens have the same epoch and represent whole identifiers. It is
// false for a partial identifier, such as the domain of an e-mail address.
func canPair(payer *Subject, payerIndex int, device *Subject, deviceIndex int) bool {
	a, b := &payer.Asked[payerIndex], &device.Asked[deviceIndex]
	return a.Kind == payer.Kind && b.Kind == device.Kind && a.Scope == (risk.Scope{}) && b.Scope == (risk.Scope{}) && a.Epoch == b.Epoch
}

// key derives the storage key for a payer and a device. The key is not the token of any identifier,
// so it cannot be blacklisted or queried.
func (scope identityScope) key(payer, device *risk.TokenLookup) Key {
	var buffer [256]byte
	input := append(buffer[:0], "risknet identity check\n"...)
	input = binary.AppendUvarint(input, uint64(len(scope.institution)))
	input = append(append(input, scope.institution...), byte(payer.Kind))
	input = append(append(input, payer.Token[:]...), device.Token[:]...)
	if p := scope.payment; p != nil {
		currency, _ := risk.Currencies.Canonical(p.Currency) // RMB and CNY are the same currency
		currency = cmp.Or(currency, p.Currency)
		input = binary.AppendUvarint(binary.BigEndian.AppendUint64(input, uint64(p.Amount)), uint64(len(currency)))
		input = append(append(input, currency...), p.TransactionID...)
	}
	sum := sha256.Sum256(input)
	return Key{risk.KindDevice, risk.Token(sum[:len(risk.Token{})])}
}

// SetIdentityChecks replaces the set of identity checks. It takes effect with the next check.
func (c *Checker) SetIdentityChecks(set *Exceptions) {
	c.updateView(func(v *View) bool {
		v.identities = set
		return true
	})
}

// findVerification returns the reason for an identity check that satisfies the verdict's step_up. The lookup is slow.
// q may be nil.
func (w *workspace) findVerification(q *Query) (reason risk.Reason, isFound bool) {
	if w.view.identities.filter == nil || q == nil || q.Foreign != nil || w.isRecheck || w.verdict.Stale {
		return reason, false
	}
	isDemanded := false // by an own list or exception, for each payment
	for i := range w.verdict.Reasons {
		r := &w.verdict.Reasons[i]
		if !allowsIdentityCheck(r) {
			return reason, false
		}
		isDemanded = isDemanded || r.Rule == risk.ReasonOverride && r.Advice == risk.StepUp
	}
	scope := identityScope{institution: q.Institution}
	if q.Payment.TransactionID != "" && !q.hasPayersDevice() {
		scope.payment = &q.Payment
	}
	var newestLeaf uint64 // if a listing is newer than the identity check, the payer must be verified again
	for _, listing := range w.inForce {
		newestLeaf = max(newestLeaf, listing.Listing.ID.Leaf, listing.Listing.Rev.Leaf, listing.Listing.Cause.Leaf)
	}
	passed, ok := w.findIdentityCheck(q, scope)
	isCovered, isAtPlace := ok && passed.leaf >= newestLeaf, scope.payment != nil
	switch {
	case isCovered && isAtPlace && !w.view.predatesDuties():
		return w.findVerifiedPayment(q, passed, newestLeaf)
	case isCovered && !isDemanded:
		return identityReason(passed.subject, passed.expires, isAtPlace), true
	case w.view.predatesDuties():
		return reason, false
	}
	return w.findVerifiedPayment(q, identityCheck{}, newestLeaf)
}

func (q *Query) hasPayersDevice() bool {
	for i := range q.Subjects {
		if q.Subjects[i].IsPayersDevice() {
			return true
		}
	}
	return false
}

// allowsIdentityCheck reports whether an identity check can override step_up in a verdict with this
// reason. It cannot if the node's data was stale or damaged, or if a failed rule or unreadable input
// imposes a duty.
func allowsIdentityCheck(r *risk.Reason) bool {
	switch r.Rule {
	case risk.ReasonStale, risk.ReasonDamage:
		return false
	case risk.ReasonError, risk.ReasonInput:
		return r.Advice <= risk.Observe
	}
	return true
}

// identityCheck combines the identity checks of all of a payer's identifiers. It holds the lowest
// ledger index and the earliest expiry among them.
type identityCheck struct {
	subject int    // index of an identifier of the payer
	leaf    uint64 // the last ledger index at the time of the identity check
	expires int64
	changed int64
}

// findIdentityCheck returns the identity check that covers a query. Every payer identifier must
// have been verified on this device. Otherwise a stolen card would pass when combined with a
// verified phone.
func (w *workspace) findIdentityCheck(q *Query, scope identityScope) (result identityCheck, ok bool) {
	for i := range q.Subjects {
		if !q.Subjects[i].IsPayer() {
			continue
		}
		for j := range q.Subjects {
			if !scope.isBoundTo(&q.Subjects[j]) {
				continue
			}
			e := w.findIdentityCheckForPair(scope, &q.Subjects[i], &q.Subjects[j])
			switch {
			case e == nil && (w.isPlaceholder(q, i) || !w.view.predatesDuties() && w.isPlaceholder(q, j)):
				continue
			case e == nil:
				return identityCheck{}, false
			case !ok:
				result, ok = identityCheck{i, e.Leaf, e.Expires, e.Changed}, true
			}
			result.leaf, result.expires = min(result.leaf, e.Leaf), min(result.expires, e.Expires)
		}
	}
	return result, ok
}

// findIdentityCheckForPair returns the identity check for one payer identifier on a device, terminal or
// store. It returns nil if there is none, or if a later identity check on the device failed.
func (w *workspace) findIdentityCheckForPair(scope identityScope, payer, device *Subject) *Exception {
	for p := range payer.Asked {
		for d := range device.Asked {
			if !canPair(payer, p, device, d) {
				continue
			}
			key := scope.key(&payer.Asked[p], &device.Asked[d])
			success, ok := w.view.identities.find(w.checker.hasher.fingerprint(key), key, w.now)
			if !ok {
				continue
			}
			failureKey := scope.key(&device.Asked[d], &device.Asked[d])
			if failure, ok := w.view.identities.find(w.checker.hasher.fingerprint(failureKey), failureKey, w.now); ok && failure.Changed >= success.Changed {
				return nil
			}
			return success
		}
	}
	return nil
}

// isPlaceholder reports whether a subject is a dummy value that many people share, such as an
// e-mail address that means "none".
func (w *workspace) isPlaceholder(q *Query, subject int) bool {
	for i := range q.Subjects[subject].Asked {
		if q.Subjects[subject].Asked[i].Kind == q.Subjects[subject].Kind && w.checker.isPlaceholder(q, subject, i) {
			return true
		}
	}
	return false
}
