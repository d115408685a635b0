package markup

import (
	"bytes"
	"fmt"
	"slices"
	"strings"

	"golang.org/x/net/html"
	"golang.org/x/net/html/atom"
)

// Fault is an error about a field.
type Fault struct {
	Names       []string // of the controls that it may be about, the most likely first
	Label, Text string
}

// Refill puts the submitted values back into their form, and each fault beside its field.
func (s *Submission) Refill(page []byte, faults []Fault) ([]byte, error) {
	document, err := html.Parse(bytes.NewReader(page))
	if err != nil {
		return nil, err
	}
	controls, _ := s.findForm(document)
	// A rule editor has taken over the text of a chosen file, because its errors refer to the lines.
	isEditor := func(n *html.Node) bool { return hasClass(n.Parent, "editor") }
	if slices.ContainsFunc(controls, isEditor) {
		s.Files = nil
	}
	s.fill(slices.DeleteFunc(slices.Clone(controls), isEditor))
	if controls == nil { // the page has filled in its own form after a redirect
		controls = find(document, func(n *html.Node) bool { return attribute(n, "name") != "" && attribute(n, "id") != "q" })
	}
	controls.mark(document, faults)
	return render(document)
}

// Reopen is like Refill, but for the page from which the form was sent. notice takes the place of the page's own
// notices. The result is nil if the page lacks that form.
func (s *Submission) Reopen(page []byte, notice string, faults []Fault) ([]byte, error) {
	document, err := html.Parse(bytes.NewReader(page))
	if err != nil {
		return nil, err
	}
	controls, isSame := s.findForm(document)
	if !isSame {
		return nil, nil
	}
	for _, n := range find(document, func(*html.Node) bool { return true }) {
		switch {
		case hasClass(n, "notice") && attribute(n, "role") != "":
			n.Parent.RemoveChild(n)
		case hasClass(n, "head") && n.Parent.DataAtom == atom.Main:
			insertAfter(n, notice)
		case attribute(n, "id") == "live": // the page must not reload itself
			setFlag(n, "id", false)
		}
	}
	s.fill(controls)
	controls.mark(document, faults)
	return render(document)
}

func (s *Submission) fill(controls form) {
	files, seen := s.Files, map[string]int{}
	for _, n := range controls {
		name, kind := attribute(n, "name"), attribute(n, "type")
		values, position := s.Values[name], seen[name]
		seen[name]++
		switch {
		case slices.ContainsFunc(s.Files, func(f KeptFile) bool { return f.Name == name }):
			files = nil // the page lists them itself
		case kind == "file":
			for _, f := range files {
				insertAfter(n, fmt.Sprintf(`<label class="tick"><input type="checkbox" name="%s" value="%s" checked>%s</label>`,
					f.Name, html.EscapeString(f.Value), html.EscapeString(f.Text)))
			}
		case kind == "checkbox" || kind == "radio":
			setFlag(n, "checked", slices.Contains(values, attribute(n, "value")))
		case isEditable(n) && position < len(values):
			setValue(n, values[position])
		}
		if s.hasInputFor(n) && (len(s.Files) > 0 || strings.Join(values, "") != "") && n.DataAtom != atom.Select {
			unfold(n)
		}
	}
}

func setValue(n *html.Node, value string) {
	switch n.DataAtom {
	case atom.Select:
		for _, option := range find(n, func(n *html.Node) bool { return n.DataAtom == atom.Option }) {
			setFlag(option, "selected", optionValue(option) == value)
		}
	case atom.Textarea:
		n.FirstChild, n.LastChild = nil, nil
		n.AppendChild(&html.Node{Type: html.TextNode, Data: strings.ReplaceAll(value, "\r\n", "\n")})
	default:
		setAttribute(n, "value", value)
	}
}

func optionValue(option *html.Node) string {
	if !slices.ContainsFunc(option.Attr, func(a html.Attribute) bool { return a.Key == "value" }) && option.FirstChild != nil {
		return option.FirstChild.Data
	}
	return attribute(option, "value")
}

func unfold(n *html.Node) {
	for ancestor := range n.Ancestors() {
		if ancestor.DataAtom == atom.Details {
			setFlag(ancestor, "open", true)
		}
	}
}

// mark shows each fault below its control. The first such control gets the focus, so the browser scrolls to it.
func (controls form) mark(document *html.Node, faults []Fault) {
	for i, fault := range faults {
		n := controls.controlOf(document, fault)
		if n == nil || attribute(n, "aria-invalid") != "" {
			continue
		}
		id := fmt.Sprint("fault-", i)
		setAttribute(n, "aria-invalid", "true")
		setAttribute(n, "aria-describedby", id)
		setFlag(n, "autofocus", true)
		unfold(n)
		if n.Parent.DataAtom == atom.Label || hasClass(n.Parent, "editor") {
			n = n.Parent
		}
		insertAfter(n, fmt.Sprintf(`<small class="fault" id="%s">%s</small>`, id, html.EscapeString(fault.Text)))
	}
}

// controlOf finds a control by its name, or else by its label. Among rows of identifiers, it prefers a filled row
// whose chosen kind the fault names.
func (controls form) controlOf(document *html.Node, fault Fault) *html.Node {
	hasKind := func(n *html.Node) bool {
		isChosen := slices.ContainsFunc(n.Attr, func(a html.Attribute) bool { return a.Key == "selected" })
		return isChosen && attribute(n, "value") == fault.Names[0]
	}
	editable := slices.DeleteFunc(slices.Clone(controls), func(n *html.Node) bool { return !isEditable(n) })
	for _, name := range fault.Names {
		named := slices.DeleteFunc(slices.Clone(editable), func(n *html.Node) bool { return attribute(n, "name") != name })
		row := slices.IndexFunc(named, func(n *html.Node) bool { return attribute(n, "value") != "" && len(find(n.Parent, hasKind)) > 0 })
		if len(named) > 0 {
			return named[max(row, 0)]
		}
	}
	for _, n := range editable {
		if fault.Label != "" && labelOf(document, n) == fault.Label {
			return n
		}
	}
	return nil
}
