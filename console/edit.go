package console

import (
	"bytes"
	"context"
	"crypto/sha256"
	"errors"
	"fmt"
	"net/http"
	"strconv"
	"strings"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
	"github.com/risknet/risknet/textform"
)

// editView is the rule set editor, including any problems found in the text.
type editView struct {
	Source         string
	IsCompiled     bool     // compilation was attempted; see Problems for the result
	MergedRules    []string // ids of rules that were merged into the active set
	Problems       []ruleProblem
	Warnings       []ruleProblem
	Diff           *diffView // difference from the active set; nil if no set is active
	RuleCount      int
	CanChangeRules bool
	TrialDays      field // how many days of past payments a trial replays
	Error          *errorView
}

// ruleProblem is a problem in a rule set and its position.
type ruleProblem struct {
	Line, Column int // Column is 0 if unknown
	Rule, Text   string
	SourceLine   string
}

// trialDayOptions lists the periods that a trial can cover. A trial replays past payments against a
// rule set to see what it would have answered.
var trialDayOptions = []string{"1", "7", "30"}

func (c *Console) newEditView(source []byte) *editView {
	return &editView{Source: string(source), CanChangeRules: c.node.Profile().Role() == roleHub, TrialDays: field{Name: "days", Label: "Payments of the last days", Terms: trialDayOptions, Value: trialDayOptions[0]}}
}

func (c *Console) editPage(pc *pageContext) error {
	sets, err := c.node.RuleSets(pc.Context())
	if err != nil {
		return err
	}
	version := sets.Active
	if text := pc.URL.Query().Get("version"); text != "" {
		if version, err = pc.parseVersion("version", text, sets); err != nil {
			return err
		}
	}
	var source []byte
	if version != 0 {
		if source, err = c.node.RuleSource(pc.Context(), version); err != nil {
			return err
		}
	}
	return pc.render(http.StatusOK, "edit.html", "Edit rules", pageURL("rules/edit", pc.URL.Query()), c.newEditView(source))
}

// editRules compiles a rule set, then runs a trial or publishes it. If the text has errors, it
// shows the editor again.
func (c *Console) editRules(pc *pageContext) error {
	source, _, err := pc.readFormFile("file", risk.MaxRuleSetBytes)
	if err != nil {
		return err
	}
	if len(source) == 0 {
		source = []byte(pc.PostForm.Get("source"))
	}
	source = bytes.ReplaceAll(textform.AsUTF8(source), []byte("\r\n"), []byte("\n")) // browsers send CRLF
	page, program, err := c.compileSource(pc, source)
	if err != nil {
		return err
	}
	action := pc.PostForm.Get("do")
	if program == nil || action != "try" && action != "publish" {
		return c.redirectToEditResult(pc, page)
	}
	if action == "try" {
		return c.startTrial(pc, []byte(page.Source), "")
	}
	version, err := c.publishSource(pc, []byte(page.Source))
	if err != nil {
		page.Error = pc.explainError(err)
		return c.redirectToEditResult(pc, page)
	}
	return pc.redirect(fmt.Sprintf("rules/change?do=activate&version=%d", version))
}

// redirectToEditResult stores the editor's state and redirects to it, so that the page can be
// reloaded.
func (c *Console) redirectToEditResult(pc *pageContext, page *editView) error {
	number := c.tasks.start(func(context.Context, *task) (any, error) { return page, nil })
	return pc.redirect("rules/edit/" + strconv.Itoa(number))
}

func (c *Console) editResultPage(pc *pageContext) error {
	page, err := taskResult[*editView](pc, "number", "Edit rules")
	if page == nil || err != nil {
		return err
	}
	status := http.StatusOK
	if page.Error != nil {
		status = http.StatusBadRequest
	}
	return pc.render(status, "edit.html", "Edit rules", "", page)
}

