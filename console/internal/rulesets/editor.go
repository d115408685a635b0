package rulesets

import (
	"errors"
	"slices"
	"strings"

	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/rules"
)

// editor is the text of a rule set, with the errors of each line.
type editor struct {
	Source   string
	Problems []ruleProblem
	Warnings []ruleProblem
}

// ruleProblem is a problem in a rule set and its position.
type ruleProblem struct {
	Line, Column int // Column is 0 if unknown
	Rule, Text   string
	SourceLine   string
}

// lineNumber stands beside a line of the text.
type lineNumber struct {
	Number int
	Fault  string
}

const minEditorLines = 16

// LineNumbers returns one more number than the text has lines.
func (e *editor) LineNumbers() []lineNumber {
	numbers := make([]lineNumber, max(minEditorLines, strings.Count(e.Source, "\n")+2))
	for i := range numbers {
		numbers[i].Number = i + 1
	}
	for _, p := range slices.Backward(e.Problems) {
		numbers[min(max(p.Line, 1), len(numbers))-1].Fault = p.Text
	}
	return numbers
}

// addProblems adds the rule problems in err. Any other kind of error is returned.
func (e *editor) addProblems(pc *web.Page, err error) error {
	problems, ok := errors.AsType[rules.Problems](err)
	if !ok {
		return err
	}
	for _, p := range problems {
		e.Problems = append(e.Problems, e.newProblem(p.Line, p.Column, p.Rule, problemText(pc.Locale, p)))
	}
	return nil
}

func (e *editor) newProblem(line, column int, rule, text string) ruleProblem {
	view := ruleProblem{Line: line, Column: column, Rule: rule, Text: text}
	if lines := strings.Split(e.Source, "\n"); line > 0 && line <= len(lines) {
		view.SourceLine = lines[line-1]
	}
	return view
}

// problemText returns the error message without its position.
func problemText(l web.Locale, p *rules.Problem) string {
	placeless := *p
	placeless.Rule, placeless.Line, placeless.Column = "", 0, 0
	return l.Localize(p.Text, strings.TrimPrefix(placeless.Chinese(), "0:0: "))
}

func warningText(l web.Locale, w rules.Warning) string {
	return l.Localize(w.Text, strings.TrimPrefix(w.Chinese(), l.Translate("rule %q: ", w.Rule)))
}
