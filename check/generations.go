package check

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/check/internal/attempts"
	"github.com/risknet/risknet/risk"
)

// A subject has a token under each token key, and under each absorbed code of its institution. Counters add up these
// generations. A generation is an epoch. If its upper bits are set, one subject takes the token of another code.
const (
	codeShift, subjectShift            = 24, 28
	epochMask               risk.Epoch = 1<<codeShift - 1
)

// findGenerations sets d.generations: first the other token keys, and then the absorbed codes.
func (d *counting) findGenerations(q *Query) {
	d.generations = d.generations[:0]
	add := func(generation risk.Epoch) {
		if !slices.Contains(d.generations, generation) {
			d.generations = append(d.generations, generation)
		}
	}
	for i := range q.Subjects {
		s := &q.Subjects[i]
		for _, lookups := range q.tokensOf(i) {
			for j := range lookups {
				if len(s.Asked) > 0 && lookups[j].Epoch != s.Asked[0].Epoch {
					add(lookups[j].Epoch)
				}
			}
		}
	}
	for i, keys := 0, len(d.generations); i < len(q.Subjects); i++ {
		s := &q.Subjects[i]
		for code := risk.Epoch(1); code <= risk.Epoch(s.Absorbed) && len(s.Asked) > 1; code++ {
			absorbed := code<<codeShift | risk.Epoch(i)<<subjectShift
			for j := -1; j < keys; j++ {
				epoch := s.Asked[0].Epoch
				if j >= 0 {
					epoch = d.generations[j]
				}
				if findOlder(q, i, epoch|absorbed) != nil {
					add(epoch | absorbed)
				}
			}
		}
	}
}

// changes reports whether a generation has other tokens for a subject than its epoch alone has.
func changes(generation risk.Epoch, subject int) bool {
	return generation > epochMask && int(generation>>subjectShift) == subject
}

// findOlder returns the token that a subject has in a generation, or nil.
func findOlder(q *Query, subject int, generation risk.Epoch) *risk.TokenLookup {
	first, skipped := countedToken(&q.Subjects[subject]), risk.Epoch(0)
	if changes(generation, subject) {
		skipped = generation >> codeShift & (1<<(subjectShift-codeShift) - 1)
	}
	for _, lookups := range q.tokensOf(subject) {
		for i := range lookups {
			switch lookup := &lookups[i]; {
			case first == nil || lookup.Kind != first.Kind || lookup.Scope != first.Scope:
			case lookup.Epoch == generation && lookup.Epoch != first.Epoch: // a record of the log has each generation as an epoch
				return lookup
			case lookup.Epoch != generation&epochMask || generation <= epochMask:
			case skipped == 0:
				return lookup
			default:
				skipped--
			}
		}
	}
	return nil
}

// olderHash returns the hash of findOlder's token, or 0.
func olderHash(q *Query, subject int, generation risk.Epoch) uint64 {
	if lookup := findOlder(q, subject, generation); lookup != nil {
		return hashToken(lookup.Kind, &lookup.Token)
	}
	return 0
}

// followEarlierCheck looks for a check of the same payment from before a rotation or a merger. If there is one, it puts that
// generation's tokens first, and returns true. So the payment counts once, and its stored checks agree.
func (w *workspace) followEarlierCheck(q *Query) bool {
	d := &w.counting
	isKnown := func(c attempts.Check) bool {
		return w.checker.config.Dynamics.payments.Identify(&c, &d.lines).Stamp != 0
	}
	if len(d.generations) == 0 || w.attempt.Order == 0 || isKnown(w.attempt) {
		return false
	}
	for _, generation := range d.generations {
		earlier := w.attempt
		if earlier.Parties = w.partiesIn(q, generation); isKnown(earlier) {
			putFirst(q, generation)
			return true
		}
	}
	return false
}

// putFirst reorders the tokens of open keys, so that the subjects count in a generation.
func putFirst(q *Query, generation risk.Epoch) {
	rank := func(lookup risk.TokenLookup) risk.Epoch { return min(1, lookup.Epoch^generation&epochMask) }
	for i := range q.Subjects {
		s := &q.Subjects[i]
		slices.SortStableFunc(s.Asked, func(a, b risk.TokenLookup) int { return cmp.Compare(rank(a), rank(b)) })
		if absorbed := findOlder(q, i, generation); absorbed != nil && changes(generation, i) && rank(s.Asked[0]) == 0 {
			s.Asked[0], *absorbed = *absorbed, s.Asked[0]
		}
	}
}
