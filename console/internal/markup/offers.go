package markup

import (
	"bytes"
	"net/http"
	"slices"
	"strings"

	"golang.org/x/net/html"
	"golang.org/x/net/html/atom"
)

// IsAllowed reports whether the reader may send a request to the address in a link or a form.
type IsAllowed func(method, address string) bool

// Limit returns the page without the links and forms that its reader may not use,
// and without the boxes that are then empty.
func Limit(page []byte, isAllowed IsAllowed) ([]byte, error) {
	document, err := html.Parse(bytes.NewReader(page))
	if err != nil {
		return nil, err
	}
	var refused []*html.Node
	for n := range document.Descendants() {
		switch {
		case n.DataAtom == atom.A && !isAllowed(http.MethodGet, attribute(n, "href")):
			refused = append(refused, n)
		case n.DataAtom == atom.Form && !isAllowed(methodOf(n), attribute(n, "action")):
			refused = append(refused, partsToRemove(document, n)...)
		}
	}
	if len(refused) == 0 {
		return page, nil
	}
	for _, n := range refused {
		remove(n)
	}
	return render(document)
}

// partsToRemove returns a form, and its controls elsewhere. A form around something to read becomes a plain box, and
// loses only its controls.
func partsToRemove(document, form *html.Node) (parts []*html.Node) {
	if id := attribute(form, "id"); id != "" {
		parts = find(document, func(n *html.Node) bool { return attribute(n, "form") == id })
	}
	if !hasClass(form, "matter") && len(find(form, isReadingMatter)) == 0 {
		return append(parts, form)
	}
	form.DataAtom, form.Data = atom.Div, atom.Div.String()
	form.Attr = []html.Attribute{{Key: "class", Val: attribute(form, "class")}}
	return append(parts, find(form, isControl)...)
}

func isReadingMatter(n *html.Node) bool {
	return n.DataAtom == atom.Table || hasClass(n, "timeline") || hasClass(n, "editor")
}

func isControl(n *html.Node) bool {
	return slices.Contains([]atom.Atom{atom.Button, atom.Input, atom.Select}, n.DataAtom) || hasClass(n, "field") || hasClass(n, "acts")
}

// boxes go once they have nothing but a title.
var boxes = []atom.Atom{atom.P, atom.Div, atom.Span, atom.Small, atom.Label, atom.Li, atom.Section, atom.Details}

func remove(n *html.Node) {
	parent := n.Parent
	if parent == nil {
		return // it was found twice
	}
	parent.RemoveChild(n)
	if slices.Contains(boxes, parent.DataAtom) && !slices.ContainsFunc(slices.Collect(parent.ChildNodes()), isContent) {
		remove(parent)
	}
}

func isContent(n *html.Node) bool {
	if n.Type == html.TextNode {
		return strings.Trim(n.Data, " \n·") != ""
	}
	return n.DataAtom != atom.Header && n.DataAtom != atom.Summary
}
