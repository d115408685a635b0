package i18n

import (
	"go/ast"
	"go/types"
	"slices"
	"strings"
	"testing"
)

// textFields has the fields for the English and the Chinese text of the types that carry both.
var textFields = map[string]struct{ english, chinese string }{
	"risk.Error":            {"Text", "InChinese"},
	"risk.Reason":           {"Text", "TextZH"},
	"check.Note":            {"Text", "TextZH"},
	"apiv1.Reason":          {"Text", "TextZh"},
	"apiv1.Missing":         {"Why", "WhyZh"},
	"store.ReplayError":     {"Reason", "ReasonInChinese"},
	"audit.Alarm":           {"Text", "chinese"},
	"audit.Finding":         {"Text", "chinese"},
	"audit.BadLeaf":         {"Reason", "chinese"},
	"audit.BadTile":         {"Reason", "chinese"},
	"audit.BadRecord":       {"Reason", "chinese"},
	"audit.SavedStateError": {"Reason", "chinese"},
}

// lacksChinese reports whether a literal of such a type sets the English text alone.
func lacksChinese(folder string, literal *ast.CompositeLit) bool {
	if literal.Type == nil {
		return false
	}
	name := types.ExprString(literal.Type)
	if !strings.Contains(name, ".") {
		name = folder + "." + name
	}
	fields, hasText := textFields[name]
	sets := func(field string) bool {
		return slices.ContainsFunc(literal.Elts, func(element ast.Expr) bool {
			pair, isKeyed := element.(*ast.KeyValueExpr)
			return isKeyed && types.ExprString(pair.Key) == field
		})
	}
	return hasText && sets(fields.english) && !sets(fields.chinese)
}

// The catalogue test sees only texts that are passed to a translating function. This one finds those that bypass them.
func TestRefusalsReasonsAndFindingsHaveChinese(t *testing.T) {
	for _, place := range readSource(t).inEnglish {
		if !strings.HasPrefix(place, "node/serving/redis") { // an error of Redis is one line of English
			t.Errorf("%s: the text has no Chinese", place)
		}
	}
}

func TestLabelsNeedOnlyTheirOwnFile(t *testing.T) {
	for _, use := range readSource(t).uses {
		if use.isLabel && labels()[use.Key] == "" {
			t.Errorf("%s: %q is not in %s", use.place, use.English, labelsFile)
		}
	}
}

func TestConstantTextsNeedNoAllocation(t *testing.T) {
	var english, chinese string
	allocations := testing.AllocsPerRun(10, func() { english, chinese = Both("{roles}members") })
	if english != "members" || chinese != "成员机构" || allocations != 0 {
		t.Errorf("got %q and %q with %v allocations", english, chinese, allocations)
	}
}
