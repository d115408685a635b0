package console

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/rules"
)

// compareView is the page that shows the differences between two rule sets.
type compareView struct {
	From, To field
	*diffView
}

// diffView describes how two rule sets differ, as a summary and a list of changes.
type diffView struct {
	IsIdentical bool
	Summary     []string
	Changes     []changeRow
}

type changeRow struct{ Rule, Change, Before, After string }

// ruleFieldLabel returns the label for the field of an [explain.FieldChange].
func (l locale) ruleFieldLabel(name string) string {
	switch name {
	case "when":
		return l.translate("Condition")
	case "advice":
		return l.translate("Advice")
	case "mode":
		return l.translate("Mode")
	case "phases":
		return l.translate("Phase")
	case "code":
		return l.translate("Risk type")
	case "reason":
		return l.translate("Reason, in English")
	}
	return l.translate("Reason, in Chinese")
}

func (l locale) diffRuleSets(before, after *rules.Set) *diffView {
	view := &diffView{Summary: l.formatAll(explain.Summary(before, after))}
	diff := explain.Compare(before, after)
	ruleText := func(set *rules.Set, id string) string {
		index := slices.IndexFunc(set.Rules, func(r *rules.Rule) bool { return r.ID == id })
		return l.termLabel(set.Rules[index].Advice.String()) + ": " + set.Rules[index].When
	}
	for _, id := range diff.Removed { // the page says that such a rule "ends"
		view.Changes = append(view.Changes, changeRow{id, l.translate("ends"), ruleText(before, id), ""})
	}
	for _, id := range diff.Added {
		view.Changes = append(view.Changes, changeRow{id, l.translate("is new"), "", ruleText(after, id)})
	}
	for _, c := range diff.Changed {
		valueBefore, valueAfter := c.Before, c.After
		switch c.Field {
		case "advice":
			valueBefore, valueAfter = l.termLabel(valueBefore), l.termLabel(valueAfter)
		case "mode":
			valueBefore, valueAfter = l.modeName(valueBefore), l.modeName(valueAfter)
		case "phases":
			valueBefore, valueAfter = l.formatPhases(before, c.Rule), l.formatPhases(after, c.Rule)
		}
		view.Changes = append(view.Changes, changeRow{c.Rule, l.ruleFieldLabel(c.Field), valueBefore, valueAfter})
	}
	view.IsIdentical = len(view.Summary) == 0
	return view
}

// modeName translates the name of a rule's mode. "shadow" is a special case, because termLabel
// would translate it as the admission stage of the same name.
func (l locale) modeName(name string) string {
	if name == "shadow" {
		return l.translate("in shadow mode")
	}
	return l.termLabel(name)
}

func (l locale) formatPhases(set *rules.Set, id string) (text string) {
	index := slices.IndexFunc(set.Rules, func(r *rules.Rule) bool { return r.ID == id })
	for i, name := range set.Rules[index].PhaseNames() {
		if i > 0 {
			text += " "
		}
		text += l.termLabel(name)
	}
	return text
}

// readRuleSet returns a published rule set, both as source and parsed.
func (c *Console) readRuleSet(pc *pageContext, version uint32) ([]byte, *rules.Set, error) {
	source, err := c.node.RuleSource(pc.Context(), version)
	if err != nil {
		return nil, nil, err
	}
	set, err := rules.Parse(source)
	if err != nil {
		return nil, nil, newPageError("version: rule set %d is written for a newer program; update risknet", version)
	}
	return source, set, nil
}

// parseVersion parses a rule set version and verifies that it was published. fieldName identifies
// the form field in the error message.
func (pc *pageContext) parseVersion(fieldName, text string, sets *apiv1.RuleSetsResponse) (uint32, error) {
	number, err := strconv.ParseUint(text, 10, 32)
	if err != nil || !slices.ContainsFunc(sets.RuleSets, func(set *apiv1.RuleSet) bool { return set.Version == uint32(number) }) {
		return 0, newPageError("%s: there is no rule set %q; choose one from the history", fieldName, text)
	}
	return uint32(number), nil
}

// readComparison compares the two rule sets given in the query. By default it compares the active
// set with its predecessor.
func (c *Console) readComparison(pc *pageContext) (*compareView, error) {
	sets, err := c.node.RuleSets(pc.Context())
	if err != nil {
		return nil, err
	}
	if len(sets.RuleSets) == 0 {
		return nil, newPageError("version: no rule set was published yet")
	}
	view := &compareView{From: field{Name: "from", Label: "From rule set"}, To: field{Name: "to", Label: "To rule set"}}
	query := pc.URL.Query()
	defaultVersion := sets.Active
	for _, set := range sets.RuleSets {
		view.From.Terms = append(view.From.Terms, fmt.Sprint(set.Version))
		if defaultVersion == 0 {
			defaultVersion = set.Version
		}
	}
	view.To.Terms = view.From.Terms
	view.From.Value, view.To.Value = query.Get("from"), query.Get("to")
	if view.To.Value == "" {
		view.To.Value = fmt.Sprint(defaultVersion)
	}
	if view.From.Value == "" {
		view.From.Value = fmt.Sprint(defaultVersion)
		if view.To.Value == view.From.Value {
			view.From.Value = fmt.Sprint(previousVersion(sets, defaultVersion))
		}
	}
	var parsedSets [2]*rules.Set
	for i, f := range []field{view.From, view.To} {
		version, err := pc.parseVersion(f.Name, f.Value, sets)
		if err != nil {
			return nil, err
		}
		if _, parsedSets[i], err = c.readRuleSet(pc, version); err != nil {
			return nil, err
		}
	}
	view.diffView = pc.diffRuleSets(parsedSets[0], parsedSets[1])
	return view, nil
}

// previousVersion returns the version that precedes the given one. The first version has no
// predecessor, so previousVersion returns the newest instead. The page then shows what a rollback
// to the first version would change.
func previousVersion(sets *apiv1.RuleSetsResponse, version uint32) (before uint32) {
	newest := version
	for _, set := range sets.RuleSets {
		newest = max(newest, set.Version)
		if set.Version < version {
			before = max(before, set.Version)
		}
	}
	return cmp.Or(before, newest)
}

func (c *Console) comparePage(pc *pageContext) error {
	view, err := c.readComparison(pc)
	if err != nil {
		return err
	}
	return pc.render(http.StatusOK, "compare.html", "Compare rule sets", pageURL("rules/compare", pc.URL.Query()), view)
}

func (c *Console) compareCSV(pc *pageContext) error {
	view, err := c.readComparison(pc)
	if err != nil {
		return err
	}
	table := [][]string{{pc.translate("Rule"), pc.translate("What changes"), pc.translate("Before"), pc.translate("After")}}
	for _, row := range view.Changes {
		table = append(table, []string{row.Rule, row.Change, row.Before, row.After})
	}
	return pc.sendCSV("rules-"+view.From.Value+"-"+view.To.Value, table)
}
