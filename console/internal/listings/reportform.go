package listings

import (
	"errors"
	"fmt"
	"io"
	"net/url"
	"slices"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// defaultListingPeriod is how long a listing lasts unless the user picks an end date.
const defaultListingPeriod = 30 * 24 * time.Hour

// reportForm returns the fields of the report form. They correspond to the options of `risknet list
// import`. Most reports need only mainFields.
func reportForm(l web.Locale, now time.Time) (mainFields, otherFields []web.Field) {
	mainFields = []web.Field{
		{Name: "kind", Label: "Kind", Options: l.KindOptions()},
		{Name: "code", Label: "Risk type", Options: l.RiskTypeOptions(), Value: "99"},
		{
			Name:  "level",
			Label: "Risk level",
			Value: "2",
			Options: []web.Option{
				{Value: "1", Text: l.Translate("1 (most severe)")},
				{Value: "2", Text: "2"},
				{Value: "3", Text: "3"},
			},
		},
		{Name: "list", Label: "List", Value: "black", Options: listOptions(l)},
		{
			Name:  "tier",
			Label: "Strength of evidence",
			Value: "2",
			Options: []web.Option{
				{Value: "0", Text: l.Translate("suspected")},
				{Value: "1", Text: l.Translate("probable")},
				{Value: "2", Text: l.Translate("established by an investigation")},
				{Value: "3", Text: l.Translate("established by a court ruling or confession")},
			},
		},
		{
			Name:  "expires",
			Label: "Last day of the listing",
			Type:  "date",
			Value: now.Add(defaultListingPeriod).Format(time.DateOnly),
		},
		{Name: "note", Label: "Note (personal numbers are masked)"},
		{Name: "reference", Label: "Case number"},
	}
	otherFields = []web.Field{
		{
			Name:  "format",
			Label: "File format",
			Options: []web.Option{
				{Value: "", Text: l.Translate("detect automatically")},
				{Value: "ipsum", Text: "IPsum"},
				{Value: "un-xml", Text: l.Translate("UN Security Council, XML")},
				{Value: "ofac-sdn", Text: l.Translate("US Treasury, sdn.csv")},
			},
		},
		web.ColumnsField,
		web.SheetField,
		{
			Name:  "code_table",
			Label: "Risk type codes in the file",
			Options: []web.Option{
				{Value: "", Text: l.Translate("ask me when the file lists individuals")},
				{Value: risk.MerchantTable.String(), Text: l.Translate("merchant codes")},
				{Value: risk.PersonTable.String(), Text: l.Translate("codes for individuals")},
			},
		},
		{
			Name:  "origin",
			Label: "Information source",
			Options: []web.Option{
				{Value: "", Text: l.Translate("our own case, unless the file repeats another list")},
				{Value: "own", Text: l.Translate("our own case")},
				{Value: "authority", Text: l.Translate("an authority")},
				{Value: "copy", Text: l.Translate("a copy of another list")},
			},
		},
		{Name: "source", Label: "Name of the authority or list"},
		{Name: "advice", Label: "Advice to all institutions", Terms: web.AdviceNames()},
		{Name: "here", Label: "Stricter advice at your nodes (the report is still shared)", Terms: web.AdviceNames()[1:]},
		{Name: "role", Label: "Role in the case", Value: "suspect", Terms: []string{"suspect", "victim", "linked"}},
		{Name: "category", Label: "Category"},
		{Name: "channel", Label: "Source channel", Options: channelOptions(l)},
		{Name: "handling", Label: "Action your institution took", Options: l.HandlingOptions()},
		{Name: "legal_basis", Label: "Legal basis"},
		{Name: "occurred_from", Label: "Incident start date", Type: "date"},
		{Name: "occurred_to", Label: "Incident end date", Type: "date"},
		{Name: "found", Label: "Discovery date", Type: "date"},
		{Name: "effective", Label: "In force from", Type: "date"},
		{Name: "review", Label: "Review date", Type: "date"},
		{Name: "exit_how", Label: "How to appeal"},
		{Name: "exit_papers", Label: "Documents for an appeal"},
		{Name: "exit_whom", Label: "Appeal contact"},
		{Name: "exit_days", Label: "Days to respond to an appeal", Example: "7"},
		{
			Name:  "exact",
			Label: "Long numbers that end in zeros",
			Options: []web.Option{
				{Value: "", Text: l.Translate("were rounded by a spreadsheet: reject them")},
				{Value: "yes", Text: l.Translate("are genuine")},
			},
		},
	}
	return mainFields, otherFields
}

func listOptions(l web.Locale) []web.Option {
	return []web.Option{
		{Value: "black", Text: l.Translate("blacklist")},
		{Value: "hint", Text: l.Translate("hint list: verify the person again")},
		{Value: "watch", Text: l.Translate("watch list: observe")},
	}
}

// personKinds are the identifier kinds that usually belong to individuals.
var personKinds = []string{risk.KindPhone.String(), risk.KindCard.String(), risk.KindPerson.String()}

// withoutPersonalRiskTypes returns the form without the risk types for individuals.
func withoutPersonalRiskTypes(l web.Locale, form []web.Field) []web.Field {
	for i := range form {
		if form[i].Name == "code" {
			form[i].Options = form[i].Options[:len(risk.RiskTypes())]
		}
	}
	return form
}

func channelOptions(l web.Locale) []web.Option {
	options := []web.Option{{}}
	for _, c := range risk.SourceChannels() {
		options = append(options, web.Option{Value: c.Code, Text: c.Code + " " + l.Localize(c.English, c.Chinese)})
	}
	return options
}

// submittedReport is a submitted report form.
type submittedReport struct {
	values url.Values
	file   *upload // nil if a single identifier was typed
}

// request reads the form, which was shown with the default expiry of triedAt.
func (r *submittedReport) request(triedAt, now time.Time) (request usecase.Import, err error) {
	if request.Template, request.Input.Options, err = r.recordDefaults(now); err != nil {
		return request, err
	}
	request.Input.Value = r.values.Get("value")
	if r.file != nil {
		request.Input.Name = r.file.Name
		request.Input.ModTime = triedAt // so a second upload on the same day can extend a listing again
		request.Input.Open = func() (io.Reader, error) { return r.file.open(), nil }
	}
	request.HasChosenExpiry = r.values.Get("expires") != triedAt.Add(defaultListingPeriod).Format(time.DateOnly)
	request.HasChosenOrigin = r.values.Get("origin") != "" || r.values.Get("source") != ""
	request.Sync = request.Input.Options.Format.Source() != "" // each edition of a sanctions list is complete
	request.Exact = r.values.Get("exact") != ""
	// A task cannot ask, so it fails, and the user chooses the table in the form.
	request.AskCodeTable = func(ambiguous *client.AmbiguousTypeError) (risk.CodeTable, error) { return 0, ambiguous }
	if name := r.values.Get("here"); name != "" {
		advice, err := risk.ParseAdvice(name)
		if err != nil {
			return request, fmt.Errorf("here: %w", err)
		}
		request.Here = &advice
	}
	return request, nil
}

// recordDefaults converts the form into default values for all records. Columns in the file
// override them.
func (r *submittedReport) recordDefaults(now time.Time) (client.Report, client.RowOptions, error) {
	options := client.RowOptions{Format: client.FormatValues, Guess: r.file != nil && r.values.Get("format") == ""}
	var kind risk.Kind
	var err error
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
	mainFields, otherFields := reportForm(web.Locale{}, now)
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
			options.Sheet = value
			if r.file == nil {
				options.Sheet = ""
			}
			continue
		case "columns":
			options.Columns, err = web.ParseColumns(value)
			errs = append(errs, err)
			continue
		case "origin":
			value, err = formatOrigin(value, r.values.Get("source"), options.Format)
			errs = append(errs, err)
		case "note":
			if web.ContainsChinese(value) {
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

func formatOrigin(kind, source string, format client.Format) (string, error) {
	switch {
	case kind == "" && source == "":
		return client.OriginOf(format), nil
	case kind == "":
		return "own:" + source, nil
	case kind == "own" && source == "":
		return kind, nil
	case source == "":
		return "", web.Errorf("source: required; enter the name of the authority or list that supplied the information")
	}
	return kind + ":" + source, nil
}
