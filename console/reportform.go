package console

import (
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"
	"unicode"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// defaultListingPeriod is how long a listing lasts unless the user picks an end date.
const defaultListingPeriod = 30 * 24 * time.Hour

// These fields let the user specify a table's columns or worksheet when they are not detected
// automatically.
var (
	columnsField = field{Name: "columns", Label: "Columns", Example: "手机号=phone; why=note"}
	sheetField   = field{Name: "sheet", Label: "Sheet of the workbook"}
)

// reportForm returns the fields of the report form. They correspond to the options of `risknet list
// import`. Most reports need only mainFields.
func (l locale) reportForm(now time.Time) (mainFields, otherFields []field) {
	mainFields = []field{
		{Name: "kind", Label: "Kind", Options: l.kindOptions(), Value: risk.KindPhone.String()},
		{Name: "code", Label: "Risk type", Options: l.riskTypeOptions(), Value: "99"},
		{Name: "level", Label: "Risk level", Value: "2", Options: []option{{"1", l.translate("1, the most severe")}, {"2", "2"}, {"3", "3"}}},
		{Name: "list", Label: "List", Value: "black", Options: l.listOptions()},
		{Name: "tier", Label: "How well it is proven", Value: "2", Options: []option{{"0", l.translate("suspicion")}, {"1", l.translate("probable")}, {"2", l.translate("established by an inquiry")}, {"3", l.translate("judged or confessed")}}},
		{Name: "expires", Label: "Listed until the end of", Type: "date", Value: now.Add(defaultListingPeriod).Format(time.DateOnly)},
		{Name: "note", Label: "Note; personal numbers are masked"},
		{Name: "reference", Label: "Number of the case"},
	}
	otherFields = []field{
		{Name: "format", Label: "Layout of the file", Options: []option{{"", l.translate("detect it automatically")}, {"ipsum", "IPsum"}, {"un-xml", l.translate("UN Security Council, XML")}, {"ofac-sdn", l.translate("US Treasury, sdn.csv")}}},
		columnsField, sheetField,
		{Name: "code_table", Label: "Numbers of risk types in the file", Options: []option{{"", l.translate("ask me if the file lists persons")}, {risk.MerchantTable.String(), l.translate("are those of merchants")}, {risk.PersonTable.String(), l.translate("are those of persons")}}},
		{Name: "origin", Label: "Source of the information", Options: []option{{"", l.translate("an own case")}, {"authority", l.translate("an authority")}, {"copy", l.translate("a copy of another list")}}},
		{Name: "source", Label: "Name of that authority or list"},
		{Name: "advice", Label: "Advice to all institutions", Terms: adviceNames()},
		{Name: "here", Label: "Advice at your own nodes only", Terms: adviceNames()[1:]},
		{Name: "role", Label: "Role in the case", Value: "suspect", Terms: []string{"suspect", "victim", "linked"}},
		{Name: "category", Label: "Category"},
		{Name: "channel", Label: "Source channel", Options: l.channelOptions()},
		{Name: "handling", Label: "What your institution did", Options: l.handlingOptions()},
		{Name: "legal_basis", Label: "Legal basis"},
		{Name: "occurred_from", Label: "It began on", Type: "date"}, {Name: "occurred_to", Label: "It ended on", Type: "date"},
		{Name: "found", Label: "It was found on", Type: "date"}, {Name: "effective", Label: "In force from", Type: "date"}, {Name: "review", Label: "To be reviewed on", Type: "date"},
		{Name: "exit_how", Label: "How to appeal"}, {Name: "exit_papers", Label: "Papers for an appeal"}, {Name: "exit_whom", Label: "Contact for an appeal"}, {Name: "exit_days", Label: "Days to answer an appeal", Example: "7"},
		{Name: "exact", Label: "Long numbers that end in zeros", Options: []option{{"", l.translate("were rounded by a spreadsheet: refuse them")}, {"yes", l.translate("are real")}}},
	}
	return mainFields, otherFields
}

func adviceNames() (names []string) {
	for a := risk.Allow; a.Valid(); a++ {
		names = append(names, a.String())
	}
	return names
}

func (l locale) kindOptions() []option {
	options := []option{{"", l.translate("from a column of the file")}}
	for _, k := range risk.AllKinds() {
		options = append(options, option{k.String(), l.subjectLabel("", k.String())})
	}
	return options
}

func (l locale) listOptions() []option {
	return []option{{"black", l.translate("black list")}, {"hint", l.translate("hint: verify the person again")}, {"watch", l.translate("watch list: observe")}}
}

func (l locale) riskTypeOptions() (options []option) {
	for _, c := range append(risk.RiskTypes(), risk.PersonRiskTypes()...) {
		options = append(options, option{strconv.Itoa(int(c.Code)), fmt.Sprintf("%02d %s", c.Code, l.localize(c.English, c.Chinese))})
	}
	return options
}

// optionGroup is a group of options in a drop-down list. English and Chinese hold the group's
// title, which is empty in short lists.
type optionGroup struct {
	Label   string
	Options []option
}

// deceptiveRiskTypes are the risk types for merchants that deceive their customers.
var deceptiveRiskTypes = []string{"9", "12", "13", "15"}

// personKinds are the identifier kinds that usually belong to individuals.
var personKinds = []string{risk.KindPhone.String(), risk.KindCard.String(), risk.KindPerson.String()}

// Groups returns a field's options in groups. Only the risk type field, with about seventy options,
// has more than one group.
func (f field) Groups() (groups []optionGroup) {
	if f.Name != "code" {
		return []optionGroup{{Options: f.Options}}
	}
	allGroups := []optionGroup{{}, {Label: "{risk types}Customer deception or involvement in fraud"},
		{Label: "{risk types}Other merchant risks"}, {Label: "{risk types}Persons"}}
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
	if f.isAboutPerson {
		allGroups = []optionGroup{allGroups[0], allGroups[3], allGroups[1], allGroups[2]}
	}
	return slices.DeleteFunc(allGroups, func(g optionGroup) bool { return len(g.Options) == 0 })
}

// withoutPersonalRiskTypes returns the form without the risk types for individuals.
func (l locale) withoutPersonalRiskTypes(form []field) []field {
	for i := range form {
		if form[i].Name == "code" {
			form[i].Options = form[i].Options[:len(risk.RiskTypes())]
		}
	}
	return form
}

// suspectRiskTypes returns the risk types that can justify a hold request or a warning. Holds and
// warnings concern suspects, so the types for victims are omitted.
func (l locale) suspectRiskTypes() []option {
	return slices.DeleteFunc(l.riskTypeOptions(), func(o option) bool {
		code, err := strconv.ParseUint(o.Value, 10, 16)
		return err == nil && risk.IsVictimType(uint16(code))
	})
}

func (l locale) channelOptions() []option {
	options := []option{{}}
	for _, c := range risk.SourceChannels() {
		options = append(options, option{c.Code, c.Code + " " + l.localize(c.English, c.Chinese)})
	}
	return options
}

func (l locale) handlingOptions() []option {
	options := []option{{}}
	for _, c := range risk.HandlingResults() {
		options = append(options, option{strconv.Itoa(int(c.Code)), l.localize(c.English, c.Chinese)})
	}
	return options
}

// submittedReport is a submitted report form.
type submittedReport struct {
	values url.Values
	file   *upload // nil if a single identifier was typed
}

// recordDefaults converts the form into default values for all records. Columns in the file
// override them.
func (r *submittedReport) recordDefaults(now time.Time) (client.Report, client.RowOptions, error) {
	options := client.RowOptions{Format: client.FormatValues, Guess: r.file != nil && r.values.Get("format") == ""}
	kind, err := risk.Kind(0), error(nil)
	if name := r.values.Get("kind"); name != "" {
		kind, err = risk.ParseKind(name)
	}
	if name := r.values.Get("format"); name != "" && r.file != nil {
		options.Format = client.Format(name)
		if options.Format.Source() != "" {
			kind = 0 // in a published list, each record has its own kind
		}
	}
	template := client.NewReport(kind, now)
	template.CodeTable = risk.MerchantTable // the form offers risk types by name, so the code is unambiguous
	errs := []error{err}
	mainFields, otherFields := locale{}.reportForm(now)
	for _, f := range slices.Concat(mainFields, otherFields) {
		value := r.values.Get(f.Name)
		switch f.Name {
		case "kind", "format", "source", "here", "exact", "code_table":
			continue
		case "role":
			if value == f.Value {
				continue // if unset, the role follows from the risk type
			}
		case "sheet":
			if options.Sheet = value; r.file == nil {
				options.Sheet = ""
			}
			continue
		case "columns":
			options.Columns, err = parseColumns(value)
			errs = append(errs, err)
			continue
		case "origin":
			value, err = formatOrigin(value, r.values.Get("source"), options.Format)
			errs = append(errs, err)
		case "note":
			if containsChinese(value) {
				f.Name = "note_zh"
			}
		}
		errs = append(errs, template.Set(f.Name, value))
	}
	template.CodeTable = 0
	if name := r.values.Get("code_table"); name != "" {
		template.CodeTable, err = risk.ParseCodeTable(name)
		errs = append(errs, err)
	}
	return template, options, errors.Join(errs...)
}

func containsChinese(text string) bool {
	return strings.ContainsFunc(text, func(r rune) bool { return unicode.Is(unicode.Han, r) })
}

func formatOrigin(kind, source string, format client.Format) (string, error) {
	switch {
	case kind == "" && source == "":
		return client.OriginOf(format), nil
	case kind == "":
		return "own:" + source, nil
	case source == "":
		return "", newPageError("source: no source was entered; enter the name of the authority or list that supplied the information")
	}
	return kind + ":" + source, nil
}

func parseColumns(text string) (columns []client.Column, err error) {
	for _, part := range strings.FieldsFunc(text, func(r rune) bool { return r == ';' || r == '；' || r == '\n' }) {
		column, err := client.ParseColumn(strings.TrimSpace(part))
		if err != nil {
			return nil, err
		}
		columns = append(columns, column)
	}
	return columns, nil
}
