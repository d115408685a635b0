package signin

import (
	"cmp"
	"strings"
	"unicode"
)

// textsOf reads a list of texts. Some providers send a single group without a list.
func textsOf(claim any) (texts []string) {
	values, isList := claim.([]any)
	if !isList {
		values = []any{claim}
	}
	for _, value := range values {
		if text, isText := value.(string); isText {
			texts = append(texts, text)
		}
	}
	return texts
}

// maxNameBytes lets the names of two persons fit into what a node stores with an exception.
const maxNameBytes = 60

// nameOf adds the user name, because two colleagues can have the same name.
func nameOf(claims map[string]any) string {
	text := func(claim string) string {
		value, _ := claims[claim].(string)
		return strings.Join(strings.FieldsFunc(value, func(r rune) bool { return r == ' ' || !unicode.IsPrint(r) }), " ")
	}
	name := text("name")
	user := cmp.Or(text("preferred_username"), text("upn"), text("email")) // AD FS sends only upn
	if both := name + " (" + user + ")"; name != "" && user != "" && name != user && len(both) <= maxNameBytes {
		return both
	}
	name = cmp.Or(user, name, text("sub"))
	return strings.ToValidUTF8(name[:min(len(name), maxNameBytes)], "")
}
