package payment

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/risk"
)

// Identifier is a subject of a check under one token key. The zero value means none.
type Identifier struct {
	Hash  uint64 // such as the first bytes of the token
	Epoch uint32 // hashes of different epochs cannot be compared
	Role  risk.Role
	Kind  risk.Kind
}

// Parties lists the identifiers of a check or a payment.
type Parties []Identifier

// RoleOf returns the role of a subject. Without a stated role, a card is the payer's, and a place of
// payment is the payee's.
func RoleOf(stated risk.Role, kind risk.Kind) risk.Role {
	switch {
	case stated == risk.RolePayer || stated == risk.RolePayee:
		return stated
	case kind == risk.KindCard:
		return risk.RolePayer
	case kind == risk.KindMerchant || kind == risk.KindTerminal || kind == risk.KindStore:
		return risk.RolePayee
	}
	return risk.RoleOther
}

// isStable reports whether the identifier stays the same during a payment.
func (id Identifier) isStable() bool {
	if id.Role == risk.RoleOther {
		return IdentifiesPayer(id.Kind)
	}
	return id.Kind != risk.KindDevice && id.Kind != risk.KindIP
}

func (id Identifier) isPayer() bool { return id.Role == risk.RolePayer && IdentifiesPayer(id.Kind) }
func (id Identifier) isPayee() bool { return id.Role == risk.RolePayee && id.isStable() }

func (id Identifier) isPayersDevice() bool {
	return id.Role == risk.RolePayer && id.Kind == risk.KindDevice
}

// Differ reports whether each side has an identifier of the same role and kind that the other lacks.
// Devices and addresses are not compared.
func (ps Parties) Differ(others Parties) bool { return ps.differIn(others, Identifier.isStable) }

// PayeesDiffer is like [Parties.Differ], but compares only the payees.
func (ps Parties) PayeesDiffer(others Parties) bool { return ps.differIn(others, Identifier.isPayee) }

func (ps Parties) differIn(others Parties, isCompared func(Identifier) bool) bool {
	if slices.Equal(ps, others) {
		return false
	}
	for _, a := range ps {
		if !isCompared(a) || slices.Contains(others, a) {
			continue
		}
		for _, b := range others {
			if a.Role == b.Role && a.Kind == b.Kind && a.Epoch == b.Epoch && !slices.Contains(ps, b) {
				return true
			}
		}
	}
	return false
}

// Payer returns the identifier that represents the payer: the card, or else another identifier of the
// payer, or else the device. An address never does.
func (ps Parties) Payer() Identifier {
	isCard := func(id Identifier) bool { return id.isPayer() && id.Kind == risk.KindCard }
	return cmp.Or(ps.lowest(isCard), ps.lowest(Identifier.isPayer), ps.lowest(Identifier.isPayersDevice))
}

// Payee returns the identifier that represents the payee: the merchant, or else another identifier.
func (ps Parties) Payee() Identifier { return ps.lowest(Identifier.isPayee) }

// lowest returns the first match of the lowest [Rank].
func (ps Parties) lowest(matches func(Identifier) bool) (found Identifier) {
	for _, id := range ps {
		if matches(id) && (found.Kind == 0 || Rank(id.Role, id.Kind) < Rank(found.Role, found.Kind)) {
			found = id
		}
	}
	return found
}

// fingerprint is equal for parties with the same stable identifiers.
func (ps Parties) fingerprint() (sum uint64) {
	for _, id := range ps {
		if id.isStable() {
			sum += id.Hash
		}
	}
	return sum
}

// union modifies neither argument.
func (ps Parties) union(others Parties) Parties {
	if len(ps) == 0 || slices.Equal(ps, others) {
		return others
	}
	for _, id := range others {
		if !slices.Contains(ps, id) {
			ps = append(slices.Clip(ps), id)
		}
	}
	return ps
}
