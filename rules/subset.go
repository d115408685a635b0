package rules

import (
	"slices"

	"cel.dev/cel-go/cel"
)

// Without returns a program that behaves as if the rules with these ids were not in the set. Ids
// that are not in the set are ignored. The version and hash stay the same.
func (p *Program) Without(ids ...string) *Program {
	return p.removeRules(func(r *Rule) bool { return slices.Contains(ids, r.ID) })
}

// WithOnly returns a program that decides as if the set had only these rules. Name, utc_offset,
// on_error, version and hash stay the same.
func (p *Program) WithOnly(ids ...string) *Program {
	return p.removeRules(func(r *Rule) bool { return !slices.Contains(ids, r.ID) })
}

// InShadow returns a program in which the rules with these ids run in shadow mode.
func (p *Program) InShadow(ids ...string) *Program {
	changed := p.Without()
	for i, r := range changed.rules { // these are copies, and the index does not depend on the mode
		if slices.Contains(ids, r.ID) {
			shadow := *r.Rule
			shadow.Mode = Shadow
			r.Rule, changed.set.Rules[i] = &shadow, &shadow
		}
	}
	return changed
}

// removeRules returns the program without the rules for which isRemoved returns true.
func (p *Program) removeRules(isRemoved func(*Rule) bool) *Program {
	set := *p.set
	set.Rules = slices.DeleteFunc(slices.Clone(set.Rules), isRemoved)
	subset := &Program{Version: p.Version, set: &set, hash: p.hash, table: p.table}
	var indexes []int
	for i, r := range p.rules {
		if isRemoved(r.Rule) {
			continue
		}
		indexes = append(indexes, i)
		clone := *r
		// The index removes the guards that it evaluates itself, and records its choice in
		// indexKey.chosen. Reset both, because buildIndexes builds a new index.
		clone.remainingGuards, clone.indexKey.chosen = slices.Clone(r.allGuards), nil
		subset.rules = append(subset.rules, &clone)
	}
	subset.celPrograms = func() ([]cel.Program, error) {
		allPrograms, err := p.celPrograms()
		if err != nil {
			return nil, err
		}
		programs := make([]cel.Program, len(indexes))
		for i, originalIndex := range indexes {
			programs[i] = allPrograms[originalIndex]
		}
		return programs, nil
	}
	subset.buildIndexes()
	return subset
}
