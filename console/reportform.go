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

// defaultListingPeriod is the time for which a listing lasts, unless the person chooses another
// end.
const defaultListingPeriod = 30 * 24 * time.Hour

// In columnsField and sheetField, a person names the columns or the sheet of a table that the
// program does not recognise.
var (
	columnsField = field{Name: "columns", Label: "Columns", Example: "手机号=phone; why=note"}
	sheetField   = field{Name: "sheet", Label: "Sheet of the workbook"}
)

// reportForm returns the fields of a report, as `risknet list import` has them. Usual are the
// fields that most reports need.
func (l locale) reportForm(now time.Time) (usual, others []field) {
	usual = []field{
		{Name: "kind", Label: "Kind", Options: l.kinds(), Value: risk.KindPhone.String()},
		{Name: "code", Label: "Risk type", Options: l.riskTypes(), Value: "99"},
		{Name: "level", Label: "Risk level", Value: "2", Options: []option{{"1", l.translate("1, the most severe")}, {"2", "2"}, {"3", "3"}}},
		{Name: "list", Label: "List", Value: "black", Options: l.lists()},
		{Name: "tier", Label: "How well it is proven", Value: "2", Options: []option{{"0", l.translate("suspicion")}, {"1", l.translate("probable")}, {"2", l.translate("established by an inquiry")}, {"3", l.translate("judged or confessed")}}},
		{Name: "expires", Label: "Listed until the end of", Type: "date", Value: now.Add(defaultListingPeriod).Format(time.DateOnly)},
		{Name: "note", Label: "Note; numbers of persons are masked"},
		{Name: "reference", Label: "Number of the case"},
	}
	others = []field{
		{Name: "format", Label: "Layout of the file", Options: []option{{"", l.translate("detect it automatically")}, {"ipsum", "IPsum"}, {"un-xml", l.translate("UN Security Council, XML")}, {"ofac-sdn", l.translate("US Treasury, sdn.csv")}}},
		columnsField, sheetField,
		{Name: "code_table", Label: "Numbers of risk types in the file", Options: []option{{"", l.translate("ask me if the file lists persons")}, {risk.MerchantTable.String(), l.translate("are those of merchants")}, {risk.PersonTable.String(), l.translate("are those of persons")}}},
		{Name: "origin", Label: "Source of the information", Options: []option{{"", l.translate("an own case")}, {"authority", l.translate("an authority")}, {"copy", l.translate("a copy of another list")}}},
		{Name: "source", Label: "Name of that authority or list"},
		{Name: "advice", Label: "Advice to all institutions", Words: advices()},
		{Name: "here", Label: "Your own nodes answer meanwhile", Words: advices()[1:]},
		{Name: "role", Label: "Role in the case", Value: "suspect", Words: []string{"suspect", "victim", "linked"}},
		{Name: "category", Label: "Category"},
		{Name: "channel", Label: "Source channel", Options: l.channels()},
		{Name: "handling", Label: "What your institution did", Options: l.handlingResults()},
		{Name: "legal_basis", Label: "Legal basis"},
		{Name: "occurred_from", Label: "It began on", Type: "date"}, {Name: "occurred_to", Label: "It ended on", Type: "date"},
		{Name: "found", Label: "It was found on", Type: "date"}, {Name: "effective", Label: "In force from", Type: "date"}, {Name: "review", Label: "To be reviewed on", Type: "date"},
		{Name: "exit_how", Label: "How to appeal"}, {Name: "exit_papers", Label: "Papers for an appeal"}, {Name: "exit_whom", Label: "Whom to ask"}, {Name: "exit_days", Label: "Days for an answer", Example: "7"},
		{Name: "exact", Label: "Long numbers that end in zeros", Options: []option{{"", l.translate("were rounded by a spreadsheet: refuse them")}, {"yes", l.translate("are real")}}},
	}
	return usual, others
}

func advices() (names []string) {
	for a := risk.Allow; a.Valid(); a++ {
		names = append(names, a.String())
	}
	return names
}

func (l locale) kinds() []option {
	list := []option{{"", l.translate("from a column of the file")}}
	for _, k := range risk.AllKinds() {
		list = append(list, option{k.String(), l.subject("", k.String())})
	}
	return list
}

func (l locale) lists() []option {
	return []option{{"black", l.translate("black list")}, {"hint", l.translate("hint: verify the person again")}, {"watch", l.translate("watch list: observe")}}
}

func (l locale) riskTypes() (list []option) {
	for _, c := range append(risk.RiskTypes(), risk.PersonRiskTypes()...) {
		list = append(list, option{strconv.Itoa(int(c.Code)), fmt.Sprintf("%02d %s", c.Code, l.either(c.English, c.Chinese))})
	}
	return list
}

// optionGroup is a part of a list of choices. It has a title only in long lists.
type optionGroup struct {
	English, Chinese string
	Options          []option
}

// deceivingTypes are the risk types for merchants that deceive their customers.
var deceivingTypes = []string{"9", "12", "13", "15"}

// personKinds are the kinds of identifiers that mostly belong to persons.
var personKinds = []string{risk.KindPhone.String(), risk.KindCard.String(), risk.KindPerson.String()}

