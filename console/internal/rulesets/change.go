package rulesets

import (
	"fmt"
	"net/http"
	"net/url"
	"slices"
	"strconv"

	"github.com/risknet/risknet/console/internal/signing"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/usecase"
)

// buildRuleCommand builds a change to the active rules from form values, for the user to confirm
// and sign. It fails if the rules have changed since the user opened the page.
func (h *Handlers) buildRuleCommand(pc *web.Page, values url.Values) (*signing.Command, error) {
	state, err := usecase.ReadRulesState(pc.Context(), h.Node)
	if err != nil {
		return nil, err
	}
	if err := state.VerifySeen(values.Get("active")); err != nil {
		return nil, err
	}
	action := values.Get("do")
	cmd := &signing.Command{Title: "Change the rules in force", FormURL: "rules/change", ResultURL: "rules"}
	cmd.HiddenFields = []web.Field{{Name: "do", Value: action}, {Name: "active", Value: state.Fingerprint()}}
	var plan *usecase.RulesPlan
	switch action {
	case "activate", "restore":
		plan, err = h.planActivation(pc, cmd, values, state)
	case "off", "on":
		plan, err = h.planRuleSwitch(pc, cmd, values)
	default:
		err = web.ErrPageNotFound
	}
	if err != nil {
		return nil, err
	}
	if plan.NoEffect != nil {
		return nil, plan.NoEffect
	}
	if cmd.Err == nil && cmd.Hint == "" { // the form is complete
		cmd.Params, cmd.Apply = plan.Params, plan.Apply
	}
	// signCommand sets "quorate" after the network has refused a command with only one signature.
	cmd.NeedsQuorum = plan.NeedsQuorum || values.Get("quorate") != ""
	cmd.Trial = h.signing.LastTrial(plan.Source)
	warnings := slices.Concat(plan.Warnings, usecase.RulesTrialWarnings(cmd.Trial, plan.StopLimitPPM, state.Active))
	cmd.ExtraWarnings = append(pc.FormatAll(plan.SideEffects()), pc.WarningLines(warnings)...)
	return cmd, nil
}

// planActivation offers stages for a set that was never in force. A form without a stage activates at once.
func (h *Handlers) planActivation(
	pc *web.Page, cmd *signing.Command, values url.Values, state *usecase.RulesState,
) (*usecase.RulesPlan, error) {
	version, err := parseVersion(pc, "version", values.Get("version"), state.RuleSetsResponse)
	if err != nil {
		return nil, err
	}
	cmd.HiddenFields = append(cmd.HiddenFields, web.Field{Name: "version", Value: fmt.Sprint(version)})
	source, err := h.Node.RuleSource(pc.Context(), version)
	if err != nil {
		return nil, err
	}
	isNew := !explain.WasInForce(state.RuleSetsResponse, source)
	switch {
	case values.Has("stage"), isNew && state.CanStage() && pc.Method == http.MethodGet:
		return h.planStage(pc, cmd, values, version, state.Staged)
	case values.Get("do") == "restore" && !isNew && state.CanRestore():
		return usecase.RollBackRules{From: &state.Active, To: version}.Plan(pc.Context(), h.Node)
	}
	return usecase.ActivateRules{Version: version}.Plan(pc.Context(), h.Node)
}

func (h *Handlers) planRuleSwitch(pc *web.Page, cmd *signing.Command, values url.Values) (*usecase.RulesPlan, error) {
	request := usecase.SwitchRule{Rule: values.Get("rule"), IsOff: values.Get("do") == "off", Hours: usecase.MaxRuleOffHours}
	cmd.HiddenFields = append(cmd.HiddenFields, web.Field{Name: "rule", Value: request.Rule})
	cmd.ResultURL = "rules#rule-" + url.PathEscape(request.Rule) // scrolls to the rule's row
	if text := values.Get("hours"); text != "" {
		request.Hours, _ = strconv.Atoi(text) // the plan refuses zero
	}
	if request.IsOff {
		addEditable(cmd, web.Field{Name: "hours", Label: "Hours", Type: "number", Value: strconv.Itoa(request.Hours)})
	}
	return request.Plan(pc.Context(), h.Node)
}

func addEditable(cmd *signing.Command, field web.Field) {
	cmd.EditableFields = append(cmd.EditableFields, field)
	cmd.HiddenFields = append(cmd.HiddenFields, field)
}