// compileSource compiles a rule set and compares it with the active set. If source contains only
// individual rules, they are first merged into the active set. The returned program is nil if
// source has errors.
func (c *Console) compileSource(pc *pageContext, source []byte) (*editView, *rules.Program, error) {
	page := c.newEditView(source)
	page.IsCompiled = true
	sets, err := c.node.RuleSets(pc.Context())
	if err != nil {
		return nil, nil, err
	}
	var activeSource []byte
	var activeSet *rules.Set
	if sets.Active != 0 {
		if activeSource, activeSet, err = c.readRuleSet(pc, sets.Active); err != nil {
			return nil, nil, err
		}
	}
	if rules.IsRulesOnly(source) && activeSet != nil {
		merged, err := rules.Merge(activeSource, source)
		if err != nil {
			return page, nil, page.addProblems(pc, err)
		}
		page.MergedRules = append(merged.Added, merged.Replaced...)
		source, page.Source = merged.Source, string(merged.Source)
	}
	program, err := rules.CompileNew(source)
	if err != nil {
		return page, nil, page.addProblems(pc, err)
	}
	page.RuleCount = len(program.Rules())
	for _, w := range program.Warnings() {
		page.Warnings = append(page.Warnings, page.newProblem(w.Line, 0, w.Rule, w.Text))
	}
	editedSet, err := rules.Parse(source)
	if err == nil && activeSet != nil {
		page.Diff = pc.diffRuleSets(activeSet, editedSet)
	}
	return page, program, err
}

// addProblems adds the rule problems in err to the page. Any other kind of error is returned.
func (p *editView) addProblems(pc *pageContext, err error) error {
	problems, ok := errors.AsType[rules.Problems](err)
	if !ok {
		return err
	}
	for _, problem := range problems {
		p.Problems = append(p.Problems, p.newProblem(problem.Line, problem.Column, problem.Rule, problem.Text))
	}
	return nil
}

func (p *editView) newProblem(line, column int, rule, text string) ruleProblem {
	view := ruleProblem{Line: line, Column: column, Rule: rule, Text: text}
	if lines := strings.Split(p.Source, "\n"); line > 0 && line <= len(lines) {
		view.SourceLine = lines[line-1]
	}
	return view
}

// publishSource publishes a rule set without activating it.
func (c *Console) publishSource(pc *pageContext, source []byte) (uint32, error) {
	author, err := pc.author()
	if err != nil {
		return 0, err
	}
	version, err := c.node.PublishRules(pc.Context(), author, source)
	if err != nil {
		return 0, err
	}
	// Publishing masks personal numbers in comments, which changes the text's hash. Store the
	// trial's summary under the new hash too.
	if summary, ok := c.trialSummaries.Load(sha256.Sum256(source)); ok {
		published, err := c.node.RuleSource(pc.Context(), version)
		if err != nil {
			return version, err
		}
		c.rememberTrial(published, summary.(string))
	}
	return version, nil
}

// rememberTrial saves a trial's summary, to be shown to whoever cosigns the rule set's activation.
func (c *Console) rememberTrial(source []byte, text string) {
	c.trialSummaries.Store(sha256.Sum256(source), text)
}

// lastTrial returns the summary of the last trial that this console ran for a rule set, or nil.
func (c *Console) lastTrial(source []byte) *client.DraftTrial {
	text, ok := c.trialSummaries.Load(sha256.Sum256(source))
	if !ok {
		return nil
	}
	return &client.DraftTrial{Set: fmt.Sprintf("%x", sha256.Sum256(source)), Text: text.(string)}
}

// progressDelay is how long a page waits for a task before showing its progress instead.
const progressDelay = 400 * time.Millisecond

// taskResult returns the result of the task whose number is in the path variable pathVar. If the
// task is still running, it renders a progress page and returns the zero value and a nil error.
func taskResult[T any](pc *pageContext, pathVar, title string) (result T, err error) {
	number, err := strconv.Atoi(pc.PathValue(pathVar))
	if err != nil {
		return result, errPageNotFound
	}
	t := pc.console.tasks.get(number)
	if t == nil {
		return result, newPageError("path: this console no longer has this result; start again")
	}
	select {
	case <-t.done:
	case <-time.After(progressDelay):
		return result, pc.showProgress(title, t)
	}
	if t.err != nil {
		return result, t.err
	}
	result, isExpected := t.result.(T)
	if !isExpected {
		return result, errPageNotFound
	}
	return result, nil
}

// formatOneLine formats a text as a single line.
func (l locale) formatOneLine(t explain.Text) string {
	return strings.Join(strings.Fields(l.format(t)), " ")
}
