package rulesets

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/signing"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/rules"
)

// compareView is the page that shows the differences between two rule sets.
type compareView struct {
	From, To web.Field
	*signing.DiffView
}

// parseVersion parses a rule set version and verifies that it was published. FieldName identifies
// the form field in the error message.
func parseVersion(pc *web.Page, fieldName, text string, sets *apiv1.RuleSetsResponse) (uint32, error) {
	number, err := strconv.ParseUint(text, 10, 32)
	if err != nil ||
		!slices.ContainsFunc(sets.RuleSets, func(set *apiv1.RuleSet) bool { return set.Version == uint32(number) }) {
		return 0, web.Errorf("%s: rule set %q not found; select one from the history", fieldName, text)
	}
	return uint32(number), nil
}

// readComparison compares the two rule sets given in the query. By default it compares the active
// set with its predecessor.
func (h *Handlers) readComparison(pc *web.Page) (*compareView, error) {
	sets, err := h.Node.RuleSets(pc.Context())
	if err != nil {
		return nil, err
	}
	if len(sets.RuleSets) == 0 {
		return nil, web.Errorf("version: no rule set has been published yet")
	}
	view := &compareView{
		From: web.Field{Name: "from", Label: "From rule set"},
		To:   web.Field{Name: "to", Label: "To rule set"},
	}
	query := pc.URL.Query()
	defaultVersion := sets.Active
	for _, set := range sets.RuleSets {
		view.From.Terms = append(view.From.Terms, fmt.Sprint(set.Version))
		if defaultVersion == 0 {
			defaultVersion = set.Version
		}
	}
	view.To.Terms = view.From.Terms
	view.From.Value = query.Get("from")
	view.To.Value = query.Get("to")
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
	for i, f := range []web.Field{view.From, view.To} {
		version, err := parseVersion(pc, f.Name, f.Value, sets)
		if err != nil {
			return nil, err
		}
		if _, parsedSets[i], err = h.signing.ReadRuleSet(pc, version); err != nil {
			return nil, err
		}
	}
	view.DiffView = signing.DiffRuleSets(pc.Locale, parsedSets[0], parsedSets[1])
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

func (h *Handlers) comparePage(pc *web.Page) error {
	view, err := h.readComparison(pc)
	if err != nil {
		return err
	}
	return pc.Render(http.StatusOK, "compare.html", "Compare rule sets", web.URL("rules/compare", pc.URL.Query()), view)
}

func (h *Handlers) compareCSV(pc *web.Page) error {
	view, err := h.readComparison(pc)
	if err != nil {
		return err
	}
	table := web.NewTable(pc, "rules/compare", view.Changes)
	table.AddColumn("Rule", func(row signing.ChangeRow) string { return row.Rule })
	table.AddColumn("What changes", func(row signing.ChangeRow) string { return row.Change })
	table.AddColumn("Before", func(row signing.ChangeRow) string { return row.Before })
	table.AddColumn("After", func(row signing.ChangeRow) string { return row.After })
	return table.SendCSV("rules-" + view.From.Value + "-" + view.To.Value)
}
