package rulesets

import (
	"bytes"
	"cmp"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// ownView is the institution's own rule set.
type ownView struct {
	ruleList
	editor
	Status    *apiv1.OwnRulesStatus
	After     string // the publication that the person has begun from
	MayStop   string // as it was typed
	IsEditing bool
	Braked    []string
	Error     *web.ErrorView
}

// ownRules returns the set with this name, or the one in force.
func (h *Handlers) ownRules(pc *web.Page, set string) (*apiv1.OwnRulesStatus, error) {
	node, ok := h.Node.(explain.OwnRulesReader)
	if !ok {
		return &apiv1.OwnRulesStatus{}, nil
	}
	return node.OwnRules(pc.Context(), set)
}

func (h *Handlers) ownRulesPage(pc *web.Page) error { return h.showOwnRules(pc, nil) }

func (h *Handlers) showOwnRules(pc *web.Page, formErr error) error {
	status, err := h.ownRules(pc, "")
	if err != nil {
		return err
	}
	page := &ownView{Status: status, After: status.InForce().Id, IsEditing: pc.PostForm.Has("source")}
	if pc.PostForm.Has("after") {
		page.After = pc.PostForm.Get("after")
	}
	page.MayStop = pc.PostForm.Get("may_stop")
	page.Source = cmp.Or(string(submittedSource(pc)), string(status.Source))
	page.Error = pc.ExplainError(page.addProblems(pc, formErr))
	if program, err := rules.CompileOwn(status.Source); err == nil {
		for _, r := range program.Rules() {
			page.Rules = append(page.Rules, ruleRow{Rule: r, IsShadow: r.Mode == rules.Shadow})
		}
		if err := h.addOwnHits(pc, &page.ruleList, status.InForce().Id, true, web.BriefWait); err != nil {
			page.HitNotes = []string{pc.ExplainError(err).Text}
		}
		page.IsCounting = page.IsCounting && !page.IsEditing // a reload would lose the text
	}
	page.filter(pc)
	for _, rule := range status.Brake.GetRules() {
		if rule.BrakedAtMs != 0 {
			page.Braked = append(page.Braked, rule.Rule)
		}
	}
	return pc.Render(web.StatusOf(formErr), "own.html", "Our own rules", "", page)
}

func submittedOwnChange(pc *web.Page) (call *apiv1.OwnRulesCall, err error) {
	call = &apiv1.OwnRulesCall{After: pc.PostForm.Get("after")}
	switch set, brake := pc.PostForm.Get("set"), pc.PostForm.Get("brake"); {
	case set != "":
		call.Change = &apiv1.OwnRulesCall_RollBackTo{RollBackTo: set}
	case brake == "on" || brake == "off":
		call.Change = &apiv1.OwnRulesCall_BrakeOff{BrakeOff: brake == "off"}
	default:
		call.Change = &apiv1.OwnRulesCall_Source{Source: submittedSource(pc)}
		if limit := strings.TrimSpace(pc.PostForm.Get("may_stop")); limit != "" {
			call.MayStop, err = parseStopLimit(limit)
		}
	}
	return call, err
}

func (h *Handlers) planOwnRules(pc *web.Page) (*web.Plan, error) {
	call, err := submittedOwnChange(pc)
	if err != nil {
		return nil, err
	}
	status, err := h.ownRules(pc, "")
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
		earlier, err := h.ownRules(pc, change.RollBackTo)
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
	if call.MayStop != 0 {
		plan.Add(pc.Translate("Further payments that it may stop, in percent"), explain.FormatMillionths(call.MayStop))
	}
	isNewLimit := call.MayStop != 0 && call.MayStop != cmp.Or(status.InForce().MayStop, risk.DefaultStopLimit)
	if bytes.Equal(source, status.Source) && !isNewLimit {
		return nil, web.Errorf("rules: this set is in force already; change it first")
	}
	plan.Lines = append(pc.FormatAll(explain.OwnSetChanges(status.Source, source)), plan.Lines...)
	plan.Lines = append(plan.Lines, describeOwnModes(pc, source)...)
	plan.Source = string(source)
	return plan, nil
}

func describeOwnModes(pc *web.Page, source []byte) []string {
	program, err := rules.CompileOwn(source)
	if err != nil { // no set
		return nil
	}
	var inShadow []string
	for _, r := range program.Rules() {
		if r.Mode == rules.Shadow {
			inShadow = append(inShadow, r.ID)
		}
	}
	lines := []string{pc.Translate("Own rules that will act on payments: %d.", len(program.Rules())-len(inShadow))}
	if len(inShadow) > 0 {
		lines = append(lines, pc.Translate("in shadow mode, without effect")+pc.Translate(": ")+pc.JoinWords(inShadow...))
	}
	return lines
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

// previewOwnRules shows the editor, a trial of the rules, or their changes.
func (h *Handlers) previewOwnRules(pc *web.Page) error {
	source := submittedSource(pc)
	switch pc.PostForm.Get("do") {
	case "check":
		_, err := rules.CompileOwn(source)
		return h.showOwnRules(pc, err)
	case "try":
		if _, err := rules.CompileOwn(source); err != nil {
			return err
		}
		return h.startTrial(pc, &trialInput{
			Source: string(source), IsOwn: true, After: pc.PostForm.Get("after"), MayStop: pc.PostForm.Get("may_stop"),
		})
	}
	if err := h.switchOwnRule(pc, source); err != nil {
		return err
	}
	plan, err := h.planOwnRules(pc)
	if err != nil {
		return err
	}
	return pc.ShowPlan(web.Confirmation{
		Plan: plan, Title: "Change our own rules", BackURL: "own-rules",
		ButtonText: pc.Translate("Make this change at all our nodes"),
	})
}

// switchOwnRule turns a form that names a rule in the field "on" or "shadow" into the text with that mode.
func (h *Handlers) switchOwnRule(pc *web.Page, source []byte) error {
	id, mode := pc.PostForm.Get("on"), rules.On
	if id == "" {
		id, mode = pc.PostForm.Get("shadow"), rules.Shadow
	}
	if id == "" {
		return nil
	}
	if len(source) == 0 {
		status, err := h.ownRules(pc, "")
		if err != nil {
			return err
		}
		source = status.Source
	}
	changed, err := rules.SetOwnRuleMode(source, id, mode)
	pc.PostForm.Set("source", string(changed))
	return err
}

func (h *Handlers) changeOwnRules(pc *web.Page) error {
	node, err := h.Client()
	if err != nil {
		return err
	}
	call, err := submittedOwnChange(pc)
	if err != nil {
		return err
	}
	if _, err := node.ChangeOwnRules(pc.Context(), call); err != nil {
		return err
	}
	return pc.Redirect("own-rules")
}
