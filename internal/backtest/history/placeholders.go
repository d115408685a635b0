package history

import (
	"strings"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/payment/cell"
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
	case cell.IsEmptyHash(text):
		return hashOfEmpty
	case listfile.IsRounded(number):
		return roundedNumber
	}
	return 0
}
