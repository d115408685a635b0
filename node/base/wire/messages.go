package wire

import (
	"math"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// Millis converts milliseconds to a duration, saturating on overflow.
func Millis(ms int64) time.Duration {
	const limit = int64(math.MaxInt64 / time.Millisecond)
	return time.Duration(min(max(ms, -limit), limit)) * time.Millisecond
}

// Scope converts a scope to its API message. A scope is the length of an IP address prefix or the
// number of labels in a parent domain.
func Scope(s risk.Scope) *apiv1.Scope {
	return &apiv1.Scope{Family: uint32(s.Family), Length: uint32(s.Length)}
}

// ScopeOf is the inverse of [Scope]. For a nil message it returns the zero scope, which covers a
// single identifier.
func ScopeOf(m *apiv1.Scope) risk.Scope {
	return risk.Scope{Family: risk.Family(m.GetFamily()), Length: uint8(m.GetLength())}
}

// AppealInstructions converts appeal instructions to their API message, which is called Exit. It
// returns nil if e is nil or empty.
func AppealInstructions(e *risk.AppealInstructions) *apiv1.Exit {
	if e == nil || *e == (risk.AppealInstructions{}) {
		return nil
	}
	return &apiv1.Exit{How: e.How, Papers: e.Papers, Whom: e.Whom, Days: uint32(e.Days)}
}

// Head converts the ledger's size and Merkle root to an API message.
func Head(h risk.Head) *apiv1.Head {
	return &apiv1.Head{Size: h.Size, Root: h.Root[:]}
}

// CountsByMeasure returns one message per action taken in response to a listing. Each message
// contains the number of institutions that took the action.
func CountsByMeasure(taken *risk.CountsByMeasure) []*apiv1.Taken {
	var messages []*apiv1.Taken
	for action, n := range taken {
		if n > 0 {
			messages = append(messages, &apiv1.Taken{Action: risk.Advice(action).String(), Institutions: uint32(n)})
		}
	}
	return messages
}

// InstitutionCodes converts the directory of institution codes to its API message.
func InstitutionCodes(codes *risk.InstitutionCodes) *apiv1.InstitutionCodes {
	m := &apiv1.InstitutionCodes{Version: codes.Version, Closed: codes.Closed}
	for i := range codes.List {
		code := &apiv1.InstitutionCode{}
		for _, kind := range risk.AllKinds() {
			if codes.List[i].Kinds.Has(kind) {
				code.Kinds = append(code.Kinds, kind.String())
			}
		}
		for _, name := range codes.List[i].Names {
			code.Names = append(code.Names, &apiv1.InstitutionName{Name: name.Name, RetiredAtMs: name.RetiredAt, Absorbed: name.IsAbsorbed})
		}
		m.Institutions = append(m.Institutions, code)
	}
	return m
}
