package checklog

import (
	"encoding/binary"
	"slices"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

// TokenKey returns the index key of a token. A token is a hash already, also of its kind.
func TokenKey(token risk.Token) uint64 { return max(1, binary.LittleEndian.Uint64(token[:])) }

// PaymentKey returns the index key that all checks of a payment share, or zero if the payment has no usable
// transaction id. The id alone would be a poor key, because terminals of different merchants repeat it.
func PaymentKey(q *check.Query) uint64 { return spread(paymentHash(q)) }

// spread maps a hash to the whole range of keys, and zero to zero.
func spread(hash uint32) uint64 { return uint64(hash) * 0x9e3779b97f4a7c15 }

// paymentHash is FNV-1a of some of the fields of store.PaymentNote.PaymentKey. It is stored, so it cannot change.
func paymentHash(q *check.Query) uint32 {
	const prime = 1099511628211
	id := q.Payment.TransactionID
	if id == "" || len(id) >= risk.MaxNameBytes {
		return 0
	}
	hash := (payeeKey(q.Subjects) ^ uint64(q.Payment.Amount)) * prime
	for i := range len(id) {
		hash = (hash ^ uint64(id[i])) * prime
	}
	return max(1, uint32(hash^hash>>32))
}

// payeeKey returns the key of the payee's identifier with the lowest kind.
func payeeKey(subjects []check.Subject) (key uint64) {
	lowest := risk.Kinds
	for i := range subjects {
		if s := &subjects[i]; s.Role == risk.RolePayee && len(s.Asked) > 0 && s.Kind < lowest {
			lowest = s.Kind
			key = TokenKey(risk.PrimaryToken(s.Kind, s.Asked).Token)
		}
	}
	return key
}

// AppendKeys appends the further index keys of a record. It implements recordlog.Options.MoreKeys.
func AppendKeys(keys []uint64, record []byte) []uint64 {
	if !IsFor(Journal, record) {
		return keys
	}
	keys = append(keys, spread(binary.LittleEndian.Uint32(record[hashOffset:])))
	addToken := func(lookup risk.TokenLookup) { keys = append(keys, TokenKey(lookup.Token)) }
	EachToken(record, addToken)
	return keys
}

// EachToken visits the tokens of a record for which [IsFor] is true.
func EachToken(record []byte, visit func(risk.TokenLookup)) {
	readSubjects(record, func(headSubject) {}, visit)
}

// HasOnlyOtherEpochs reports whether the check of a record has tokens of a kind, but none of one of the epochs.
// The kind zero stands for any. The record must be one for which [IsFor] is true.
func HasOnlyOtherEpochs(record []byte, kind risk.Kind, epochs []risk.Epoch) bool {
	var hasKind, hasEpoch bool
	EachToken(record, func(lookup risk.TokenLookup) {
		hasKind = hasKind || lookup.Kind == kind || kind == 0
		hasEpoch = hasEpoch || slices.Contains(epochs, lookup.Epoch)
	})
	return hasKind && !hasEpoch
}

// HasToken reports whether the check of a record has looked up a token of a kind. The record must be one for which
// [IsFor] is true.
func HasToken(record []byte, kind risk.Kind, token risk.Token) (has bool) {
	EachToken(record, func(lookup risk.TokenLookup) {
		has = has || lookup.Kind == kind && lookup.Token == token
	})
	return has
}

// IDOf returns the id of the answer in a record for which [IsFor] is true.
func IDOf(record []byte) [16]byte { return [16]byte(record[idOffset:]) }

// EachPayeeToken visits the tokens that identify the payee, in a record for which [IsFor] is true.
func EachPayeeToken(record []byte, visit func(risk.Token)) {
	var payeeKind risk.Kind // of the present subject, or zero
	onSubject := func(s headSubject) {
		if payeeKind = 0; IdentifiesPayee(s.Role, s.Kind) && !s.isPlaceholder {
			payeeKind = s.Kind
		}
	}
	readSubjects(record, onSubject, func(lookup risk.TokenLookup) {
		if lookup.Kind == payeeKind {
			visit(lookup.Token)
		}
	})
}

// IdentifiesPayee reports whether a subject belongs to one payee.
func IdentifiesPayee(role risk.Role, kind risk.Kind) bool {
	return payment.RoleOf(role, kind) == risk.RolePayee && payment.StandingOf(risk.RolePayee, kind) == payment.Identifying
}
