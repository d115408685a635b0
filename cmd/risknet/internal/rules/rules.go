// Package rules has the commands of "risknet rules" and "policy".
package rules

import (
	"context"
	"errors"
	"io"
	"os"
	"path/filepath"
	"strings"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/settings"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/rules"
	"github.com/risknet/risknet/rules/industry"
)

func NewRulesCommand() *cobra.Command {
	return cli.NewCommandGroup("rules", "Write, test, publish and activate the rules that nodes apply to payments",
		withHereFlag(newRulesLintCommand()),
		withHereFlag(newRulesTestCommand()),
		withOwnVariant(cli.WithDraftFlag(withLossFlag(newRulesPublishCommand())), (*ownCommand).publish),
		withOwnVariant(cli.WithDraftFlag(withLossFlag(newRulesAddCommand())), (*ownCommand).add),
		cli.WithDraftFlag(withLossFlag(newRulesActivateCommand())),
		cli.WithDraftFlag(withLossFlag(newRulesStageCommand())),
		withOwnVariant(withLossFlag(newRulesRollbackCommand()), (*ownCommand).rollBack),
		withOwnVariant(withLossFlag(newRulesOffCommand()), (*ownCommand).switchRule),
		withOwnVariant(newRulesBrakeCommand(), (*ownCommand).brake),
		withOwnVariant(newRulesHistoryCommand(), (*ownCommand).history),
		withOwnVariant(newRulesShowCommand(), (*ownCommand).show),
		withHereFlag(newRulesDiffCommand()),
		newRulesFactsCommand(),
		withHereFlag(newRulesTryCommand()),
		newRulesSuggestCommand(),
		withHereFlag(newRulesHitsCommand()),
		newRulesAskedCommand(),
	)
}

// compileFile reads and compiles a rule set for the network, and returns the program and its text. It
// prints compile errors with shared.NoteRuleProblems.
func compileFile(cmd *cobra.Command, path string) (*rules.Program, []byte, error) {
	source, err := shared.RuleSource(path)
	if err != nil {
		return nil, nil, err
	}
	program, err := compileBesideActive(cmd, source)
	return program, source, shared.NoteRuleProblems(cmd, err, path)
}

// compileBesideActive is [rules.CompileNew] with the active set, which it reads only if that may help.
func compileBesideActive(cmd *cobra.Command, source []byte) (*rules.Program, error) {
	var active []byte
	if len(rules.AlteredRules(source)) > 0 {
		active, _ = readRulesFromFileOrVersion(cmd, "") // without it, all rules count as new
	}
	return rules.CompileNew(source, active)
}

type problemJSON struct {
	Line   int    `json:"line"`
	Column int    `json:"column"`
	Rule   string `json:"rule,omitempty"`
	Text   string `json:"text"`

	problem *rules.Problem // for a person
}

type lintJSON struct {
	File     string        `json:"file"`
	OK       bool          `json:"ok"`
	Rules    int           `json:"rules"`
	Hash     string        `json:"hash,omitempty"`
	Problems []problemJSON `json:"problems"`
	Warnings []warningJSON `json:"warnings"`
}

func newRulesLintCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "lint FILE…",
		Short: "Check rule set files for errors and likely mistakes",
		Long: `Checks rule set files, and shows each error with its line and column. It also warns about a rule
that is valid but probably wrong, for example because the rule:

  - stops payments even if nobody in the payment is listed
  - can never match
  - is hidden by another rule
  - compares a field with a value that the field can never have

Warnings do not prevent nodes from running the rules. They make this command fail only with
--strict.`,
		Example: "  risknet rules lint rules.yaml\n  risknet rules lint --strict rules.yaml",
		Args:    cobra.MinimumNArgs(1),
	}
	strict := cmd.Flags().Bool("strict", false, "treat warnings as errors")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		var out []lintJSON
		failed, warnings := 0, 0
		for _, path := range args {
			result, err := lint(cmd, path)
			if err != nil {
				return err
			}
			if out = append(out, result); !result.OK {
				failed++
				hintIfPartialRuleSet(cmd, path)
			}
			warnings += len(result.Warnings)
			noteWarnings(cmd, path, result.Warnings)
		}
		if err := cli.Emit(cmd, out, func(w io.Writer) { printLint(w, out) }); err != nil {
			return err
		}
		if failed > 0 {
			return problem.Errorf("rules: problems in %d of %s; fix the errors above and try again",
				failed, i18n.Count(len(out), "file"))
		}
		if *strict && warnings > 0 {
			return problem.Errorf("rules: %s; correct the rules, or omit --strict", i18n.Count(warnings, "warning"))
		}
		return nil
	}
	return cmd
}

