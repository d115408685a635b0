package console

import (
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/risk"
)

// minProtocolForApproval is the protocol version that introduced two-person approval of rule sets. It
// also lets one person roll back a rule set or turn off a single rule.
const minProtocolForApproval = 5

// maxHoursDisabled limits how long a rule can be turned off.
const maxHoursDisabled = int(risk.MaxRuleOffMillis / int64(time.Hour/time.Millisecond))

func (c *Console) changeRulesPage(pc *pageContext) error {
	cmd, err := c.buildRuleCommand(pc, pc.URL.Query())
	if err != nil {
		return err
	}
	return pc.showHubCommand(cmd)
}

func (c *Console) changeRules(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	cmd, err := c.buildRuleCommand(pc, pc.PostForm)
	if err != nil {
		return err
	}
	return c.signHubCommand(pc, cmd)
}

// buildRuleCommand builds a change to the active rules from form values, for the user to confirm
// and sign. It fails if the active rule set has changed since the user opened the page.
func (c *Console) buildRuleCommand(pc *pageContext, values url.Values) (*hubCommand, error) {
	network, err := c.node.Network(pc.Context())
	if err != nil {
		return nil, err
	}
	sets, err := c.node.RuleSets(pc.Context())
	if err != nil {
		return nil, err
	}
	active := strconv.FormatUint(uint64(sets.Active), 10)
	if shownVersion := values.Get("active"); shownVersion != "" && shownVersion != active {
		return nil, newPageError("rules: rule set %s has come into force since you opened the page, so nothing was done; open Rules and look again", active)
	}
	// The form field "quorate" means that a second signature is required. signHubCommand sets it
	// after the network refuses a command with only one signature.
	cmd := &hubCommand{Title: "Change the rules in force", formURL: "rules/change", resultURL: "rules", needsQuorum: values.Get("quorate") != ""}
	action := values.Get("do")
	cmd.hiddenFields = []field{{Name: "do", Value: action}, {Name: "active", Value: active}}
	switch action {
	case "activate", "restore":
		return cmd, c.prepareActivation(pc, cmd, values, network, sets)
	case "off", "on":
		if network.Protocol < minProtocolForApproval {
			return nil, newPageError("protocol: turning off a single rule needs protocol %d; publish a rule set without the rule", minProtocolForApproval)
		}
		return cmd, c.prepareRuleSwitch(pc, cmd, values, sets)
	}
	return nil, errPageNotFound
}

// prepareActivation fills in the command that activates a rule set. From minProtocolForApproval on, a
// new set needs two signatures. A previously active set always needs only one.
func (c *Console) prepareActivation(pc *pageContext, cmd *hubCommand, values url.Values, network *apiv1.NetworkResponse, sets *apiv1.RuleSetsResponse) error {
	version, err := pc.parseVersion("version", values.Get("version"), sets)
	if err != nil {
		return err
	}
	if version == sets.Active {
		return newPageError("version: rule set %d is in force already", version)
	}
	cmd.hiddenFields = append(cmd.hiddenFields, field{Name: "version", Value: fmt.Sprint(version)})
	source, err := c.node.RuleSource(pc.Context(), version)
	if err != nil {
		return err
	}
	if isOldProtocol := network.Protocol < minProtocolForApproval; isOldProtocol || explain.WasInForce(sets, source) {
		cmd.params = &risk.ActivateRules{Version: version}
		if !isOldProtocol && sets.Active != 0 && values.Get("do") == "restore" {
			cmd.params = &risk.RestoreRules{From: sets.Active, To: version}
		}
		return nil
	}
	// Show the second signer the result of the latest trial, which replayed past payments against
	// this rule set.
	cmd.params, cmd.needsQuorum, cmd.trial = &risk.ActivateRules{Version: version}, true, c.lastTrial(source)
	return nil
}

// prepareRuleSwitch fills in the command that turns one rule off for some hours, or back on.
func (c *Console) prepareRuleSwitch(pc *pageContext, cmd *hubCommand, values url.Values, sets *apiv1.RuleSetsResponse) error {
	rule := values.Get("rule")
	if _, err := explain.RuleInForce(pc.Context(), c.node, sets.Active, rule); err != nil && values.Get("do") == "off" {
		return err
	}
	cmd.hiddenFields = append(cmd.hiddenFields, field{Name: "rule", Value: rule})
	cmd.resultURL = "rules#rule-" + url.PathEscape(rule) // scrolls to the rule's row
	if values.Get("do") == "on" {
		if !slices.ContainsFunc(sets.Off, func(off *apiv1.RuleOff) bool { return off.Rule == rule }) {
			return newPageError("rule: %s is not off", rule)
		}
		cmd.params = &risk.SwitchRule{Version: sets.Active, Rule: rule}
		return nil
	}
	hours := maxHoursDisabled
	if text := values.Get("hours"); text != "" {
		var err error
		if hours, err = strconv.Atoi(text); err != nil || hours < 1 || hours > maxHoursDisabled {
			return newPageError("hours: must be 1 to %d; to turn a rule off for longer, publish a rule set without it", maxHoursDisabled)
		}
	}
	cmd.editableFields = []field{{Name: "hours", Label: "Hours", Type: "number", Value: strconv.Itoa(hours)}}
	cmd.hiddenFields = append(cmd.hiddenFields, field{Name: "hours", Value: strconv.Itoa(hours)})
	cmd.params = &risk.SwitchRule{Version: sets.Active, Rule: rule, Millis: (time.Duration(hours) * time.Hour).Milliseconds()}
	return nil
}
