package payment

import "github.com/risknet/risknet/risk"

// Standing says how well a kind of identifier stands for a payer or a payee. Lower is better. A party is
// represented by those of its identifiers that have the best standing.
type Standing uint8

// The standings.
const (
	Identifying Standing = iota // it belongs to one party
	Shared                      // several parties may use it, such as a tablet or an agent
	Address                     // an IP address, behind which there may be thousands of strangers
)

// The kinds that identify a party. All others are shared.
const (
	payerKinds risk.KindSet = 1<<risk.KindMerchant | 1<<risk.KindPerson | 1<<risk.KindCompany | 1<<risk.KindAccount |
		1<<risk.KindCard | 1<<risk.KindPhone | 1<<risk.KindEmail | 1<<risk.KindWallet
	payeeKinds = payerKinds | 1<<risk.KindTerminal | 1<<risk.KindStore
)

// StandingOf returns the standing of an identifier of the payer or the payee.
func StandingOf(role risk.Role, kind risk.Kind) Standing {
	switch {
	case payerKinds.Has(kind), role == risk.RolePayee && payeeKinds.Has(kind):
		return Identifying
	case kind == risk.KindIP:
		return Address
	}
	return Shared
}

// Rank orders the identifiers of a party by standing, and then by kind. The lowest represents the party, so the order
// of the subjects does not matter.
func Rank(role risk.Role, kind risk.Kind) int {
	return int(StandingOf(role, kind))*int(risk.Kinds) + int(kind)
}

// IsParty reports whether a subject belongs to a payment's [Parties]. A missing id is nobody, and a name is no payer.
// Another name still tells payments apart, and finds the payments of a payee that is reported by name.
func IsParty(role risk.Role, isName, isPlaceholder bool) bool {
	return !isPlaceholder && (!isName || role != risk.RolePayer)
}

// IdentifiesPayer reports whether an identifier of this kind belongs to one payer.
func IdentifiesPayer(kind risk.Kind) bool { return payerKinds.Has(kind) }
