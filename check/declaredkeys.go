package check

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/check/internal/declared"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/payment"
	"github.com/risknet/risknet/rules"
)

// counterUse is a subject of a declared counter in a check: one identifier or pair, under one token key.
type counterUse struct {
	counter  int // index in declaredWorkspace.counters
	key      uint64
	turn     uint64 // the hash of its first identifier
	party    uint32 // for distinct
	subjects uint32 // a bit for each subject of the query that the key has

	isRead, isWritten bool
	isOlder           bool // it is the previous use under an older token key
}

// newestEpoch selects the token by which a subject is counted.
const newestEpoch risk.Epoch = 0

func (d *declaredWorkspace) findOlderEpochs(q *Query) {
	d.epochs = d.epochs[:0]
	for i := range q.Subjects {
		s := &q.Subjects[i]
		for _, lookups := range q.tokensOf(i) {
			for j := range lookups {
				if epoch := lookups[j].Epoch; len(s.Asked) > 0 && epoch != s.Asked[0].Epoch && !slices.Contains(d.epochs, epoch) {
					d.epochs = append(d.epochs, epoch)
				}
			}
		}
	}
}

// hashIn returns the hash of a subject under a token key. It returns 0 if there is none, or if i is negative.
func (w *workspace) hashIn(q *Query, i int, epoch risk.Epoch) uint64 {
	switch {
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

// addUses adds the subjects of a counter to w.declared.uses.
func (w *workspace) addUses(q *Query, index int) {
	c := w.declared.counters[index].Counter
	parts := useParts{second: -1, distinct: -1}
	if c.With != (rules.Selector{}) {
		if parts.second = w.findOne(q, c.With, -1); parts.second < 0 {
			return
		}
	}
	if c.HasDistinct {
		parts.distinct = w.findOne(q, c.Distinct, -1)
	}
	read := rules.Selector{Role: cmp.Or(c.ReadFor, c.By.Role), Kind: c.By.Kind}
	for i := range q.Subjects {
		s := &q.Subjects[i]
		isRead, isWritten := matches(s, read), matches(s, c.By)
		if (isRead || isWritten) && (c.By.Kind != 0 || w.shareOfRole(s)&shareMoney != 0) {
			own := parts
			if own.first = i; own.distinct == i && c.Distinct.Kind == 0 { // a card's payers are not the card
				own.distinct = w.findOne(q, c.Distinct, i)
			}
			w.addUse(q, counterUse{counter: index, isRead: isRead, isWritten: isWritten}, own)
		}
	}
}

// useParts has indexes of subjects; -1 for none.
type useParts struct{ first, second, distinct int }

// addUse adds an identifier under each token key. A payment counts under the newest, and a rule reads their sum.
// Distinct identifiers cannot be added up, so they are noted under all keys, and a rule reads the maximum.
func (w *workspace) addUse(q *Query, use counterUse, parts useParts) {
	d := &w.declared
	c := d.counters[use.counter].Counter
	if use.subjects = 1 << parts.first; parts.second >= 0 {
		use.subjects |= 1 << parts.second
	}
	for i := -1; i < len(d.epochs); i++ {
		epoch := newestEpoch
		if i >= 0 {
			epoch, use.isOlder, use.isWritten = d.epochs[i], true, use.isWritten && c.HasDistinct
		}
		first, second := w.hashIn(q, parts.first, epoch), w.hashIn(q, parts.second, epoch)
		if first == 0 || first == second || second == 0 && parts.second >= 0 { // a stolen card must not be familiar with itself
			if !use.isOlder {
				return
			}
			continue
		}
		if use.party = 0; parts.distinct >= 0 {
			if hash := w.hashIn(q, parts.distinct, epoch); hash != 0 && hash != first {
				use.party = max(1, uint32(declared.Key(hash, 0)))
			}
		}
		if use.turn = first ^ d.salt; c.By.Role == 0 { // paying and receiving are counted apart
			first = directedHash(&q.Subjects[parts.first], first)
		}
		use.key = declared.Key(first^d.salt, second)
		d.uses = append(d.uses, use)
	}
}