func lint(cmd *cobra.Command, path string) (lintJSON, error) {
	out := lintJSON{File: path, Problems: []problemJSON{}, Warnings: []warningJSON{}}
	source, err := shared.RuleSource(path)
	if err != nil {
		return out, err
	}
	program, err := compileLocally(cmd, source)
	if problems, ok := errors.AsType[rules.Problems](err); ok {
		for _, p := range problems {
			out.Problems = append(out.Problems, problemJSON{p.Line, p.Column, p.Rule, p.Text, p})
		}
		return out, nil
	}
	if err == nil {
		out.OK, out.Rules, out.Hash = true, len(program.Rules()), program.Hash().String()
		out.Warnings = warningsOf(program)
		noteMissingPublicReasons(cmd, path, program)
	}
	return out, err
}

// hintIfPartialRuleSet prints a hint if the file contains valid rules that could be added to another
// set. It is called for files that do not compile as a complete rule set.
func hintIfPartialRuleSet(cmd *cobra.Command, path string) {
	source, err := shared.RuleSource(path)
	if err != nil {
		return
	}
	if _, err := rules.Merge(industry.Complete, source); err == nil {
		cli.Note(cmd, "%s contains additional rules, not a complete rule set; to try them on past payments together with the active set, run: risknet rules try %s", path, path)
	}
}

func printLint(w io.Writer, out []lintJSON) {
	for _, file := range out {
		for _, p := range file.Problems {
			cli.Printf(w, "%s:%s\n", file.File, p.problem)
		}
		if file.OK {
			warningText := "" // goes last, because scripts match "no problem"
			if n := len(file.Warnings); n > 0 {
				warningText = cli.Tr("{lint}, but %s", i18n.Count(n, "warning"))
			}
			cli.Printf(w, "%s: %s, no problem%s\n", file.File, i18n.Count(file.Rules, "rule"), warningText)
		}
	}
}

type testJSON struct {
	Name   string `json:"name"`
	Line   int    `json:"line"`
	Passed bool   `json:"passed"`
	Diff   string `json:"diff,omitempty"`

	diffText i18n.Text
}

func newRulesTestCommand() *cobra.Command {
	return &cobra.Command{Use: "test FILE [TESTS…]", Short: "Run a rule set's tests",
		Long: `Runs the tests in the files TESTS against the rule set in FILE. Without TESTS, the
command looks in the directory of the rule set. For rules.yaml, it uses rules_test.yaml, or
tests.yaml if that file does not exist.

Pass "starter" as FILE to test the rule set that comes with risknet.`,
		Example: "  risknet rules test rules.yaml rules_test.yaml\n  risknet rules test starter", Args: cobra.MinimumNArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			source, err := shared.RuleSource(args[0])
			if err != nil {
				return err
			}
			program, err := compileLocally(cmd, source)
			if err != nil {
				return shared.NoteRuleProblems(cmd, err, args[0])
			}
			out, failed := []testJSON{}, 0
			paths, err := testFiles(args)
			if err != nil {
				return err
			}
			for _, path := range paths {
				results, err := runTestFile(cmd.Context(), program, path)
				if err != nil {
					return err
				}
				for _, r := range results {
					out = append(out, testJSON{
						Name:     r.Name,
						Line:     r.Line,
						Passed:   r.Diff == "",
						Diff:     r.Diff,
						diffText: r.DiffText(),
					})
					if r.Diff != "" {
						failed++
					}
				}
			}
			if err := cli.Emit(cmd, out, func(w io.Writer) { printTests(w, out) }); err != nil {
				return err
			}
			if failed > 0 {
				return problem.Errorf("rules: %d of %s failed; correct the rules or the tests",
					failed, i18n.Count(len(out), "test"))
			}
			return nil
		}}
}

