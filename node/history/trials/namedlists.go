package trials

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/rules"
)

// listCoverage finds the answers that lack a named list which a trial needs. An answer records only the lists that
// the own set of its time read. For any other list, it does not say whether a subject was on it.
type listCoverage struct {
	programs ownPrograms
	needed   []string
	lacksAny map[string]bool // by the id of an own set
}

func newListCoverage(programs ownPrograms, readers []*rules.Program) *listCoverage {
	var needed []string
	for _, p := range readers {
		needed = append(needed, p.DecidingLists()...)
	}
	return &listCoverage{programs: programs, needed: needed, lacksAny: map[string]bool{"": len(needed) > 0}}
}

// isBeforeLists reports whether one of the needed lists was not looked up at the time of a decision.
func (c *listCoverage) isBeforeLists(d *apiv1.Decision) bool {
	if len(c.needed) == 0 {
		return false
	}
	set := d.Answer.GetOwnRules()
	lacksAny, isKnown := c.lacksAny[set]
	if !isKnown {
		recorded := c.programs(set).ListNames()
		lacksAny = slices.ContainsFunc(c.needed, func(name string) bool { return !slices.Contains(recorded, name) })
		c.lacksAny[set] = lacksAny
	}
	return lacksAny
}
