package listfile

import (
	"slices"
	"strings"

	"github.com/risknet/risknet/risk"
)

// An institution names its own facts, so their fields are known only from the file and the mappings.

// factField returns the field of a title such as facts.kyc, or "" for any other title.
func (o *RowOptions) factField(title string) string {
	field := strings.ToLower(strings.TrimSpace(title))
	if o.HasFacts && strings.HasPrefix(field, risk.FactPrefix) {
		return field
	}
	return ""
}

// addFactFields adds the facts among the titles to o.Fields.
func (o *RowOptions) addFactFields(titles ...string) error {
	for _, title := range titles {
		field := o.factField(title)
		if field == "" || o.isLeftOut(title) || slices.Contains(o.Fields, field) {
			continue
		}
		if !risk.IsFactName(strings.TrimPrefix(field, risk.FactPrefix)) {
			return risk.ErrFactName
		}
		o.Fields = append(slices.Clip(o.Fields), field)
	}
	return nil
}

// flattenFacts turns {"facts": {"kyc": …}}, as a check sends it, into {"facts.kyc": …}.
func flattenFacts(object map[string]any) {
	facts, isObject := object["facts"].(map[string]any)
	if !isObject {
		return
	}
	delete(object, "facts")
	for name, value := range facts {
		object[risk.FactPrefix+name] = value
	}
}
