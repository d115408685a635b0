package shared

import (
	"errors"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/settings"
	"github.com/risknet/risknet/rules"
	"github.com/risknet/risknet/rules/industry"
)

// StarterName is the file argument that selects the built-in rule set.
const StarterName = "starter"

// MaxSourceBytes limits how much of a rule or test file is read. It is far larger than any valid
// rule set. An oversized set is thus usually read in full, and the error can state its size.
const MaxSourceBytes = 16 << 20

// RuleSource returns the text of the rule set in a file, or the built-in set if path is
// StarterName.
func RuleSource(path string) ([]byte, error) {
	if path == StarterName {
		return industry.Complete, nil
	}
	source, err := settings.ReadFile(path, MaxSourceBytes)
	if err != nil {
		return nil, problem.Errorf("file: %w; specify a rule set file, or %q for the built-in set", err, StarterName)
	}
	return source, nil
}

// NoteRuleProblems prints each compile error in err on its own line, and returns a one-line summary as
// an error. If err is not a list of compile errors, NoteRuleProblems returns it unchanged.
func NoteRuleProblems(cmd *cobra.Command, err error, path string) error {
	problems, ok := errors.AsType[rules.Problems](rules.InFile(err, path))
	if !ok {
		return err
	}
	for _, p := range problems {
		cli.Note(cmd, "%v", p)
	}
	return problem.Errorf("rules: %s has %s; fix the errors above and try again", path, i18n.Count(len(problems), "problem"))
}
