package client

import (
	"regexp"
	"slices"
	"strings"

	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/client/mask"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

var scientificNotationPattern = regexp.MustCompile(`^[0-9](\.[0-9]+)?[eE]\+[0-9]+$`)

// parseOrderNumber normalises a transaction ID, so that it matches across files. It rejects a number
// that a spreadsheet has rounded, because many payments would share it.
func parseOrderNumber(text string) (string, error) {
	number := listfile.NormaliseOrderNumber(text)
	if isRounded(number) {
		return "", problem.Errorf("transaction_id: %q was rounded by a spreadsheet; save the column as text", text)
	}
	return number, nil
}

// Spreadsheets keep 15 digits and replace the rest with zeros. A number with such zeros counts as
// rounded only if it has at least minRoundedLength digits.
const minRoundedLength = 20

// isRounded reports whether a spreadsheet has rounded a number, as in 4.2E+27 or
// 4200000000000000000000000000.
func isRounded(number string) bool {
	return scientificNotationPattern.MatchString(number) || len(number) >= minRoundedLength && isNumber(number) && strings.Trim(number[sheetDigits:], "0") == ""
}

// RefusePersonalOrderNumber returns an error if an order number is an identity number, phone number
// or e-mail address. Such data must not be sent to other institutions. Nodes enforce this too.
// Card and account numbers are accepted, because many order numbers look like them.
func RefusePersonalOrderNumber(order string) error {
	found := mask.Find(order)
	if len(found) == 1 && found[0].From == 0 && found[0].To == len(order) && slices.Contains([]risk.Kind{risk.KindPerson, risk.KindPhone, risk.KindEmail}, found[0].Kind) {
		return problem.Errorf("order: the value looks like personal data (%s), which cannot be sent to other institutions; enter the order number", found[0].Kind)
	}
	return nil
}

// MaskRequestText returns a request's text and reference as a node would store them, with personal
// numbers masked.
func MaskRequestText(text, reference string) (string, string) {
	return mask.Text(strings.TrimSpace(text)), mask.IfPersonalNumber(strings.TrimSpace(reference))
}
