package comparison

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// parties is a short form of the subjects of a payment. It tells payments with one transaction id apart.
type parties []party

type party struct {
	role        risk.Role
	kind        risk.Kind
	epoch       uint32
	tokenPrefix [4]byte
}

func partiesOf(d *apiv1.Decision) parties {
	named := make(parties, 0, len(d.Subjects))
	for _, s := range d.Subjects {
		role, _ := risk.ParseRole(s.Role) // the node has written both names
		kind, _ := risk.ParseKind(s.Kind)
		for _, t := range s.Tokens {
			if t.Kind != "" || t.Scope != nil { // the token of a range or a domain identifies no party
				continue
			}
			p := party{role: role, kind: kind, epoch: t.Epoch}
			copy(p.tokenPrefix[:], t.Token)
			named = append(named, p)
		}
	}
	return named
}

// contradict reports whether the payers or the payees differ.
func (ps parties) contradict(others parties) bool {
	return !slices.Equal(ps, others) && ps.asDecision().IsDifferentPayment(others.asDecision())
}

func (ps parties) union(others parties) parties {
	for _, p := range others {
		if !slices.Contains(ps, p) {
			ps = append(ps, p)
		}
	}
	return ps
}

func (ps parties) asDecision() *apiv1.Decision {
	d := &apiv1.Decision{}
	for _, p := range ps {
		tokens := []*apiv1.AskedToken{{Epoch: p.epoch, Token: p.tokenPrefix[:]}}
		d.Subjects = append(d.Subjects, &apiv1.Subject{Role: p.role.String(), Kind: p.kind.String(), Tokens: tokens})
	}
	return d
}
