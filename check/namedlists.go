package check

import (
	"slices"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// namedLists holds the entries of each named list, by its name. A View points to it, because released
// programs may compare views.
type namedLists struct{ byName map[string]*Exceptions }

// SetNamedLists replaces the institution's named lists, which give no advice and are read by its own rules. An
// entry needs only Kind, Expires and Tokens.
func (c *Checker) SetNamedLists(entriesByName map[string][]ExceptionChange) {
	sets := map[string]*Exceptions{}
	for name, entries := range entriesByName {
		entries = slices.Clone(entries)
		for i := range entries {
			e := &entries[i]
			e.Advice, e.Keep = risk.Observe, e.Expires // an entry without an advice would count as removed
		}
		sets[name], _ = c.EmptyExceptions().With(0, entries)
	}
	c.updateView(func(v *View) bool {
		v.namedLists = &namedLists{sets}
		return true
	})
}

// findNamedLists adds the lists that the own rules read to the facts. Own rules run only for the institution's
// own callers, and after the network's verdict is complete, so nobody else sees these facts.
func (w *workspace) findNamedLists() {
	lists := w.view.namedLists
	if lists == nil {
		return
	}
	for _, program := range [...]*rules.Program{w.own.Program, w.own.Former} {
		for _, name := range program.ListNames() {
			if set := lists.byName[name]; set != nil {
				w.findInNamedList(name, set)
			}
		}
	}
}

func (w *workspace) findInNamedList(name string, set *Exceptions) {
	fingerprints := w.fingerprints
	for i := range w.subjects {
		s := &w.subjects[i]
		for j := range s.Asked {
			asked := &s.Asked[j]
			if _, isInForce := set.find(fingerprints[j], Key{asked.Kind, asked.Token}, w.now); isInForce {
				w.addListName(name, s, asked.Kind)
			}
		}
		fingerprints = fingerprints[len(s.Asked):]
	}
}

// addListName records a list in the same groups of facts as [rules.Facts.AddEvidence] does. Unlike a listing, it makes no kind
// present, because the hub's rules can read that fact in a trial.
func (w *workspace) addListName(name string, s *Subject, kind risk.Kind) {
	f := &w.facts
	f.Any.AddList(name)
	f.ByRole[s.Role].AddList(name)
	f.ByKind[s.Kind].AddList(name)
	if f.ByKind[kind].Present {
		f.ByKind[kind].AddList(name)
	}
}
