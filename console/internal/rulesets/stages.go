package rulesets

import (
	"cmp"
	"fmt"
	"net/url"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/signing"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// chosenStage offers the next stage if the user has chosen none.
func chosenStage(values url.Values, version uint32, staged *apiv1.StagedRules) (risk.RulesStage, error) {
	switch {
	case values.Has("stage"):
		for stage := range risk.RulesEverywhere + 1 {
			if strings.EqualFold(values.Get("stage"), stage.String()) {
				return stage, nil
			}
		}
		return 0, web.ErrPageNotFound
	case staged.GetVersion() != version:
		return risk.RulesInShadow, nil
	case staged.Stage == risk.RulesInShadow.String():
		return risk.RulesAtSomeInstitutions, nil
	}
	return risk.RulesEverywhere, nil
}

// planStage plans a stage of a rollout, and gives cmd the fields of that stage.
func (h *Handlers) planStage(
	pc *web.Page, cmd *signing.Command, values url.Values, version uint32, staged *apiv1.StagedRules,
) (*usecase.RulesPlan, error) {
	stage, err := chosenStage(values, version, staged)
	if err != nil {
		return nil, err
	}
	request := usecase.StageRules{Version: version, Stage: stage}
	cmd.HiddenFields = append(cmd.HiddenFields, web.Field{Name: "stage", Value: stage.String()})
	if stage != risk.RulesNotStaged {
		cmd.Steps = stageSteps(pc, version, stage)
	}
	if stage >= risk.RulesAtSomeInstitutions {
		field := stopLimitField(values, version, staged)
		addEditable(cmd, field)
		request.StopLimitPPM, cmd.Err = parseStopLimit(field.Value)
	}
	if stage == risk.RulesAtSomeInstitutions {
		request.Institutions = values["institution"]
		if err := h.addInstitutions(pc, cmd, request.Institutions); err != nil {
			return nil, err
		}
	}
	return request.Plan(pc.Context(), h.Node)
}

func stageSteps(pc *web.Page, version uint32, chosen risk.RulesStage) []web.ViewLink {
	step := func(stage risk.RulesStage, title string) web.ViewLink {
		link := fmt.Sprintf("rules/change?do=activate&version=%d&stage=%s", version, stage)
		return web.ViewLink{Title: title, URL: link, IsSelected: stage == chosen}
	}
	return []web.ViewLink{
		step(risk.RulesInShadow, pc.Translate("1. Shadow mode (no effect)")),
		step(risk.RulesAtSomeInstitutions, pc.Translate("2. Selected institutions")),
		step(risk.RulesEverywhere, pc.Translate("3. All institutions")),
	}
}

// stopLimitField suggests the limit of the stage before.
func stopLimitField(values url.Values, version uint32, staged *apiv1.StagedRules) web.Field {
	suggested := risk.DefaultStopLimit
	if staged.GetVersion() == version {
		suggested = cmp.Or(staged.MayStop, suggested)
	}
	field := web.Field{Name: "may_stop", Label: "Limit on additional stopped payments (percent of all payments)"}
	field.Value = cmp.Or(values.Get(field.Name), strings.TrimSuffix(explain.FormatMillionths(suggested), "%"))
	return field
}

func parseStopLimit(text string) (uint32, error) {
	millionths, isValid := usecase.ParsePercent(text)
	if !isValid {
		return 0, web.Errorf("may_stop: must be greater than 0 and at most 100, with up to 4 decimal places, such as 1.5")
	}
	return millionths, nil
}

// addInstitutions adds a box for each institution that has a node.
func (h *Handlers) addInstitutions(pc *web.Page, cmd *signing.Command, ticked []string) error {
	network, err := h.Node.Network(pc.Context())
	if err != nil {
		return err
	}
	var names []string
	for _, node := range network.Nodes {
		names = append(names, node.Institution)
	}
	slices.Sort(names)
	for _, name := range slices.Compact(names) {
		box := web.Field{Name: "institution", Type: "checkbox", Label: name, Value: name}
		if slices.Contains(ticked, name) {
			box.Example = "checked"
			cmd.HiddenFields = append(cmd.HiddenFields, box)
		}
		cmd.EditableFields = append(cmd.EditableFields, box)
	}
	if len(ticked) == 0 {
		cmd.Hint = pc.Translate("Select the institutions where the rule set comes into force first.")
	}
	return nil
}
