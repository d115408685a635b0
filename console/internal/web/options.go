package web

import (
	"fmt"
	"slices"
	"strconv"

	"github.com/risknet/risknet/jobs/fields"
	"github.com/risknet/risknet/risk"
)

// optionGroup is a group of options in a drop-down list. English and Chinese hold the group's
// title, which is empty in short lists.
type optionGroup struct {
	Label   string
	Options []Option
}

// deceptiveRiskTypes are the risk types for merchants that deceive their customers.
var deceptiveRiskTypes = []string{"9", "12", "13", "15"}

// Groups returns a field's options in groups. Only the risk type field, with about seventy options,
// has more than one group.
func (f Field) Groups() (groups []optionGroup) {
	if f.Name != "code" {
		return []optionGroup{{Options: f.Options}}
	}
	allGroups := []optionGroup{{}, {Label: "{risk types}Customer deception or fraud collusion"},
		{Label: "{risk types}Other merchant risks"}, {Label: "{risk types}Individuals"}}
	for _, o := range f.Options {
		index := 2
		if o.Value == "" {
			index = 0
		} else if slices.Contains(deceptiveRiskTypes, o.Value) {
			index = 1
		} else if len(o.Value) > 3 { // only risk types for individuals have such long codes
			index = 3
		}
		allGroups[index].Options = append(allGroups[index].Options, o)
	}
	if f.IsAboutPerson {
		allGroups = []optionGroup{allGroups[0], allGroups[3], allGroups[1], allGroups[2]}
	}
	return slices.DeleteFunc(allGroups, func(g optionGroup) bool { return len(g.Options) == 0 })
}

func AdviceNames() (names []string) {
	for a := risk.Allow; a.Valid(); a++ {
		names = append(names, a.String())
	}
	return names
}

func (l Locale) KindOptions() []Option {
	options := []Option{{"", l.Translate("from a column in the file")}}
	for _, k := range risk.AllKinds() {
		options = append(options, Option{k.String(), l.SubjectLabel("", k.String())})
	}
	return options
}

func (l Locale) RiskTypeOptions() (options []Option) {
	for _, c := range append(risk.RiskTypes(), risk.PersonRiskTypes()...) {
		options = append(options, Option{
			strconv.Itoa(int(c.Code)),
			fmt.Sprintf("%02d %s", c.Code, l.Localize(c.English, c.Chinese)),
		})
	}
	return options
}

func (l Locale) HandlingOptions() []Option {
	options := []Option{{}}
	for _, c := range risk.HandlingResults() {
		options = append(options, Option{strconv.Itoa(int(c.Code)), l.Localize(c.English, c.Chinese)})
	}
	return options
}

// EnumOptions appends one option per enum value to options.
func (l Locale) EnumOptions(values fields.EnumValues, options ...Option) []Option {
	for _, v := range values {
		options = append(options, Option{v.Name, l.Localize(v.English, v.Chinese)})
	}
	return options
}

// LookupLabel returns the translated label for a protocol term. If the term is not in labels, for
// example because a newer release added it, LookupLabel falls back to TermLabel.
func (l Locale) LookupLabel(labels []Field, name string) string {
	index := slices.IndexFunc(labels, func(f Field) bool { return f.Name == name })
	if index < 0 {
		return l.TermLabel(name)
	}
	return l.Translate(labels[index].Label)
}
