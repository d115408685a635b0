package rules

import (
	"strings"

	"github.com/risknet/risknet/risk"
)

// Rules exclude the watch list by testing black or hint, as in "42 in payee.codes && payee.black". Facts combine all
// listings of a group, so a watch list entry with code 42 could still match beside an unrelated blacklist entry.

// groupsExcludingWatchList returns the groups whose black or hint fact a condition reads, unless it also reads watch.
func (c *closureCompiler) groupsExcludingWatchList() subjects {
	if c.groupsWithFactRead("watch") != 0 {
		return 0
	}
	return c.groupsWithFactRead("black") | c.groupsWithFactRead("hint")
}

// groupsWithFactRead returns the groups for which a condition reads the fact with this name, such as "black".
func (c *closureCompiler) groupsWithFactRead(name string) (groups subjects) {
	c.eachFact(func(f *fact) {
		if strings.HasSuffix(f.name, "."+name) {
			groups |= f.subjectSet
		}
	})
	return groups
}

// borrowsList reports whether a rule matches the shown evidence only by mixing a group's watch list entries with its
// other listings. Such a match does not count.
func (r *compiledRule) borrowsList(t *factCatalog, f *Facts, spellings *paymentSpellings) bool {
	if !f.Any.Watch || f.allEvidence == 0 {
		return false
	}
	matchesWithout := func(group subjects, isWatch bool) bool {
		f.rebuild(func(e *Evidence) bool {
			return e.groups&group != 0 && !e.IsVictim && (e.List == risk.ListWatch) == isWatch
		})
		defer f.rebuild(nil)
		return outcomeOf(r.firesWithoutIndex(t, f, spellings)) != unmatched
	}
	for groups := r.excludesWatch; groups != 0; groups &= groups - 1 {
		group := groups & -groups
		if a := f.firstGroup(group); a.Watch && (a.Black || a.Hint) && !matchesWithout(group, true) && !matchesWithout(group, false) {
			return true
		}
	}
	return false
}
