package check

import "github.com/risknet/risknet/risk"

// Note is a warning about the query that is included in the answer. For example, a note may report
// that part of the query was unreadable or ignored.
type Note struct {
	Text, TextZH string // the field, the problem and the fix, in English and Chinese
	Subject      int    // index in Query.Subjects, or -1
	// Fails is true if the problem counts as a failure, because the query cannot be answered reliably.
	// The advice is then at least as strict as the rule set's on_error advice.
	Fails bool
}

// addNotes adds the query's notes to the answer.
func (w *workspace) addNotes(q *Query) {
	for i := range q.Notes {
		w.addNote(&q.Notes[i])
	}
}

func (w *workspace) addNote(note *Note) {
	reason := risk.Reason{Rule: risk.ReasonInput, Advice: risk.Allow, Text: note.Text, TextZH: note.TextZH, Subject: note.Subject}
	if note.Fails {
		reason.Advice = w.errorAdvice()
	}
	w.addReason(reason)
}

// errorAdvice returns the active rule set's on_error advice. Without a rule set, it returns the
// advice for stale data, which is never allow.
func (w *workspace) errorAdvice() risk.Advice {
	if w.view.Program == nil {
		return w.checker.config.StaleAdvice
	}
	return w.view.Program.OnError(w.phase)
}
