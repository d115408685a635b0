// Package textform converts the text files that people save to UTF-8, and untrusted text to one line.
//
// A byte order mark decides the encoding. Without one, a text is UTF-8, unless it is invalid as UTF-8
// and decodes cleanly as GB 18030, in which Chinese Excel saves files without a mark.
package textform

import (
	"bytes"
	"errors"
	"regexp"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"

	"github.com/risknet/risknet/internal/problem"
)

// The supported encodings.
const (
	UTF8    = "UTF-8"
	UTF16   = "UTF-16"
	GB18030 = "GB 18030"
)

// errUnmarkedUTF16 reads as the rest of a sentence that starts with the file's name.
var errUnmarkedUTF16 = problem.Errorf("is UTF-16 without a byte order mark; save it as UTF-8")

var (
	asciiInUTF16 = regexp.MustCompile(`\x00[\t-~]\x00`)
	// Latin-1 often decodes as GB 18030 too, but only to characters in Latin words: João becomes Jo鉶.
	outsideLatinWord = regexp.MustCompile(`(^|[^A-Za-z])[^[:ascii:]]([^A-Za-z]|$)`)
)

// AsUTF8 converts a whole text, and removes its byte order mark. Bytes that are invalid in a UTF-8 text
// are left for the caller to reject.
func AsUTF8(text []byte) ([]byte, error) {
	_, decoder, err := Detect(text)
	if err != nil {
		return nil, err
	}
	decoded, _, err := transform.Bytes(decoder, text)
	return decoded, err
}

// Detect returns the encoding of a text that begins with head, and a decoder for it. The last
// character of head may be incomplete.
func Detect(head []byte) (name string, decoder transform.Transformer, err error) {
	byMark := unicode.BOMOverride(transform.Nop)
	switch {
	case bytes.HasPrefix(head, []byte("\xff\xfe")), bytes.HasPrefix(head, []byte("\xfe\xff")):
		return UTF16, byMark, nil
	case bytes.HasPrefix(head, []byte("\ufeff")):
		return UTF8, byMark, nil
	case asciiInUTF16.Match(head[:min(len(head), 4096)]):
		return "", nil, errUnmarkedUTF16
	case isInvalidUTF8(head) && isCleanGB18030(head):
		return GB18030, simplifiedchinese.GB18030.NewDecoder(), nil
	default:
		return UTF8, transform.Nop, nil
	}
}

func isInvalidUTF8(head []byte) bool {
	_, _, err := encoding.UTF8Validator.Transform(make([]byte, len(head)), head, false)
	return errors.Is(err, encoding.ErrInvalidUTF8)
}

func isCleanGB18030(head []byte) bool {
	text := make([]byte, 3*len(head))
	n, _, _ := simplifiedchinese.GB18030.NewDecoder().Transform(text, head, false)
	return !bytes.ContainsRune(text[:n], utf8.RuneError) && outsideLatinWord.Match(text[:n])
}

// OneLine collapses line breaks and spaces, so that untrusted text cannot imitate a program's output.
func OneLine(text string) string { return strings.Join(strings.Fields(text), " ") }
