package rpcerror

import (
	"regexp"
	"strconv"
	"strings"

	"github.com/risknet/risknet/risk/mask"
)

const (
	// maxQuotedCharacters is the length of a key or hash in hex.
	maxQuotedCharacters = 64
	// maxMessageBytes limits a message that repeats its input without quotes.
	maxMessageBytes = 4096
	// scannedBytes is enough to recognize a number that begins in the part of a text that is shown.
	scannedBytes = 512
)

// hexID matches an id, whose digits may look like a personal number by chance.
var hexID = regexp.MustCompile(`^([0-9a-f]{32}){1,2}$`)

// Redact prepares an error message for a caller, who may log it. Each quoted value is reduced to a short
// prefix, in which personal numbers are masked. A message that is still too long loses its middle.
func Redact(message string) string {
	message = redactQuotes(message)
	if len(message) <= maxMessageBytes {
		return message
	}
	start, end := message[:scannedBytes], message[len(message)-scannedBytes:]
	return strings.ToValidUTF8(mask.Text(start)+"…"+mask.Text(end), "")
}

func redactQuotes(message string) string {
	var out strings.Builder
	written := 0
	for from, to := nextQuote(message, 0); from >= 0; from, to = nextQuote(message, to) {
		value, err := strconv.Unquote(message[from:to])
		if err != nil { // it is quoted as in JSON
			value = message[from+1 : to-1]
		}
		if redacted := redactValue(value); redacted != value {
			out.WriteString(message[written:from])
			out.WriteString(strconv.Quote(redacted))
			written = to
		}
	}
	if written == 0 {
		return message
	}
	return out.String() + message[written:]
}

// nextQuote returns the bounds of the first quoted value at or after start, with its quotes, or -1.
func nextQuote(message string, start int) (from, to int) {
	from = -1
	for i := start; i < len(message); i++ {
		switch {
		case message[i] == '\\':
			i++
		case message[i] != '"':
		case from >= 0:
			return from, i + 1
		default:
			from = i
		}
	}
	return -1, -1
}

func redactValue(value string) string {
	if hexID.MatchString(value) {
		return value
	}
	masked := mask.Text(value[:min(len(value), scannedBytes)])
	if characters := []rune(masked); len(characters) > maxQuotedCharacters {
		return string(characters[:maxQuotedCharacters]) + "…"
	}
	return masked
}
