package web

import (
	"errors"
	"slices"
	"strings"

	"github.com/risknet/risknet/api/partner"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Labels has the label of a field in errors, by page and field. An entry applies to its page and the
// pages below it. Labels are for fields that [Area.Forms] lacks, and for short forms of long labels.
type Labels map[string]map[string]string

// CommonLabels apply to all pages.
var CommonLabels = Labels{
	"": {
		"q":        "Search for",
		"by":       "Your name",
		"why":      "Comment for the next signer",
		"value":    "Identifier",
		"partner":  "Partner",
		"words":    "Message to the partner",
		"note":     "{field}Note",
		"code":     "Risk type",
		"currency": "Currency",
		"columns":  "Columns",
		"sheet":    "Worksheet",
	},
}

// labelOnPage returns the English label of a field, or "" if the page has no such field.
func (s *Session) labelOnPage(page, name string) string {
	for _, area := range s.areas {
		if label := area.Labels[page][name]; label != "" {
			return label
		}
		for _, f := range area.Forms[page] {
			if f.Name == name {
				return f.Label
			}
		}
	}
	if page == "" {
		return ""
	}
	parent := page[:max(0, strings.LastIndexByte(page, '/'))]
	return s.labelOnPage(parent, name)
}

// fieldLabel returns the label that the user sees for a field such as payment.currency, or "".
func (pc *Page) fieldLabel(name string) string {
	name = name[strings.LastIndexByte(name, '.')+1:]
	if name == "until" && pc.PostForm.Get("act") == partner.Held { // a hold's page has two such fields
		return pc.Translate("Held until (if earlier than requested)")
	}
	return pc.Translate(pc.Session.labelOnPage(strings.TrimPrefix(pc.URL.Path, "/"), name))
}

// WithLabels shows the fields of err by their labels in its view. English below a Chinese hint stays as
// it is, for the user to quote.
func (pc *Page) WithLabels(view *ErrorView, err error) *ErrorView {
	if view == nil {
		return nil
	}
	labels := pc.labelsOf(err)
	if pc.Chinese && view.Hint != "" {
		return &ErrorView{Text: view.Text, Hint: problem.WithLabels(view.Hint, labels, pc.Chinese)}
	}
	return &ErrorView{Text: problem.WithLabels(view.Text, labels, pc.Chinese), Hint: view.Hint}
}

// labelsOf returns the labels that this page has for the fields of an error.
func (pc *Page) labelsOf(err error) map[string]string {
	fields := slices.Concat(problem.FieldsOf(err), fieldsInText(err))
	if refusal, isRefusal := errors.AsType[*risk.Error](err); isRefusal {
		fields = append(fields, refusal.Field) // only its Chinese text begins with the field
	}
	labels := map[string]string{}
	for _, field := range fields {
		if label := pc.fieldLabel(field); label != "" {
			labels[field] = label
		}
	}
	return labels
}
