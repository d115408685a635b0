package check

import (
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
)

// roleShare is the set of a subject's facts that also count for its role.
type roleShare uint8

const (
	shareAttempts roleShare = 1 << iota // count_… and declined_count_…
	shareParties                        // parties_…
	shareMoney                          // all others

	shareAll = shareAttempts | shareParties | shareMoney
)

// shareOf returns the facts that a subject contributes to its role. best is the kind that represents that role.
func shareOf(s *Subject, best risk.Kind) roleShare {
	switch {
	case s.Role == risk.RoleOther, payment.StandingOf(s.Role, s.Kind) == payment.Identifying:
		return shareAll
	case s.Role == risk.RolePayer && s.Kind == risk.KindIP:
		return 0
	case s.Role == risk.RolePayer && s.Kind == best: // its counterparties are payers; see builtInKey
		return shareAttempts | shareMoney
	case s.Kind == best:
		return shareAll
	case s.Role == risk.RolePayer && s.Kind == risk.KindDevice: // one device that tries many cards is a card tester
		return shareAttempts
	}
	return 0
}

// shareOfRole is shareOf for a subject of the check that is counted.
func (w *workspace) shareOfRole(q *Query, s *Subject) roleShare {
	if s.Role == risk.RoleOther {
		return shareAll
	}
	return shareOf(s, q.Subjects[w.parties[s.Role]].Kind)
}

// MayCountForRole reports whether the subject contributes to the counters of its role, if the check has no better one.
func (s *Subject) MayCountForRole() bool { return shareOf(s, s.Kind) != 0 }
