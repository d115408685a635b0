package connect

import (
	"bytes"
	"regexp"
	"strings"

	"google.golang.org/protobuf/reflect/protoreflect"
)

// Amounts are in minor units, such as fen (0.01 yuan). A caller who sends 50.00 probably means 50
// yuan, but protojson would read it as 50 fen. Services that can withhold money therefore reject
// any amount with a decimal point. Other services reject an amount only if it has two or more
// decimal places, because Python and Java may write the integer 50 as 50.0.
var (
	decimalPointPattern = regexp.MustCompile(`"(amount|orderAmount|order_amount)"\s*:\s*"?([0-9]+\.[0-9]+)`)
	twoDecimalsPattern  = regexp.MustCompile(`"\w*[aA]mount"\s*:\s*("?-?[0-9]+\.[0-9]{2,}"?)(?:[^0-9eE"]|$)`)
	strictServices      = []string{"/risknet.v1.Holds/", "/risknet.v1.Partners/"}
)

// rejectMajorUnits rejects amounts that appear to be in yuan instead of fen.
func rejectMajorUnits(path string, body []byte, message protoreflect.MessageDescriptor) error {
	if !mayHaveDecimalAmount(body) {
		return nil
	}
	for _, service := range strictServices {
		if !strings.HasPrefix(path, service) {
			continue
		}
		if match := decimalPointPattern.FindSubmatch(body); match != nil {
			return newFieldError(string(match[1]), string(match[2])+" has a decimal point; use minor units, such as 5000 for 50 yuan")
		}
	}
	var offsets []int64
	values := map[int64][]byte{}
	for _, match := range twoDecimalsPattern.FindAllSubmatchIndex(body, -1) {
		offsets = append(offsets, int64(match[2]))
		values[int64(match[2])] = body[match[2]:match[3]]
	}
	if len(offsets) == 0 {
		return nil
	}
	if found := findField(body, message, offsets...); found.field != nil {
		return newFieldError(found.path, explainValue(found.field, string(values[found.offsets[0]])))
	}
	return nil // an own fact, or an unknown field, which protojson reports
}

// mayHaveDecimalAmount spares nearly all requests the patterns, which take longer than a check.
func mayHaveDecimalAmount(body []byte) bool {
	for {
		_, rest, found := bytes.Cut(body, []byte(`mount"`))
		if !found {
			return false
		}
		body = bytes.TrimLeft(rest, " \t\n\f\r:\"-0123456789")
		if bytes.HasPrefix(body, []byte(".")) {
			return true
		}
	}
}

// placeholderIDPattern matches a transaction ID of 0 or -1, which some clients send to mean "none".
var placeholderIDPattern = regexp.MustCompile(`("transaction(?:Id|_id)"\s*:\s*)(?:-1|0+(?:\.0+)?)(\s*[,}])`)

// clearPlaceholderTransactionIDs replaces transaction IDs of 0 or -1 with null. protojson would
// otherwise reject them, because the field is a string.
func clearPlaceholderTransactionIDs(body []byte) []byte {
	return placeholderIDPattern.ReplaceAll(body, []byte("${1}null${2}"))
}
