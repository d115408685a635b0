package console

import (
	"bytes"
	"cmp"
	"html"
	"html/template"
	"regexp"
	"strings"
	"sync"
)

// fieldLabels records the label of every form field rendered so far, by language and field name. This
// makes a label available even when an error is shown on a page that does not contain the form.
type fieldLabels struct {
	mu    sync.Mutex
	byKey map[labelKey]string
}

type labelKey struct {
	locale
	name string
}

var (
	// labelPatterns captures a field's name and its label, either from a label element or from
	// aria-label.
	labelPatterns = []*regexp.Regexp{regexp.MustCompile(`<label (?:class="vh" )?for="([\w-]+)">([^<]+)</label>`), regexp.MustCompile(`<select name="([\w-]+)" aria-label="([^"]+)"`),
		regexp.MustCompile(`<input name="([\w-]+)"(?: value="[^"]*")? aria-label="([^"]+)"`)}
	// fieldErrorPrefix matches the "name: " prefix of an error about a field.
	fieldErrorPrefix = regexp.MustCompile(`(?m)(^|<p>|；)([a-z][a-z0-9_.]*)(: |：)((?:is|are|must|has|have|needs) )?`)
	// inputNameByErrorField maps the field names used in errors to the names of the HTML inputs,
	// where they differ.
	inputNameByErrorField = map[string]string{"amount": "amount_decimal", "order": "orders"}
)

const errorStartTag, errorEndTag = `role="alert"><p>`, `</div>`

// add records and returns the labels found in a rendered page.
func (f *fieldLabels) add(l locale, page []byte) map[string]string {
	labelsOnPage := map[string]string{}
	for _, pattern := range labelPatterns {
		for _, match := range pattern.FindAllSubmatch(page, -1) {
			if name := string(match[1]); labelsOnPage[name] == "" {
				labelsOnPage[name] = shortLabel(string(match[2]))
			}
		}
	}
	f.mu.Lock()
	defer f.mu.Unlock()
	if f.byKey == nil {
		f.byKey = map[labelKey]string{}
	}
	for name, label := range labelsOnPage {
		f.byKey[labelKey{l, name}] = label
	}
	return labelsOnPage
}

func (f *fieldLabels) find(l locale, name string) string {
	f.mu.Lock()
	defer f.mu.Unlock()
	return f.byKey[labelKey{l, name}]
}

// shortLabel strips any trailing explanation and a leading "Or" from a label.
func shortLabel(label string) string {
	label, _, _ = strings.Cut(html.UnescapeString(label), "; ")
	label, _, _ = strings.Cut(label, ": ")
	label, _, _ = strings.Cut(strings.ReplaceAll(label, "：", "；"), "；")
	if rest, hasPrefix := strings.CutPrefix(label, "Or "); hasPrefix {
		label = capitalize(rest)
	}
	return template.HTMLEscapeString(strings.TrimPrefix(label, "或"))
}

// replaceFieldNames rewrites the error messages in a rendered page, replacing API field names with
// the labels that the user sees.
func (pc *pageContext) replaceFieldNames(page []byte) []byte {
	labels := &pc.console.fieldLabels
	labelsOnPage := labels.add(pc.locale, page)
	findLabel := func(name string) string {
		name = name[strings.LastIndexByte(name, '.')+1:]
		prefixedName := pc.PostForm.Get("act") + "-" + name // pages with several forms prefix their field names
		return cmp.Or(labelsOnPage[prefixedName], labelsOnPage[name], labelsOnPage[inputNameByErrorField[name]], labels.find(pc.locale, prefixedName), labels.find(pc.locale, name), labels.find(pc.locale, inputNameByErrorField[name]))
	}
	var out []byte
	for {
		before, rest, hasStart := bytes.Cut(page, []byte(errorStartTag))
		message, after, hasEnd := bytes.Cut(rest, []byte(errorEndTag))
		if !hasStart || !hasEnd {
			return append(out, page...)
		}
		isBilingual := pc.chinese && bytes.Contains(message, []byte("</p><p>")) // if so, only the Chinese paragraph is rewritten
		out = append(append(out, before...), errorStartTag...)
		out = append(out, fieldErrorPrefix.ReplaceAllFunc(message, func(prefix []byte) []byte {
			parts := fieldErrorPrefix.FindSubmatch(prefix)
			label := findLabel(string(parts[2]))
			if label == "" || isBilingual && string(parts[3]) == ": " {
				return prefix
			}
			if string(parts[3]) == "：" {
				return []byte(string(parts[1]) + label + "：")
			}
			if len(parts[4]) > 0 { // a verb follows, as in "amount: must be …"
				return []byte(string(parts[1]) + "“" + label + "” " + string(parts[4]))
			}
			return []byte(string(parts[1]) + "“" + label + "”: ")
		})...)
		out, page = append(out, errorEndTag...), after
	}
}
