package rulesets

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/signing"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/risk"
)

// minProtocolForApproval is the protocol version that introduced two-person approval of rule sets. It
// also lets one person roll back a rule set or turn off a single rule.
const minProtocolForApproval = 5

// maxHoursDisabled limits how long a rule can be turned off.
const maxHoursDisabled = int(risk.MaxRuleOffMillis / int64(time.Hour/time.Millisecond))

// buildRuleCommand builds a change to the active rules from form values, for the user to confirm
// and sign. It fails if the active rule set has changed since the user opened the page.
func (h *Handlers) buildRuleCommand(pc *web.Page, values url.Values) (*signing.Command, error) {
	network, err := h.Node.Network(pc.Context())
	if err != nil {
		return nil, err
	}
	sets, err := h.Node.RuleSets(pc.Context())
	if err != nil {
		return nil, err
	}
	active := strconv.FormatUint(uint64(sets.Active), 10)
	if shownVersion := values.Get("active"); shownVersion != "" && shownVersion != active {
		return nil, web.Errorf("rules: rule set %s has come into force since you opened the page, so nothing was done; open Rules and look again", active)
	}
	// The form field "quorate" means that a second signature is required. signCommand sets it
	// after the network refuses a command with only one signature.
	cmd := &signing.Command{
		Title:       "Change the rules in force",
		FormURL:     "rules/change",
		ResultURL:   "rules",
		NeedsQuorum: values.Get("quorate") != "",
	}
	action := values.Get("do")
	cmd.HiddenFields = []web.Field{{Name: "do", Value: action}, {Name: "active", Value: active}}
	switch action {
	case "activate", "restore":
		return cmd, h.prepareActivation(pc, cmd, values, network, sets)
	case "off", "on":
		if network.Protocol < minProtocolForApproval {
			return nil, web.Errorf("protocol: turning off a single rule needs protocol %d; publish a rule set without the rule", minProtocolForApproval)
		}
		return cmd, h.prepareRuleSwitch(pc, cmd, values, sets)
	}
	return nil, web.ErrPageNotFound
}

// prepareActivation fills in the command that activates a rule set. From minProtocolForApproval on, a
// new set needs two signatures. A previously active set always needs only one.
func (h *Handlers) prepareActivation(
	pc *web.Page,
	cmd *signing.Command,
	values url.Values,
	network *apiv1.NetworkResponse,
	sets *apiv1.RuleSetsResponse,
) error {
	version, err := parseVersion(pc, "version", values.Get("version"), sets)
	if err != nil {
		return err
	}
	if version == sets.Active {
		return web.Errorf("version: rule set %d is in force already", version)
	}
	cmd.HiddenFields = append(cmd.HiddenFields, web.Field{Name: "version", Value: fmt.Sprint(version)})
	source, err := h.Node.RuleSource(pc.Context(), version)
	if err != nil {
		return err
	}
	if isOldProtocol := network.Protocol < minProtocolForApproval; isOldProtocol || explain.WasInForce(sets, source) && !values.Has("stage") {
		cmd.Params = &risk.ActivateRules{Version: version}
		if !isOldProtocol && sets.Active != 0 && values.Get("do") == "restore" {
			cmd.Params = &risk.RestoreRules{From: sets.Active, To: version}
			for _, off := range sets.Off {
				cmd.ExtraWarnings = append(cmd.ExtraWarnings, pc.Translate("Rule %s was turned off for the set in force only. Turn it off again if the earlier set has it.", off.Rule))
			}
		}
		return nil
	}
	// Show the second signer the result of the latest trial, which replayed past payments against
	// this rule set.
	cmd.Params = &risk.ActivateRules{Version: version}
	cmd.NeedsQuorum = true
	cmd.Trial = h.signing.LastTrial(source)
	if network.Protocol < minProtocolForStages || sets.Active == 0 {
		return nil
	}
	return h.prepareStage(pc, cmd, values, version, sets)
}

// prepareRuleSwitch fills in the command that turns one rule off for some hours, or back on.
func (h *Handlers) prepareRuleSwitch(pc *web.Page, cmd *signing.Command, values url.Values, sets *apiv1.RuleSetsResponse) error {
	rule := values.Get("rule")
	if _, err := explain.RuleInForce(pc.Context(), h.Node, sets.Active, rule); err != nil && values.Get("do") == "off" {
		return err
	}
	cmd.HiddenFields = append(cmd.HiddenFields, web.Field{Name: "rule", Value: rule})
	cmd.ResultURL = "rules#rule-" + url.PathEscape(rule) // scrolls to the rule's row
	if values.Get("do") == "on" {
		if !slices.ContainsFunc(sets.Off, func(off *apiv1.RuleOff) bool { return off.Rule == rule }) {
			return web.Errorf("rule: %s is not off", rule)
		}
		cmd.Params = &risk.SwitchRule{Version: sets.Active, Rule: rule}
		return nil
	}
	hours := maxHoursDisabled
	if text := values.Get("hours"); text != "" {
		var err error
		if hours, err = strconv.Atoi(text); err != nil || hours < 1 || hours > maxHoursDisabled {
			return web.Errorf("hours: must be 1 to %d; to turn a rule off for longer, publish a rule set without it", maxHoursDisabled)
		}
	}
	cmd.EditableFields = []web.Field{{Name: "hours", Label: "Hours", Type: "number", Value: strconv.Itoa(hours)}}
	cmd.HiddenFields = append(cmd.HiddenFields, web.Field{Name: "hours", Value: strconv.Itoa(hours)})
	cmd.Params = &risk.SwitchRule{
		Version: sets.Active,
		Rule:    rule,
		Millis:  (time.Duration(hours) * time.Hour).Milliseconds(),
	}
	return nil
}
