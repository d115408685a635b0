// Package listname reads and writes the source of an own list, such as "blocked: email, phone".
package listname

import (
	"slices"
	"strings"

	"github.com/risknet/risknet/risk"
)

// Source is the name of a list, and the kinds that its file has.
type Source struct {
	Name  string
	Kinds []string // none if a program has chosen a source of another form
}

// NumberedFiles is the shared list of all files without letters in their names, such as 20270103.txt. Listings
// without a list name would be lifted by the sync of any list.
const NumberedFiles = "numbered-files"

const separator = ": "

// Parse reads a source.
func Parse(text string) Source {
	at := strings.LastIndex(text, separator)
	if at < 0 {
		return Source{Name: text}
	}
	kinds := strings.Split(text[at+len(separator):], ", ")
	for _, kind := range kinds {
		if _, err := risk.ParseKind(kind); err != nil {
			return Source{Name: text}
		}
	}
	return Source{Name: text[:at], Kinds: kinds}
}

func (s Source) String() string {
	if len(s.Kinds) == 0 {
		return s.Name
	}
	kinds := slices.Compact(slices.Sorted(slices.Values(s.Kinds)))
	return s.Name + separator + strings.Join(kinds, ", ")
}

// Has reports whether the list's file has the kind.
func (s Source) Has(kind string) bool { return slices.Contains(s.Kinds, kind) }

// OwnerOf returns the kind with which entries of a kind are replaced. If the file has no cards, the list's cards
// were added for its accounts.
func (s Source) OwnerOf(kind string) string {
	if kind == risk.KindCard.String() && !s.Has(kind) {
		return risk.KindAccount.String()
	}
	return kind
}

// Overlaps reports whether a sync of one source replaces entries of the other.
func (s Source) Overlaps(other Source) bool {
	haveNoKinds := len(s.Kinds) == 0 && len(other.Kinds) == 0
	return s.Name == other.Name && (haveNoKinds || slices.ContainsFunc(s.Kinds, other.Has))
}

// Split divides the kinds into those that other has too, and the rest.
func (s Source) Split(other Source) (common, rest Source) {
	common.Name, rest.Name = s.Name, s.Name
	for _, kind := range s.Kinds {
		if other.Has(kind) {
			common.Kinds = append(common.Kinds, kind)
		} else {
			rest.Kinds = append(rest.Kinds, kind)
		}
	}
	return common, rest
}
