package rulesets

import (
	"bytes"
	"cmp"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/rules"
)

// ownView is the institution's own rule set at a desk.
type ownView struct {
	Status *apiv1.OwnRulesStatus
	Source string
	After  string // the publication that the person has begun from
	Braked []string
	Trial  []string
	Error  *web.ErrorView
}

func (h *Handlers) ownRulesPage(pc *web.Page) error { return h.showOwnRules(pc, nil) }

func (h *Handlers) showOwnRules(pc *web.Page, formErr error) error {
	return h.showOwnTrial(pc, nil, formErr)
}

func (h *Handlers) showOwnTrial(pc *web.Page, trial []string, formErr error) error {
	status, err := h.Desk.Client.OwnRules(pc.Context(), "")
	if err != nil {
		return err
	}
	page := &ownView{Status: status, After: status.InForce().Id, Trial: trial, Error: pc.ExplainError(formErr)}
	if pc.PostForm.Has("after") {
		page.After = pc.PostForm.Get("after")
	}
	page.Source = cmp.Or(string(submittedSource(pc)), string(status.Source))
	for _, rule := range status.Brake.GetRules() {
		if rule.BrakedAtMs != 0 {
			page.Braked = append(page.Braked, rule.Rule)
		}
	}
	return pc.Render(web.StatusOf(formErr), "own.html", "Our own rules", "", page)
}

func submittedOwnChange(pc *web.Page) *apiv1.OwnRulesCall {
	call := &apiv1.OwnRulesCall{After: pc.PostForm.Get("after")}
	switch set, brake := pc.PostForm.Get("set"), pc.PostForm.Get("brake"); {
	case set != "":
		call.Change = &apiv1.OwnRulesCall_RollBackTo{RollBackTo: set}
	case brake == "on" || brake == "off":
		call.Change = &apiv1.OwnRulesCall_BrakeOff{BrakeOff: brake == "off"}
	default:
		call.Change = &apiv1.OwnRulesCall_Source{Source: submittedSource(pc)}
	}
	return call
}

func (h *Handlers) planOwnRules(pc *web.Page) (*web.Plan, error) {
	call := submittedOwnChange(pc)
	status, err := h.Desk.Client.OwnRules(pc.Context(), "")
	if err != nil {
		return nil, err
	}
	if call.After != status.InForce().Id {
		return nil, web.Errorf("rules: another own rule set came into force meanwhile; open the page anew, and propose your change again")
	}
	plan, source := &web.Plan{}, call.GetSource()
	switch change := call.Change.(type) {
	case *apiv1.OwnRulesCall_BrakeOff:
		plan.Fields = []string{"after", "brake"}
		plan.Lines = []string{pc.Translate("The brake reverts own rules that stop too many payments.")}
		if change.BrakeOff {
			plan.Lines = []string{pc.Translate("All own rules apply, however many payments they stop.")}
		}
		return plan, nil
	case *apiv1.OwnRulesCall_RollBackTo:
		earlier, err := h.Desk.Client.OwnRules(pc.Context(), change.RollBackTo)
		if err != nil {
			return nil, err
		}
		plan.Fields, source = []string{"after", "set"}, earlier.Source
		plan.Add(pc.Translate("Rule set"), change.RollBackTo)
	default:
		if err := planNewOwnSet(pc, plan, source); err != nil {
			return nil, err
		}
	}
	if bytes.Equal(source, status.Source) {
		return nil, web.Errorf("rules: this set is in force already; change it first")
	}
	plan.Lines = append(pc.FormatAll(explain.OwnSetChanges(status.Source, source)), plan.Lines...)
	plan.Source = string(source)
	return plan, nil
}

func planNewOwnSet(pc *web.Page, plan *web.Plan, source []byte) error {
	program, err := rules.CompileOwn(source)
	if err != nil {
		return err
	}
	set := rules.OwnSetID(program.Hash())
	pc.PostForm.Set("new_set", set) // for the trail
	plan.Fields, plan.Upload = []string{"new_set"}, pc.WholeForm()
	plan.Add(pc.Translate("Rule set"), set)
	for _, warning := range program.Warnings() {
		plan.Lines = append(plan.Lines, pc.Translate("Warning about line %d: %s", warning.Line, warning))
	}
	return nil
}

// tryOwnRules runs the submitted set on the payments of the last day.
func (h *Handlers) tryOwnRules(pc *web.Page) error {
	source := submittedSource(pc)
	if _, err := rules.CompileOwn(source); err != nil {
		return err
	}
	request := &apiv1.TryRulesRequest{Source: source, Own: true, FromMs: pc.Now().AddDate(0, 0, -1).UnixMilli(), Seconds: ownTrialSeconds}
	result, err := h.Node.AskTrial(pc.Context(), request)
	if err != nil {
		return err
	}
	summary := []string{pc.Format(explain.Trial(result))}
	return h.showOwnTrial(pc, append(summary, describeGaps(pc.Locale, result.Reach)...), nil)
}

// ownTrialSeconds is short, because the page waits for the trial.
const ownTrialSeconds = 10

func (h *Handlers) changeOwnRules(pc *web.Page) error {
	if _, err := h.Desk.Client.ChangeOwnRules(pc.Context(), submittedOwnChange(pc)); err != nil {
		return err
	}
	return pc.Redirect("own-rules")
}