// testFiles returns the test files for the arguments of "rules test". args[0] is the rule set. If
// no test file follows, testFiles looks for one in the directory of the rule set. For the built-in
// set it returns shared.StarterName, which selects the built-in tests.
func testFiles(args []string) ([]string, error) {
	if len(args) > 1 {
		return args[1:], nil
	}
	if args[0] == shared.StarterName {
		return args, nil
	}
	ext := filepath.Ext(args[0])
	ownTests := strings.TrimSuffix(args[0], ext) + "_test" + ext
	commonTests := filepath.Join(filepath.Dir(args[0]), "tests.yaml")
	for _, path := range []string{ownTests, commonTests} {
		if _, err := os.Stat(path); !errors.Is(err, os.ErrNotExist) {
			return []string{path}, nil
		}
	}
	return nil, problem.Errorf("tests: neither %s nor %s exists; create one of them, or specify a test file",
		ownTests, commonTests)
}

func runTestFile(ctx context.Context, program *rules.Program, path string) ([]rules.Result, error) {
	source := industry.Tests
	if path != shared.StarterName {
		var err error
		if source, err = settings.ReadFile(path, shared.MaxSourceBytes); err != nil {
			return nil, problem.Errorf("tests: %w; specify a readable test file", err)
		}
	}
	results, err := rules.RunTests(ctx, program, source, check.CountStory)
	return results, rules.InFile(err, path)
}

func printTests(w io.Writer, out []testJSON) {
	passed := 0
	for _, t := range out {
		if t.Passed {
			passed++
			continue
		}
		cli.Printf(w, "FAIL line %d: %s\n  %s\n", t.Line, t.Name, strings.ReplaceAll(cli.Tr("%s", t.diffText), "\n", "\n  "))
	}
	cli.Printf(w, "%d of %s passed\n", passed, i18n.Count(len(out), "test"))
}

type warningJSON struct {
	Rule string `json:"rule"`
	Line int    `json:"line"`
	Text string `json:"text"`

	warning rules.Warning // for a person
}

func newWarningJSON(w rules.Warning) warningJSON { return warningJSON{w.Rule, w.Line, w.Text, w} }

func warningsOf(program *rules.Program) []warningJSON {
	out := []warningJSON{}
	for _, w := range program.Warnings() {
		out = append(out, newWarningJSON(w))
	}
	return out
}

// noteMissingPublicReasons warns of rules without a public reason. These warnings are not counted, so that
// --strict passes in a network that is too old for public reasons.
func noteMissingPublicReasons(cmd *cobra.Command, file string, program *rules.Program) {
	var warnings []warningJSON
	for _, w := range program.NoticeWarnings() {
		warnings = append(warnings, newWarningJSON(w))
	}
	noteWarnings(cmd, file, warnings)
}

// noteWarnings prints warnings with their file positions.
func noteWarnings(cmd *cobra.Command, file string, warnings []warningJSON) {
	for _, w := range warnings {
		cli.Note(cmd, "%s:%d: warning: %s", file, w.Line, w.warning)
	}
}

// noteRuleChanges prints and returns the differences between a new rule set and the active set. The
// new set replaces the active set entirely, so any rule that it omits is reported as removed.
func noteRuleChanges(cmd *cobra.Command, c *client.Client, activeVersion uint32, source []byte) []string {
	if activeVersion == 0 {
		cli.Note(cmd, "no rule set is in force now")
		return []string{}
	}
	newSet, err := rules.Parse(source)
	if err != nil {
		return []string{}
	}
	activeSource, err := c.RuleSource(cmd.Context(), activeVersion)
	if err != nil {
		cli.Note(cmd, "cannot show which rules would be removed: failed to read the active rule set %d: %v", activeVersion, err)
		return []string{}
	}
	activeSet, err := rules.Parse(activeSource)
	if err != nil {
		cli.Note(cmd, "cannot show which rules would be removed: the active rule set %d requires a newer version of risknet", activeVersion)
		return []string{}
	}
	summary := explain.Summary(activeSet, newSet)
	changes := explain.Strings(summary)
	if len(changes) == 0 {
		cli.Note(cmd, "the rules are the same as in rule set %d, which is in force", activeVersion)
		return changes
	}
	cli.Note(cmd, "compared with rule set %d, which is in force:", activeVersion)
	for _, change := range summary {
		cli.Note(cmd, "  %s", change)
	}
	if diff := explain.Compare(activeSet, newSet); len(diff.Removed) > 0 && len(diff.Added) > 0 {
		cli.Note(cmd, "to add rules without removing the existing ones, use risknet rules add")
	}
	return changes
}
