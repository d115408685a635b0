package signing

import (
	"crypto/sha256"
	"fmt"
	"slices"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// DiffView describes how two rule sets differ, as a summary and a list of changes.
type DiffView struct {
	IsIdentical bool
	Summary     []string
	Changes     []ChangeRow
}

type ChangeRow struct{ Rule, Change, Before, After string }

// ruleChanges compares the active rules with the rule set that a command activates. It returns nil
// for other commands. If either set is unreadable, it returns nil rather than an error, so that a
// rollback remains possible.
func (h *Handlers) ruleChanges(pc *web.Page, params risk.Params) *DiffView {
	var from, to uint32
	switch p := params.(type) {
	case *risk.RestoreRules:
		from, to = p.From, p.To
	case *risk.SetRulesStage:
		if p.Stage != risk.RulesNotStaged {
			return h.ruleChanges(pc, &risk.ActivateRules{Version: p.Version})
		}
	case *risk.ActivateRules:
		sets, err := h.Node.RuleSets(pc.Context())
		if err != nil {
			return nil
		}
		from, to = sets.Active, p.Version
	}
	if from == 0 || to == 0 {
		return nil
	}
	_, before, err := h.ReadRuleSet(pc, from)
	if err != nil {
		return nil
	}
	_, after, err := h.ReadRuleSet(pc, to)
	if err != nil {
		return nil
	}
	return DiffRuleSets(pc.Locale, before, after)
}

// ReadRuleSet returns a published rule set, both as source and parsed.
func (h *Handlers) ReadRuleSet(pc *web.Page, version uint32) ([]byte, *rules.Set, error) {
	source, err := h.Node.RuleSource(pc.Context(), version)
	if err != nil {
		return nil, nil, err
	}
	set, err := rules.Parse(source)
	if err != nil {
		return nil, nil, web.Errorf("version: rule set %d requires a newer version of risknet; upgrade risknet", version)
	}
	return source, set, nil
}

func DiffRuleSets(l web.Locale, before, after *rules.Set) *DiffView {
	view := &DiffView{Summary: l.FormatAll(explain.Summary(before, after))}
	diff := explain.Compare(before, after)
	ruleText := func(set *rules.Set, id string) string {
		index := slices.IndexFunc(set.Rules, func(r *rules.Rule) bool { return r.ID == id })
		return l.TermLabel(set.Rules[index].Advice.String()) + ": " + set.Rules[index].When
	}
	for _, id := range diff.Removed { // the page says that such a rule "ends"
		view.Changes = append(view.Changes, ChangeRow{id, l.Translate("ends"), ruleText(before, id), ""})
	}
	for _, id := range diff.Added {
		view.Changes = append(view.Changes, ChangeRow{id, l.Translate("is new"), "", ruleText(after, id)})
	}
	for _, c := range diff.Changed {
		valueBefore, valueAfter := c.Before, c.After
		switch c.Field {
		case "advice":
			valueBefore = l.TermLabel(valueBefore)
			valueAfter = l.TermLabel(valueAfter)
		case "mode":
			valueBefore = modeName(l, valueBefore)
			valueAfter = modeName(l, valueAfter)
		case "phases":
			valueBefore = formatPhases(l, before, c.Rule)
			valueAfter = formatPhases(l, after, c.Rule)
		}
		view.Changes = append(view.Changes, ChangeRow{c.Rule, ruleFieldLabel(l, c.Field), valueBefore, valueAfter})
	}
	view.IsIdentical = len(view.Summary) == 0
	return view
}

// ruleFieldLabel returns the label for the field of an [explain.FieldChange].
func ruleFieldLabel(l web.Locale, name string) string {
	switch name {
	case "when":
		return l.Translate("Condition")
	case "advice":
		return l.Translate("Advice")
	case "mode":
		return l.Translate("Mode")
	case "phases":
		return l.Translate("Phase")
	case "code":
		return l.Translate("Risk type")
	case "reason":
		return l.Translate("Reason (English)")
	}
	return l.Translate("Reason (Chinese)")
}

// modeName translates the name of a rule's mode. "shadow" is a special case, because TermLabel
// would translate it as the admission stage of the same name.
func modeName(l web.Locale, name string) string {
	if name == "shadow" {
		return l.Translate("in shadow mode")
	}
	return l.TermLabel(name)
}

func formatPhases(l web.Locale, set *rules.Set, id string) (text string) {
	index := slices.IndexFunc(set.Rules, func(r *rules.Rule) bool { return r.ID == id })
	for i, name := range set.Rules[index].PhaseNames() {
		if i > 0 {
			text += " "
		}
		text += l.TermLabel(name)
	}
	return text
}

// RememberTrial saves a trial's summary, to be shown to whoever cosigns the rule set's activation.
func (h *Handlers) RememberTrial(source []byte, summary client.DraftTrial) {
	hash := sha256.Sum256(source)
	summary.Set = fmt.Sprintf("%x", hash)
	h.trialSummaries.Store(hash, &summary)
}

// LastTrial returns the summary of the last trial that this console ran for a rule set, or nil.
func (h *Handlers) LastTrial(source []byte) *client.DraftTrial {
	stored, _ := h.trialSummaries.Load(sha256.Sum256(source))
	summary, _ := stored.(*client.DraftTrial)
	return summary
}
