package serving

import (
	"cmp"
	"errors"
	"fmt"
	"strings"

	"github.com/risknet/risknet/api/rpcerror"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// A request that reveals a bug in the calling program is refused. If only the data of one payment
// is bad, the node checks the readable part and adds a note. A note is a reason in the answer that
// identifies the bad field.

// errEmptyRequest is the error for a request with neither a payment nor subjects. Its text points
// to the field names in check.proto, because some libraries silently drop a field whose name is
// misspelt.
var errEmptyRequest = rpcerror.Errorf(problem.Invalid, "request: the request has neither a payment nor subjects; set payment and subjects, using the field names in check.proto")

// unreadableSubjects counts the subjects of a query whose identifier cannot be read.
type unreadableSubjects struct {
	count    int
	firstErr error // the error about the first of these subjects
}

// noteUnreadable adds a note about a subject whose identifier cannot be read.
func (s *Service) noteUnreadable(q *check.Query, unreadable *unreadableSubjects, subjectIndex int, kind risk.Kind, err error) {
	if unreadable.count++; unreadable.firstErr == nil {
		unreadable.firstErr = unreadableError(subjectIndex, kind, err)
	}
	// The field Fails marks the answer as unreliable. The advice is then at least as strict as the
	// rule set's on_error advice.
	s.addNote(q, "subjects.value", check.Note{Subject: subjectIndex, Fails: true,
		Text:   fmt.Sprintf("subjects[%d].value: this %s was not looked up: it %s", subjectIndex, kind, describeProblem(err)),
		TextZH: fmt.Sprintf(i18n.Chinese("subject %d (%s) cannot be read, and was not looked up: %s"), subjectIndex+1, kind.Chinese(), describeProblemInChinese(err))})
}

// acceptListedCard reports whether an unreadable subject is a listed card without a Luhn digit, and then marks
// it as readable. It drops the tokens of such a card that is not listed; see [token.CardWithoutLuhn].
func (s *Service) acceptListedCard(q *check.Query, subject *requestSubject, tokens *[]risk.TokenLookup) bool {
	if subject.kind != risk.KindCard || len(*tokens) == 0 {
		return false
	}
	card := check.Subject{Kind: subject.kind, Role: subject.role, Asked: *tokens}
	review := check.Query{Payment: risk.Payment{Purpose: q.Payment.Purpose}, Subjects: []check.Subject{card}, Now: q.Now}
	var verdict risk.Verdict
	if err := s.checker.Review(&review, &verdict); err != nil || !verdict.Listed {
		*tokens = nil
		return false
	}
	if subject.unreadable {
		subject.unreadable, subject.value = false, ""
	}
	return true
}

// unreadableError returns the caller's reason if it could not read the identifier, and otherwise nil.
func (s *requestSubject) unreadableError() error {
	if !s.unreadable {
		return nil
	}
	return problem.InField("value", errors.New(strings.ToValidUTF8(s.value, "?")))
}

// unreadableError returns the error for a subject whose identifier cannot be read.
func unreadableError(subjectIndex int, kind risk.Kind, err error) error {
	return problem.Errorf("subjects[%[1]d].value: this %[2]s cannot be read: it %[3]s", subjectIndex, kind, describeProblem(err), subjectIndex+1, err)
}

// describeProblem returns the text of an identifier error without its field prefix.
func describeProblem(err error) string {
	if refusal, ok := errors.AsType[*risk.Error](err); ok {
		return refusal.Text
	}
	return problem.Fault(err)
}

// describeProblemInChinese is like describeProblem. It returns a generic message if the error has no
// Chinese text.
func describeProblemInChinese(err error) string {
	if refusal, ok := errors.AsType[*risk.Error](err); ok && refusal.InChinese != "" {
		return refusal.InChinese
	}
	return cmp.Or(problem.Chinese(err), i18n.Chinese("correct it, and check again"))
}

// handleNoSubjects refuses a query if none of its subjects is readable. If the query has no subjects
// at all, it adds a note, because the caller probably forgot them. The note is omitted if the caller
// set no_subjects.
func (s *Service) handleNoSubjects(q *check.Query, unreadable *unreadableSubjects, allowNoSubjects bool) error {
	switch {
	case unreadable.count < len(q.Subjects) || len(q.Subjects) == 0 && allowNoSubjects:
		return nil
	case len(q.Subjects) > 0:
		if s.isReplayingPast { // older releases answered such requests
			return nil
		}
		return rpcerror.From(unreadable.firstErr, problem.Invalid)
	}
	english, chinese := i18n.Both("subjects: not provided, so no listings were looked up; add the payer and the payee, or set no_subjects if the payment has none")
	s.addNote(q, "subjects", check.Note{Subject: -1, Fails: true, Text: english, TextZH: chinese})
	return nil
}

// addNote adds a note to the answer and counts it in the metrics, so that operators notice a client
// that sends bad values. field is a path from check.proto without indexes, such as subjects.value.
func (s *Service) addNote(q *check.Query, field string, n check.Note) {
	s.metrics.CountBadField(field)
	q.Notes = append(q.Notes, n)
}

// noteUnknownCode adds a note if an identifier's institution code is not in the directory. The node
// then cannot find listings reported under other codes of the same institution.
func (s *Service) noteUnknownCode(q *check.Query, subjectIndex int, subject *requestSubject, codes *token.Codes) {
	if subject.value == "" || subject.unreadable || !risk.KindsWithCodes.Has(subject.kind) && (subject.kind != risk.KindWallet || token.IsKnownWallet(subject.value)) {
		return
	}
	value, err := token.Normalise(subject.kind, subject.value)
	if err != nil {
		return // noteUnreadable already added a note
	}
	if state, code := codes.StateOf(subject.kind, value.Value); state == token.CodeUnknown {
		s.addNote(q, "subjects.value", check.Note{Subject: subjectIndex,
			Text:   fmt.Sprintf("subjects[%d].value: %s", subjectIndex, token.UnknownCode(subject.kind, code)),
			TextZH: token.UnknownCodeChinese(code)})
	}
}
