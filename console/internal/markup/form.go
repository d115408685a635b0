package markup

import (
	"bytes"
	"cmp"
	"net/url"
	"slices"
	"strings"

	"golang.org/x/net/html"
	"golang.org/x/net/html/atom"
)

// Submission is a form as the browser has sent it.
type Submission struct {
	Method, Path  string
	Query, Values url.Values
	Files         []KeptFile
}

// KeptFile is a checkbox that stands for a chosen file, because a page cannot fill in a file input.
type KeptFile struct{ Name, Value, Text string }

// form has the controls of a form.
type form []*html.Node

func controlsOf(document, element *html.Node) form {
	controls := find(element, func(n *html.Node) bool { return attribute(n, "name") != "" })
	if id := attribute(element, "id"); id != "" { // other controls can refer to it
		return append(controls, find(document, func(n *html.Node) bool { return attribute(n, "form") == id })...)
	}
	return controls
}

// findForm returns the form that fits the submission best, or nil. Several forms of a page may have the same address.
// isSame reports whether its hidden values are the submitted ones, so that it is about the same record.
func (s *Submission) findForm(document *html.Node) (best form, isSame bool) {
	bestFit := 0
	for _, element := range find(document, func(n *html.Node) bool { return n.DataAtom == atom.Form && methodOf(n) == s.Method }) {
		action, err := url.Parse(attribute(element, "action"))
		if err != nil {
			continue
		}
		controls := controlsOf(document, element)
		isOurButton := func(n *html.Node) bool { return attribute(n, "formaction") == s.Path }
		if action.Path != s.Path && !slices.ContainsFunc(controls, isOurButton) {
			continue
		}
		fit, conflicts := s.compare(controls)
		for name, values := range action.Query() {
			if !slices.Equal(values, s.Query[name]) {
				conflicts++
			}
		}
		fit -= conflicts * len(s.Values)
		if slices.ContainsFunc(controls, s.hasInputFor) && (best == nil || fit > bestFit) {
			best, bestFit, isSame = controls, fit, conflicts == 0
		}
	}
	return best, isSame
}

// compare counts the controls that the submission has a value of, and the hidden ones for which it has another.
func (s *Submission) compare(controls form) (fit, conflicts int) {
	for _, n := range controls {
		switch {
		case s.hasInputFor(n), slices.Contains(s.Values[attribute(n, "name")], attribute(n, "value")):
			fit++
		case attribute(n, "type") == "hidden":
			conflicts++
		}
	}
	return fit, conflicts
}

func (s *Submission) hasInputFor(n *html.Node) bool {
	return isEditable(n) && s.Values.Has(attribute(n, "name")) || attribute(n, "type") == "file" && len(s.Files) > 0
}

func isEditable(n *html.Node) bool {
	return n.DataAtom != atom.Button && attribute(n, "type") != "hidden"
}

// Label returns the label of a field in the submitted form, or "" if the page lacks the form or the field.
func (s *Submission) Label(page []byte, field string) string {
	document, err := html.Parse(bytes.NewReader(page))
	if err != nil {
		return ""
	}
	controls, _ := s.findForm(document)
	for _, n := range controls {
		if attribute(n, "name") == field && isEditable(n) {
			return labelOf(document, n)
		}
	}
	return ""
}

// labelOf returns "" for a checkbox, whose label is one of the field's values.
func labelOf(document, control *html.Node) string {
	id := cmp.Or(attribute(control, "id"), "none")
	for _, label := range find(document, func(n *html.Node) bool { return attribute(n, "for") == id && n.FirstChild != nil }) {
		return strings.TrimSpace(label.FirstChild.Data)
	}
	return attribute(control, "aria-label")
}
