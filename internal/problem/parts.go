package problem

import (
	"errors"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
)

// Parts holds the kind, field and remedies of an error. They cross gRPC and JSON as one detail.
type Parts struct {
	Kind       Kind
	Field      string
	MoreFields []string // of the errors that are joined to the first
	Remedies   []Wordings
}

// Wordings is a remedy for both front ends, in both languages.
type Wordings struct{ CommandLine, CommandLineChinese, Console, ConsoleChinese string }

// Remote is implemented by errors that bring their parts from a node.
type Remote interface{ ProblemParts() Parts }

// PartsOf returns the outermost kind and field of an error, and all its remedies.
func PartsOf(err error) (parts Parts) {
	parts.Field = FieldOf(err)
	parts.MoreFields = moreFields(err)
	walk(err, func(err error) {
		var inner Parts
		switch err := err.(type) {
		case Remote:
			inner = err.ProblemParts()
		case *Error:
			inner = Parts{Kind: err.kind, Remedies: remediesIn(err.args)}
		}
		if parts.Kind == Other {
			parts.Kind = inner.Kind
		}
		parts.Remedies = append(parts.Remedies, inner.Remedies...)
	})
	return parts
}

// KindOf returns the kind of the outermost error that has one.
func KindOf(err error) Kind { return PartsOf(err).Kind }

func walk(err error, visit func(error)) {
	if err == nil {
		return
	}
	visit(err)
	for _, cause := range causesOf(err) {
		walk(cause, visit)
	}
}

func causesOf(err error) []error {
	if joined, isJoined := err.(interface{ Unwrap() []error }); isJoined {
		return joined.Unwrap()
	}
	if cause := errors.Unwrap(err); cause != nil {
		return []error{cause}
	}
	return nil
}

// Advice is a remedy that each front end words for its own user. It is an argument of [Errorf].
type Advice struct{ commandLine, console i18n.Text }

// Remedy returns a remedy that names a flag or a command at the command line, and a button or a form
// field in the console. Both are whole clauses of the catalogue, with the same arguments.
func Remedy(commandLine, console string, args ...any) Advice {
	consoleArgs := slices.Clone(args)
	for i, arg := range args {
		if mapping, ok := arg.(Mapping); ok {
			consoleArgs[i] = mapping.unquoted()
		}
	}
	return Advice{i18n.Textf(commandLine, args...), i18n.Textf(console, consoleArgs...)}
}

// String returns the wording for the command line, which Go programs and logs get too.
func (a Advice) String() string { return a.commandLine.String() }

// Chinese is like String, but in Chinese.
func (a Advice) Chinese() string { return a.commandLine.Chinese() }

func remediesIn(args []any) (remedies []Wordings) {
	for _, arg := range args {
		if a, isRemedy := arg.(Advice); isRemedy {
			remedies = append(remedies, Wordings{a.String(), a.Chinese(), a.console.String(), a.console.Chinese()})
		}
	}
	return remedies
}

// ForConsole takes the English or Chinese text of err, and words its remedies for the console.
func ForConsole(text string, err error) string {
	for _, remedy := range PartsOf(err).Remedies {
		text = strings.ReplaceAll(text, remedy.CommandLine, remedy.Console)
		text = strings.ReplaceAll(text, remedy.CommandLineChinese, remedy.ConsoleChinese)
	}
	return text
}

// ChineseAlone is like [Chinese], but replaces the English text instead of following it. Untranslated
// parts stay in English, such as the name of a file that a wrapping error has put first.
func ChineseAlone(err error) string {
	if translated, hasChinese := err.(i18n.Translated); hasChinese && translated.Chinese() != "" {
		return translated.Chinese()
	}
	text := err.Error()
	for _, cause := range causesOf(err) {
		if !strings.Contains(text, cause.Error()) && Chinese(cause) != "" { // err has reworded its cause
			return ChineseAlone(cause)
		}
		text = strings.Replace(text, cause.Error(), ChineseAlone(cause), 1)
	}
	return text
}
