package exceptions

import (
	"slices"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// An exception replaces the node's advice for one identifier, such as an IP range or a domain. A
// replicatedSet holds the exceptions, and copies them among the institution's nodes.

// scopeSet is the set of scopes that this institution's exceptions have ever used. A scope is an IP
// prefix length or the number of labels in a domain. Checks look up these scopes in addition to
// those used by the shared blacklist. Otherwise an exception for a /24 would match only while the
// blacklist also contained some /24.
//
// The set only grows, so its size serves as a version number. A node uses that number to detect
// clients with an outdated set. The version must not decrease after a restart or a
// failover, so the set is persisted and replicated along with the exceptions.
type scopeSet []risk.Scope

// defaultScopes apply to exceptions that were sent or stored without a scope. They
// cover single addresses and domains of two to ten labels.
var defaultScopes = map[risk.Kind]scopeSet{
	risk.KindIP:     {{Family: risk.FamilyIPv4, Length: 32}, {Family: risk.FamilyIPv6, Length: 128}},
	risk.KindDomain: domainScopes(2, 10),
}

func domainScopes(from, to uint8) (scopes scopeSet) {
	for labels := from; labels <= to; labels++ {
		scopes = append(scopes, risk.Scope{Family: risk.FamilyDomain, Length: labels})
	}
	return scopes
}

// requiredScopes returns the scopes that checks must look up to find the given exceptions.
func requiredScopes(changes []check.ExceptionChange) (scopes scopeSet) {
	for i := range changes {
		switch c := &changes[i]; {
		case c.Advice == 0: // a removal
		case c.Scope == (risk.Scope{}):
			scopes = scopes.union(defaultScopes[c.Kind])
		default:
			scopes = scopes.union(scopeSet{c.Scope})
		}
	}
	return scopes
}

func (s scopeSet) union(extra scopeSet) scopeSet {
	for _, scope := range extra {
		if !slices.Contains(s, scope) {
			s = append(slices.Clip(s), scope)
		}
	}
	return s
}

// ScopesInUse returns the scopes that checks must look up because of the exceptions.
func (k *Keeper) ScopesInUse() []risk.Scope { return k.scopesInUse() }

func (s *replicatedSet) scopesInUse() scopeSet {
	if scopes := s.scopes.Load(); scopes != nil {
		return *scopes
	}
	return nil
}

// addScopes makes checks look up additional scopes. It must be called before exceptions with these
// scopes become visible to checks, or a check could miss them.
func (s *replicatedSet) addScopes(extra scopeSet) {
	old := s.scopesInUse()
	if scopes := old.union(extra); len(scopes) > len(old) {
		s.scopes.Store(&scopes)
		s.onNewScopes()
	}
}

// UseScopes makes checks look up the scopes of the institution's own lists too. The caller repeats it at
// each start.
func (k *Keeper) UseScopes(scopes []risk.Scope) {
	k.mu.Lock()
	defer k.mu.Unlock()
	if old := k.scopesInUse(); len(old.union(scopes)) == len(old) {
		return
	}
	for part := range encodeParts(nil, scopes) {
		if err := k.file.appendPart(part); err != nil {
			k.Log.Warn("cannot save the scopes of an own list", "error", err)
		}
	}
	k.addScopes(scopes)
}
