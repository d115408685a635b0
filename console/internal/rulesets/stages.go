package rulesets

import (
	"cmp"
	"fmt"
	"math"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/signing"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/risk"
)

// minProtocolForStages is the first protocol that can run a rule set in shadow.
const minProtocolForStages = 8

// chosenStage offers the next stage if the user has chosen none. A form without a stage activates at once.
func chosenStage(pc *web.Page, values url.Values, version uint32, sets *apiv1.RuleSetsResponse) string {
	switch {
	case values.Has("stage"):
		return values.Get("stage")
	case pc.Method == http.MethodPost:
		return risk.RulesEverywhere.String()
	case sets.Staged.GetVersion() != version:
		return risk.RulesInShadow.String()
	case sets.Staged.Stage == risk.RulesInShadow.String():
		return risk.RulesAtSomeInstitutions.String()
	}
	return risk.RulesEverywhere.String()
}

// prepareStage turns the activation in cmd into the chosen stage of a rollout.
func (h *Handlers) prepareStage(pc *web.Page, cmd *signing.Command, values url.Values, version uint32, sets *apiv1.RuleSetsResponse) error {
	stage := chosenStage(pc, values, version, sets)
	cmd.HiddenFields = append(cmd.HiddenFields, web.Field{Name: "stage", Value: stage})
	for _, step := range []web.Option{
		{Value: risk.RulesInShadow.String(), Text: pc.Translate("1. In shadow, without effect")},
		{Value: risk.RulesAtSomeInstitutions.String(), Text: pc.Translate("2. At some institutions")},
		{Value: risk.RulesEverywhere.String(), Text: pc.Translate("3. Everywhere")},
	} {
		link := fmt.Sprintf("rules/change?do=activate&version=%d&stage=%s", version, step.Value)
		cmd.Steps = append(cmd.Steps, web.ViewLink{Title: step.Text, URL: link, IsSelected: step.Value == stage})
	}
	if other := sets.Staged.GetVersion(); other != 0 && other != version {
		cmd.ExtraWarnings = append(cmd.ExtraWarnings, strings.TrimSpace(pc.Translate(" This ends the rollout of rule set %d.", other)))
	}
	params := &risk.SetRulesStage{Version: version}
	switch stage {
	case risk.RulesNotStaged.String():
		params.Stage = risk.RulesNotStaged
		cmd.Params, cmd.NeedsQuorum, cmd.Steps = params, false, nil
	case risk.RulesInShadow.String():
		params.Stage = risk.RulesInShadow
		cmd.Params, cmd.NeedsQuorum = params, false
	case risk.RulesAtSomeInstitutions.String():
		params.Stage = risk.RulesAtSomeInstitutions
		cmd.Params = params
		addStopLimit(cmd, values, params, sets.Staged)
		return h.addInstitutions(pc, cmd, values, params)
	case risk.RulesEverywhere.String():
		params.Stage = risk.RulesEverywhere
		if values.Has("stage") || pc.Method == http.MethodGet {
			cmd.Params = params
			addStopLimit(cmd, values, params, sets.Staged)
		}
	default:
		return web.ErrPageNotFound
	}
	return nil
}

const millionthsPerPercent = 10_000

// addStopLimit suggests the limit of the stage before.
func addStopLimit(cmd *signing.Command, values url.Values, params *risk.SetRulesStage, staged *apiv1.StagedRules) {
	suggested := uint32(risk.DefaultStopLimit)
	if staged.GetVersion() == params.Version {
		suggested = cmp.Or(staged.MayStop, suggested)
	}
	field := web.Field{Name: "may_stop", Label: "Further payments that it may stop, in percent"}
	field.Value = cmp.Or(values.Get(field.Name), strconv.FormatFloat(float64(suggested)/millionthsPerPercent, 'f', -1, 64))
	cmd.EditableFields = append(cmd.EditableFields, field)
	cmd.HiddenFields = append(cmd.HiddenFields, field)
	limit, err := parseStopLimit(field.Value)
	if err != nil {
		cmd.Params, cmd.Err = nil, err
		return
	}
	params.StopLimitPPM = limit
	cmd.NeedsQuorum = cmd.NeedsQuorum || params.StopLimitPPM > risk.DefaultStopLimit
}

// parseStopLimit converts a percentage to millionths.
func parseStopLimit(text string) (uint32, error) {
	percent, _ := strconv.ParseFloat(strings.Trim(text, " %"), 64)
	if isValid := percent*millionthsPerPercent >= 1 && percent <= 100; !isValid {
		return 0, web.Errorf("may_stop: must be a number above 0 and up to 100, such as 1.5")
	}
	return uint32(math.Round(percent * millionthsPerPercent)), nil
}

func (h *Handlers) addInstitutions(pc *web.Page, cmd *signing.Command, values url.Values, params *risk.SetRulesStage) error {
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
		if slices.Contains(values[box.Name], name) {
			box.Example = "checked"
			params.Institutions = append(params.Institutions, name)
			cmd.HiddenFields = append(cmd.HiddenFields, box)
		}
		cmd.EditableFields = append(cmd.EditableFields, box)
	}
	if len(params.Institutions) == 0 {
		cmd.Params, cmd.Hint = nil, pc.Translate("Tick the institutions at which the set comes into force first.")
	}
	return nil
}