// Groups returns the choices of a field in groups. Only the field for the risk type has several
// groups, because it has about seventy choices.
func (f field) Groups() (groups []optionGroup) {
	if f.Name != "code" {
		return []optionGroup{{Options: f.Options}}
	}
	all := []optionGroup{{}, {English: "Deceives customers, or takes part in fraud", Chinese: "欺骗消费者或参与欺诈"},
		{English: "Other risks of merchants", Chinese: "其他商户风险"}, {English: "Persons", Chinese: "个人风险"}}
	for _, o := range f.Options {
		index := 2
		if o.Value == "" {
			index = 0
		} else if slices.Contains(deceivingTypes, o.Value) {
			index = 1
		} else if len(o.Value) > 3 {
			index = 3
		}
		all[index].Options = append(all[index].Options, o)
	}
	if f.isAboutPerson {
		all = []optionGroup{all[0], all[3], all[1], all[2]}
	}
	return slices.DeleteFunc(all, func(g optionGroup) bool { return len(g.Options) == 0 })
}

// withoutPersonTypes leaves the risk types of persons out of a form.
func (l locale) withoutPersonTypes(form []field) []field {
	for i := range form {
		if form[i].Name == "code" {
			form[i].Options = form[i].Options[:len(risk.RiskTypes())]
		}
	}
	return form
}

// suspectRiskTypes returns the risk types that a person can choose as the reason for a hold request
// or a warning. It leaves out the types of victims, because both are about suspects.
func (l locale) suspectRiskTypes() []option {
	return slices.DeleteFunc(l.riskTypes(), func(o option) bool {
		code, err := strconv.ParseUint(o.Value, 10, 16)
		return err == nil && risk.IsVictimType(uint16(code))
	})
}

func (l locale) channels() []option {
	list := []option{{}}
	for _, c := range risk.SourceChannels() {
		list = append(list, option{c.Code, c.Code + " " + l.either(c.English, c.Chinese)})
	}
	return list
}

func (l locale) handlingResults() []option {
	list := []option{{}}
	for _, c := range risk.HandlingResults() {
		list = append(list, option{strconv.Itoa(int(c.Code)), l.either(c.English, c.Chinese)})
	}
	return list
}

// filledReport is the form for a report, as a person has filled it in.
type filledReport struct {
	values url.Values
	file   *upload // nil for one identifier
}

// template returns the report that the form describes. Its values apply to all records, except
// where a column of the file has another value.
func (o *filledReport) template(now time.Time) (client.Report, client.RowOptions, error) {
	options := client.RowOptions{Format: client.FormatValues, Guess: o.file != nil && o.values.Get("format") == ""}
	kind, err := risk.Kind(0), error(nil)
	if name := o.values.Get("kind"); name != "" {
		kind, err = risk.ParseKind(name)
	}
	if name := o.values.Get("format"); name != "" && o.file != nil {
		options.Format = client.Format(name)
		if options.Format.Source() != "" {
			kind = 0 // such a list has the kind of each record
		}
	}
	template := client.NewReport(kind, now)
	template.CodeTable = risk.MerchantTable // a person has chosen the type by its name
	errs := []error{err}
	usual, others := locale{}.reportForm(now)
	for _, f := range slices.Concat(usual, others) {
		value := o.values.Get(f.Name)
		switch f.Name {
		case "kind", "format", "source", "here", "exact", "code_table":
			continue
		case "role":
			if value == f.Value {
				continue // unset, so that a risk type of victims can decide it
			}
		case "sheet":
			if options.Sheet = value; o.file == nil {
				options.Sheet = ""
			}
			continue
		case "columns":
			options.Columns, err = columnsOf(value)
			errs = append(errs, err)
			continue
		case "origin":
			value, err = originOf(value, o.values.Get("source"), options.Format)
			errs = append(errs, err)
		case "note":
			if hasHan(value) {
				f.Name = "note_zh"
			}
		}
		errs = append(errs, template.Set(f.Name, value))
	}
	template.CodeTable = 0
	if name := o.values.Get("code_table"); name != "" {
		template.CodeTable, err = risk.ParseCodeTable(name)
		errs = append(errs, err)
	}
	return template, options, errors.Join(errs...)
}

func hasHan(text string) bool {
	return strings.ContainsFunc(text, func(r rune) bool { return unicode.Is(unicode.Han, r) })
}

func originOf(kind, source string, format client.Format) (string, error) {
	switch {
	case kind == "" && source == "":
		return client.OriginOf(format), nil
	case kind == "":
		return "own:" + source, nil
	case source == "":
		return "", newPageError("请填写该有权机构或名单的名称", "source: is missing; name the authority or the list from which the information comes")
	}
	return kind + ":" + source, nil
}

func columnsOf(text string) (columns []client.Column, err error) {
	for _, part := range strings.FieldsFunc(text, func(r rune) bool { return r == ';' || r == '；' || r == '\n' }) {
		column, err := client.ParseColumn(strings.TrimSpace(part))
		if err != nil {
			return nil, err
		}
		columns = append(columns, column)
	}
	return columns, nil
}
