package history

import (
	"regexp"
	"strings"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// An export may give many strangers one identifier. Such a value is read as an empty cell.

// damage is the reason why a value identifies nobody. Zero means that it is intact.
type damage uint8

const (
	hashOfEmpty damage = iota + 1
	roundedNumber
)

func damageOf(text string) damage {
	number := text[strings.LastIndexByte(text, '/')+1:] // without an acquirer's code
	switch {
	case token.IsEmptyHash(text):
		return hashOfEmpty
	case listfile.IsRounded(number):
		return roundedNumber
	}
	return 0
}

// truncatedCard matches a card with at least its first six and last four digits. A gateway's export often has no
// other identifier of the payer, and these digits tell most payers apart.
var truncatedCard = regexp.MustCompile(`^(?:[0-9][ -]?){6,}[*xX][*xX -]+[0-9]{4}$`)

// isSharedByPayers reports whether a payer's cell is a placeholder, or is masked too much to identify anybody.
func isSharedByPayers(kind risk.Kind, text string) bool {
	return listfile.IsPlaceholderOfKind(kind, text) || listfile.IsMasked(text) && !truncatedCard.MatchString(text)
}
