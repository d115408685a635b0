package web

import (
	"errors"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/partner"
)

// Labels has the label of a field in errors, by page and field. An entry applies to its page and the
// pages below it. Labels are for fields that [Area.Forms] lacks, and for short forms of long labels.
type Labels map[string]map[string]string

// CommonLabels apply to all pages.
var CommonLabels = Labels{
	"": {
		"q":        "Find everything about",
		"by":       "Your name",
		"why":      "Comment for the next person",
		"value":    "Identifier",
		"partner":  "Partner",
		"words":    "Words for the partner",
		"note":     "{field}Note",
		"code":     "Risk type",
		"currency": "Currency",
		"columns":  "Columns",
		"sheet":    "Sheet of the workbook",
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
		return pc.Translate("Held until, if that is earlier than asked for")
	}
	return pc.Translate(pc.Session.labelOnPage(strings.TrimPrefix(pc.URL.Path, "/"), name))
}

// WithLabels replaces the names of fields by their labels. English below a Chinese hint stays as it
// is, for the user to quote.
func (pc *Page) WithLabels(view *ErrorView) *ErrorView {
	if view == nil {
		return nil
	}
	if pc.Chinese && view.Hint != "" {
		return &ErrorView{Text: view.Text, Hint: pc.labelErrors(view.Hint)}
	}
	return &ErrorView{Text: pc.labelErrors(view.Text), Hint: view.Hint}
}

// labelErrors labels each of the joined errors in text. English has one per line, and Chinese has
// semicolons between them.
func (pc *Page) labelErrors(text string) string {
	var labelled strings.Builder
	for line := range strings.Lines(text) {
		for message := range strings.SplitAfterSeq(line, "；") {
			labelled.WriteString(pc.labelError(message))
		}
	}
	return labelled.String()
}

// verbsAfterField make a sentence of a label and a message, as in “Amount” must be a number.
var verbsAfterField = []string{"is", "are", "must", "has", "have", "needs"}

func (pc *Page) labelError(message string) string {
	name := problem.FieldOf(errors.New(strings.Replace(message, "：", ": ", 1)))
	label := pc.fieldLabel(name)
	if label == "" {
		return message
	}
	rest, isEnglish := strings.CutPrefix(message, name+": ")
	if !isEnglish {
		return label + strings.TrimPrefix(message, name)
	}
	if pc.Chinese && ContainsChinese(rest) { // the console has put the field before a Chinese text
		return label + "：" + rest
	}
	if firstWord, _, _ := strings.Cut(rest, " "); slices.Contains(verbsAfterField, firstWord) {
		return "“" + label + "” " + rest
	}
	return "“" + label + "”: " + rest
}
