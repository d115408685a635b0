package check

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/check/internal/attempts"
	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/rules"
)

// counterUse is a subject of a counter in a check: one identifier or pair, under one token key.
type counterUse struct {
	key            uint64
	turn           uint64 // the hash of its first identifier; 0 if checks need not take turns for it
	party, standIn uint64 // for distinct; see counters.Event
	subjects       uint32 // a bit for each subject of the query that the key has

	isRead, isWritten bool
	isOlder           bool // it is the previous use in another generation
	isBeside          bool // that generation is no older token key, so it has no link
	isNamed           bool // party identifies a role
	isPayer           bool
	isOnlyCounted     bool // its amounts are not those of its role
}

// newestEpoch selects the token by which a subject is counted.
const newestEpoch = ^risk.Epoch(0)

// hashIn returns the hash of a subject in a generation. It returns 0 if there is none, or if i is negative.
func (w *workspace) hashIn(q *Query, i int, epoch risk.Epoch) uint64 {
	switch {
	case i >= firstFact:
		return w.counting.factHashes[i-firstFact]
	case i < 0 || w.countedHash(q, i) == 0:
		return 0
	case epoch == newestEpoch:
		return w.countedHash(q, i)
	}
	return olderHash(q, i, epoch)
}

func matches(s *Subject, selector rules.Selector) bool {
	return (selector.Role == 0 || s.Role == selector.Role) && (selector.Kind == 0 || s.Kind == selector.Kind)
}

// findOne returns the index of the subject that represents a role or a kind, or -1. With besides, which may be
// -1, it returns the best other subject that identifies a party.
func (w *workspace) findOne(q *Query, selector rules.Selector, besides int) int {
	found := -1
	rank := func(s *Subject) int { return int(s.Role)<<8 + payment.Rank(s.Role, s.Kind) }
	for i := range q.Subjects {
		s := &q.Subjects[i]
		isUsable := besides < 0 || i != besides && payment.StandingOf(s.Role, s.Kind) == payment.Identifying
		if matches(s, selector) && isUsable && w.countedHash(q, i) != 0 && (found < 0 || rank(s) < rank(&q.Subjects[found])) {
			found = i
		}
	}
	return found
}

// findParties sets w.parties.
func (w *workspace) findParties(q *Query) {
	for _, role := range [...]risk.Role{risk.RolePayer, risk.RolePayee} {
		w.parties[role] = w.findOne(q, rules.Selector{Role: role}, -1)
	}
}

// findStandIn returns the subject that would represent a role if no other identified it, or -1.
func (w *workspace) findStandIn(q *Query, role risk.Role) int {
	found := -1
	for i := range q.Subjects {
		s := &q.Subjects[i]
		isUsable := s.Role == role && payment.StandingOf(role, s.Kind) != payment.Identifying && w.countedHash(q, i) != 0
		if isUsable && (found < 0 || payment.Rank(role, s.Kind) < payment.Rank(role, q.Subjects[found].Kind)) {
			found = i
		}
	}
	return found
}

// An own fact takes the place of a subject under one of these indexes, which have no bit in counterUse.subjects.
const (
	firstFact = 32 + iota
	secondFact
	distinctFact

	factParts = distinctFact - firstFact + 1
)

// findFact returns index if the check has a value of an own fact that is a subject, and otherwise -1.
func (w *workspace) findFact(q *Query, declaration *rules.Declaration, index int) int {
	d := &w.counting
	i := slices.IndexFunc(q.OwnFacts, func(f risk.Fact) bool { return f.Name == declaration.Name })
	if i < 0 || w.record.salt != 0 || slices.Contains(q.ClampedFacts, declaration.Name) {
		return -1
	}
	if d.value = declaration.AppendSubject(d.value[:0], q.OwnFacts[i].Value); len(d.value) == 0 {
		return -1
	}
	d.factHashes[index-firstFact] = counters.Key(hashID(d.value), 0)
	return index
}

// addUses adds the subjects of a counter to w.counting.uses. A role counts under each identifier of its party, also as
// the second of a pair.
func (w *workspace) addUses(q *Query, c *usedCounter) {
	switch with := c.With; {
	case with == rules.Selector{}:
		w.addUsesWith(q, c, -1)
	case with.Fact != nil:
		if second := w.findFact(q, c.definition().With.Fact, secondFact); second >= 0 {
			w.addUsesWith(q, c, second)
		}
	default:
		best := w.findOne(q, with, -1)
		for i := range q.Subjects {
			s := &q.Subjects[i]
			if i == best || with.Kind == 0 && s.Role == with.Role && payment.StandingOf(s.Role, s.Kind) == payment.Identifying {
				w.addUsesWith(q, c, i)
			}
		}
	}
}

