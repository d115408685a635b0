// Package markup edits rendered pages. So no template has to know the roles of a route, or how to show a form again
// after a mistake.
package markup

import (
	"bytes"
	"net/http"
	"slices"
	"strings"

	"golang.org/x/net/html"
)

func render(document *html.Node) ([]byte, error) {
	var out bytes.Buffer
	err := html.Render(&out, document)
	return out.Bytes(), err
}

func methodOf(form *html.Node) string {
	if strings.EqualFold(attribute(form, "method"), http.MethodPost) {
		return http.MethodPost
	}
	return http.MethodGet
}

func attribute(n *html.Node, name string) string {
	for _, a := range n.Attr {
		if a.Key == name {
			return a.Val
		}
	}
	return ""
}

func setAttribute(n *html.Node, name, value string) {
	if i := slices.IndexFunc(n.Attr, func(a html.Attribute) bool { return a.Key == name }); i >= 0 {
		n.Attr[i].Val = value
	} else {
		n.Attr = append(n.Attr, html.Attribute{Key: name, Val: value})
	}
}

// setFlag adds or removes an attribute such as checked.
func setFlag(n *html.Node, name string, isSet bool) {
	n.Attr = slices.DeleteFunc(n.Attr, func(a html.Attribute) bool { return a.Key == name })
	if isSet {
		setAttribute(n, name, name)
	}
}

func find(root *html.Node, matches func(*html.Node) bool) (found []*html.Node) {
	for n := range root.Descendants() {
		if n.Type == html.ElementNode && matches(n) {
			found = append(found, n)
		}
	}
	return found
}

func hasClass(n *html.Node, class string) bool {
	return slices.Contains(strings.Fields(attribute(n, "class")), class)
}

func insertAfter(n *html.Node, markup string) {
	n.Parent.InsertBefore(&html.Node{Type: html.RawNode, Data: markup}, n.NextSibling)
}
