package payment

import "slices"

// PayerSet counts distinct payers. Two payments have the same payer if they share an identifier of the
// payer, directly or through other payments. A kiosk or till is shared by strangers, so a device
// identifies a payer only if nothing else does. The zero value is an empty set.
type PayerSet struct {
	byIdentifier map[Identifier]int
	parents      []int // a union-find forest of payer numbers
	count        int
}

// Add adds the payer of one payment, and returns a number for [PayerSet.Resolve]. A payment that names
// no payer adds a new one.
func (s *PayerSet) Add(parties Parties) int {
	identifies := Identifier.isPayer
	if !slices.ContainsFunc(parties, identifies) {
		identifies = Identifier.isPayersDevice
	}
	if s.byIdentifier == nil {
		s.byIdentifier = map[Identifier]int{}
	}
	payer := len(s.parents)
	s.parents = append(s.parents, payer)
	s.count++
	for _, id := range parties {
		if !identifies(id) {
			continue
		}
		if known, ok := s.byIdentifier[id]; ok {
			s.merge(known, payer)
		} else {
			s.byIdentifier[id] = payer
		}
	}
	return payer
}

// Resolve returns the same number for all payments of one payer. A later Add can join two payers, and
// so change the result.
func (s *PayerSet) Resolve(payer int) int {
	for s.parents[payer] != payer {
		s.parents[payer] = s.parents[s.parents[payer]]
		payer = s.parents[payer]
	}
	return payer
}

// Len returns the number of distinct payers.
func (s *PayerSet) Len() int { return s.count }

func (s *PayerSet) merge(a, b int) {
	if a, b = s.Resolve(a), s.Resolve(b); a != b {
		s.parents[max(a, b)] = min(a, b)
		s.count--
	}
}
