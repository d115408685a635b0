package check

import (
	"math/bits"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// A note about facts is stored with the answer. So it never has a value, and only a few names.
const (
	maxNamesInNote  = 5
	maxCachedNotes  = 256
	missingFacts    = "facts.missing"
	unreadableFacts = "facts.unreadable"
	undeclaredFacts = "facts.undeclared"
	outOfRangeFacts = "facts.out_of_range"
	lackingFacts    = "facts.lacking"
)

// factNotes caches the notes, because a channel that lacks a fact does so in every check.
type factNotes struct {
	byKey map[string]*Note
	key   []byte
	names []string
}

// readOwnFacts reads the facts of a query, and adds at most one note for each kind of problem.
func (w *workspace) readOwnFacts(q *Query) {
	var program *rules.Program
	if w.own != nil {
		program = w.own.Program
	}
	facts := &w.ownWork.facts
	program.ReadFacts(q.OwnFacts, facts)
	declaredName := func(i int) string { return facts.Declared()[i].Name }
	w.noteFacts(lackingFacts, facts.Lacking, declaredName)
	w.noteFacts(missingFacts, facts.Missing&^facts.Lacking, declaredName)
	w.noteFacts(unreadableFacts, facts.Unreadable&^facts.Lacking, declaredName)
	w.noteFacts(outOfRangeFacts, facts.OutOfRange, declaredName)
	w.noteFacts(undeclaredFacts, facts.Undeclared, func(i int) string { return q.OwnFacts[i].Name })

	w.countFacts(missingFacts, facts.Missing)
	w.countFacts(unreadableFacts, facts.Unreadable)
	w.countFacts(outOfRangeFacts, facts.OutOfRange)
	w.countFacts(undeclaredFacts, facts.Undeclared)
}

// countFacts counts the check if set has a bit. The problem is a label of the metrics.
func (w *workspace) countFacts(problem string, set uint64) {
	if set != 0 && !w.isRecheck {
		w.checker.config.Noted(problem)
	}
}

// noteFacts adds the note about the facts that have a bit in set.
func (w *workspace) noteFacts(problem string, set uint64, nameOf func(int) string) {
	if set == 0 || w.isRecheck {
		return
	}
	notes := &w.ownWork.notes
	notes.names = notes.names[:0]
	for ; set != 0; set &= set - 1 {
		notes.names = append(notes.names, nameOf(bits.TrailingZeros64(set)))
	}
	slices.Sort(notes.names) // a client may send its facts in any order
	w.addNote(notes.find(problem))
	clear(notes.names) // release the strings of the caller's query
}

// find returns the note about n.names.
func (n *factNotes) find(problem string) *Note {
	shown := n.names[:min(len(n.names), maxNamesInNote)]
	n.key = append(n.key[:0], problem...)
	n.key = append(n.key, byte(len(n.names)))
	for _, name := range shown {
		n.key = append(n.key, name[:min(len(name), risk.MaxNameBytes)]...)
		n.key = append(n.key, 0)
	}
	if note := n.byKey[string(n.key)]; note != nil {
		return note
	}
	if n.byKey == nil || len(n.byKey) == maxCachedNotes {
		n.byKey = map[string]*Note{}
	}
	text := describeFacts(problem, shown, len(n.names)-len(shown))
	note := &Note{Subject: noSubject, Text: text.String(), TextZH: text.Chinese()}
	n.byKey[string(n.key)] = note
	return note
}

func describeFacts(problem string, names []string, others int) i18n.Text {
	var list i18n.List
	for _, name := range names {
		if risk.IsFactName(strings.ToLower(name)) {
			list = append(list, name)
		} else {
			list = append(list, i18n.Textf("{fact}an invalid name"))
		}
	}
	if others > 0 {
		list = append(list, i18n.Textf("{fact}%d more", others))
	}
	switch problem {
	case missingFacts:
		return i18n.Textf("facts: not provided, so the default was used: %s", list)
	case unreadableFacts:
		return i18n.Textf("facts: wrong type or out of range, so the default was used: %s", list)
	case outOfRangeFacts:
		return i18n.Textf("facts: outside the declared range, so the nearest bound was used: %s", list)
	case lackingFacts:
		return i18n.Textf("facts: required but missing or invalid, so the rules that use them failed: %s", list)
	}
	return i18n.Textf("facts: ignored because your own rule set does not declare them: %s", list)
}