// addUsesWith adds the subjects with one second part, or with none for -1.
func (w *workspace) addUsesWith(q *Query, c *usedCounter, second int) {
	if c.By.Fact != nil {
		if first := w.findFact(q, c.definition().By.Fact, firstFact); first >= 0 {
			w.addUse(q, c, counterUse{isRead: true, isWritten: true}, w.partsOf(q, c, first, second), shareAll)
		}
		return
	}
	read := rules.Selector{Role: cmp.Or(c.ReadFor, c.By.Role), Kind: c.By.Kind}
	for i := range q.Subjects {
		s := &q.Subjects[i]
		use := counterUse{isRead: matches(s, read), isWritten: matches(s, c.By)}
		if !use.isRead && !use.isWritten || w.countedHash(q, i) == 0 {
			continue
		}
		share := shareAll
		if c.By.Kind == 0 {
			share = w.shareOfRole(q, s)
		}
		use.isPayer, use.isOnlyCounted = s.IsPayer(), share&shareMoney == 0
		countsAttempts := c.IsBuiltIn && (c.Only == rules.Attempts && !c.HasDistinct || c.Only == rules.Declined)
		use.isRead = use.isRead && (countsAttempts || !use.isOnlyCounted)
		// A device that is only counted may stand for the payer of the next payment.
		if share != 0 && (c.IsBuiltIn && !c.HasDistinct || !use.isOnlyCounted) && (c.Only != rules.Suspicious || use.isPayer) {
			w.addUse(q, c, use, w.partsOf(q, c, i, second), share)
		}
	}
}

// useParts has indexes of subjects; -1 for none.
type useParts struct{ first, second, distinct, standIn int }

func (w *workspace) partsOf(q *Query, c *usedCounter, first, second int) useParts {
	parts, distinct := useParts{first, second, -1, -1}, c.Distinct
	if !c.HasDistinct {
		return parts
	}
	if c.IsBuiltIn { // the counterparties
		if distinct.Role = risk.RolePayer; c.By.Role == risk.RolePayer || q.Subjects[first].IsPayer() {
			distinct.Role = risk.RolePayee
		}
	}
	if distinct.Fact != nil {
		parts.distinct = w.findFact(q, c.definition().Distinct.Fact, distinctFact)
		return parts
	}
	if distinct.Kind != 0 {
		parts.distinct = w.findOne(q, distinct, -1)
		return parts
	}
	if parts.distinct, parts.standIn = w.parties[distinct.Role], w.findStandIn(q, distinct.Role); parts.distinct == first && !c.IsBuiltIn {
		parts.distinct = w.findOne(q, distinct, first) // a card's payers are not the card
	}
	return parts
}

// factSubject stands for an own fact.
var factSubject Subject

// addUse adds an identifier in each generation. A payment counts in the first, and a rule reads their sum.
// Distinct identifiers cannot be added up, so they are noted under all keys, and a rule reads the maximum.
func (w *workspace) addUse(q *Query, c *usedCounter, use counterUse, parts useParts, share roleShare) {
	d, s, salt, epochs := &w.counting, &factSubject, w.record.salt, w.counting.generations
	if parts.first != firstFact {
		s = &q.Subjects[parts.first]
	} else if parts.second < 0 || parts.second == secondFact { // no token key changes it
		epochs = nil
	}
	if use.subjects = 1 << parts.first; parts.second >= 0 {
		use.subjects |= 1 << parts.second
	}
	use.isNamed = parts.distinct >= 0 && parts.distinct != parts.standIn
	// A payee has many checks at once, so a built-in fact makes them take turns only for a daily limit.
	if !c.IsBuiltIn || c.Only == rules.Paid || !c.Only.IsAboutHabit() && s.Role != risk.RolePayee && s.Kind != risk.KindIP {
		use.turn = w.hashIn(q, parts.first, newestEpoch) ^ salt
	}
	for i := -1; i < len(epochs); i++ {
		epoch := newestEpoch
		if i >= 0 {
			epoch, use.isOlder, use.isWritten = epochs[i], true, use.isWritten && c.HasDistinct
			if use.isBeside = epoch > q.firstEpoch(parts); epoch > epochMask && !changes(epoch, parts.first) && !changes(epoch, parts.second) {
				continue
			}
		}
		first, second := w.hashIn(q, parts.first, epoch), w.hashIn(q, parts.second, epoch)
		if first == 0 || first == second || second == 0 && parts.second >= 0 { // a stolen card must not be familiar with itself
			if !use.isOlder {
				return
			}
			continue
		}
		if use.party, use.standIn = w.hashIn(q, parts.distinct, epoch), w.hashIn(q, parts.standIn, epoch); use.party == first {
			use.party = 0
		}
		switch {
		case c.IsBuiltIn:
			use.key = builtInKey(c.Counter.Counter, w.view.counterHash(s, first)^salt, share)
		case c.By.Role == 0 && c.By.Fact == nil: // paying and receiving are counted apart
			use.key = counters.Key(directedHash(s, first)^salt, second)
		default:
			use.key = counters.Key(first^salt, second)
		}
		d.uses = append(d.uses, use)
	}
}

// firstEpoch returns the token key under which a use is written. One of its parts must be a subject.
func (q *Query) firstEpoch(parts useParts) risk.Epoch {
	if parts.first == firstFact {
		return q.Subjects[parts.second].Asked[0].Epoch
	}
	return q.Subjects[parts.first].Asked[0].Epoch
}

// builtInKey derives a key from the subject under which releases up to v0.10.0 kept the same facts, in one table for all.
func builtInKey(c *rules.Counter, hash uint64, share roleShare) uint64 {
	const payeesOfStandIn = 0x706179656573
	switch {
	case c.Only.IsSetback():
		hash = attempts.MixHashes(hash, uint64(c.Only-rules.Declined)+uint64(rules.Decline))
	case c.HasDistinct && share&shareParties == 0:
		hash = attempts.MixHashes(hash, payeesOfStandIn)
	}
	return counters.Key(hash, 0)
}
