package web

import (
	"cmp"
	"regexp"
	"strings"

	"github.com/risknet/risknet/api/partner"
	"github.com/risknet/risknet/console/internal/markup"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Labels has the label of a field in errors, by page and field. An entry applies to its page and the
// pages below it. Without one, and without [Area.Forms], an error has the label from the form that the user had open.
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
		"subject":  "Identifier",
		"cosigner": "Who signs next?",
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

// fieldLabel returns the label that the user sees for a field, or "". A field may also be a kind of identifier.
func (pc *Page) fieldLabel(name string) string {
	if name == "until" && pc.PostForm.Get("act") == partner.Held { // a hold's page has two such fields
		return pc.Translate("Held until (if earlier than requested)")
	}
	if label := pc.Session.labelOnPage(strings.TrimPrefix(pc.URL.Path, "/"), name); label != "" {
		return pc.Translate(label)
	}
	if _, err := risk.ParseKind(name); err == nil {
		return pc.KindTitle(name)
	}
	form := pc.submission()
	if pages := pc.Session.openPages.withForm(form.Path); len(pages) > 0 && len(form.Values) > 0 {
		return form.Label(pages[0], name)
	}
	return ""
}

var (
	leadingName  = regexp.MustCompile(`^([^\s:：]*)(?:: |：)`)
	fieldPath    = regexp.MustCompile(`\b[a-z_]+\[\d+\][\w.\[\]]*(?:: |：)`)
	needsSubject = regexp.MustCompile(`^(?:must|is|are|has|have|needs|required|cannot|already|not|exceeds)\b`)
	flagClause   = regexp.MustCompile(`(?:; |, or |；|，或)(?:[^;；\n]*[^\w;；\n-])?--[a-z][^;；\n]*`)
)

// cutNames removes the fields and refusal codes with which a message begins, as in "bad_field: merchant: …". It
// returns the last part of each field, such as currency for payment.currency.
func cutNames(message string) (names []string, rest string) {
	for {
		match := leadingName.FindStringSubmatch(message)
		if match == nil || match[1] != "" && !problem.IsFieldName(match[1]) {
			return names, message
		}
		name, _, _ := strings.Cut(match[1][strings.LastIndexByte(match[1], '.')+1:], "[")
		if _, err := risk.ParseRefusal(name); err != nil && name != "" {
			names = append(names, name)
		}
		message = message[len(match[0]):]
	}
}

// inFormWords words the text of an error for this page. A field without a label is left out, unless the sentence
// needs it. Refusal codes and remedies that need a flag are left out too.
func (pc *Page) inFormWords(text string) string {
	var worded strings.Builder
	text = flagClause.ReplaceAllString(text, "")
	for line := range strings.Lines(text) { // joined errors have a line each in English, and semicolons in Chinese
		for message := range strings.SplitAfterSeq(line, "；") {
			names, rest := cutNames(message)
			rest = fieldPath.ReplaceAllString(rest, "")
			label := pc.firstLabel(names)
			if label == "" && len(names) > 0 && needsSubject.MatchString(rest) {
				label = strings.ToUpper(names[0][:1]) + strings.ReplaceAll(names[0][1:], "_", " ")
			}
			if label != "" {
				rest = problem.WithLabels("field: "+rest, map[string]string{"field": label}, pc.Chinese)
			}
			worded.WriteString(rest)
		}
	}
	return worded.String()
}

func (pc *Page) firstLabel(names []string) string {
	for _, name := range names {
		if label := pc.fieldLabel(name); label != "" {
			return label
		}
	}
	return ""
}

// WithLabels words the view of err for this page, and notes which fields to mark when the page is rendered.
func (pc *Page) WithLabels(view *ErrorView, err error) *ErrorView {
	if view == nil {
		return nil
	}
	pc.noteFaults(err)
	return &ErrorView{Text: pc.inFormWords(view.Text), Hint: pc.inFormWords(view.Hint)}
}

func (pc *Page) noteFaults(err error) {
	if joined, isJoined := err.(interface{ Unwrap() []error }); isJoined {
		for _, part := range joined.Unwrap() {
			pc.noteFaults(part)
		}
		return
	}
	view := pc.ErrorView(err)
	for line := range strings.Lines(problem.ForConsole(err.Error(), err)) { // a node joins errors in one text
		names, _ := cutNames(line)
		if pc.Chinese {
			line = cmp.Or(view.Hint, view.Text)
		}
		if len(names) > 0 {
			fault := markup.Fault{Names: controlNames(names), Label: pc.firstLabel(names), Text: pc.inFormWords(line)}
			pc.faultsMu.Lock()
			pc.faults = append(pc.faults, fault)
			pc.faultsMu.Unlock()
		}
	}
}

// controlNames adds the names that forms have for a field of a request.
func controlNames(fields []string) []string {
	field := fields[len(fields)-1]
	if _, err := risk.ParseKind(field); err == nil || field == "subject" {
		return append(fields, "value", "values")
	}
	return append(fields, field+"_decimal", strings.TrimSuffix(field, "_zh"), strings.TrimSuffix(field, "s"))
}

// ReasonText returns the text of a decision's reason. That of an unreadable identifier begins with a field's path.
func (l Locale) ReasonText(english, chinese string) string {
	return fieldPath.ReplaceAllString(l.Localize(english, chinese), "")
}
