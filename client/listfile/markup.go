package listfile

import (
	"bufio"
	"encoding/xml"
	"io"
	"regexp"
	"strconv"
	"strings"
)

// maxTokenBytes limits the size of one XML token. A spreadsheet allows 32,767 characters in a cell,
// and a character can take eight bytes of XML.
const maxTokenBytes = 1 << 20

// xmlReader streams the XML of a workbook, ignoring namespace prefixes.
type xmlReader struct {
	xml *xml.Decoder
	in  *tokenLimiter
}

// element is a start tag.
type element struct {
	name  string
	attrs []xml.Attr
}

func newXMLReader(in io.Reader) *xmlReader {
	limiter := &tokenLimiter{Reader: bufio.NewReaderSize(in, 64<<10)}
	return &xmlReader{xml: xml.NewDecoder(limiter), in: limiter}
}

func (e element) attribute(name string) string {
	for i := range e.attrs {
		if e.attrs[i].Name.Local == name {
			return e.attrs[i].Value
		}
	}
	return ""
}

func (r *xmlReader) token() (xml.Token, error) {
	r.in.bytesLeft = maxTokenBytes
	return r.xml.RawToken()
}

// next returns the next start tag.
func (r *xmlReader) next() (element, error) {
	for {
		t, err := r.token()
		if err != nil {
			return element{}, err
		}
		if start, ok := t.(xml.StartElement); ok {
			return element{start.Name.Local, start.Attr}, nil
		}
	}
}

// text returns the text of the current element, reading up to the end tag named end. In a cell
// value (<v>), all character data is text. In other elements, the text is spread over <t> children.
// Phonetic hints (<rPh>) are skipped.
func (r *xmlReader) text(end string) (string, error) {
	var content strings.Builder
	isText := end == "v"
	var isPhonetic bool
	for {
		t, err := r.token()
		if err != nil {
			return "", err
		}
		switch t := t.(type) {
		case xml.CharData:
			if isText && !isPhonetic {
				content.Write(t)
			}
			if content.Len() > maxTokenBytes {
				return "", errCellTooLong
			}
		case xml.StartElement:
			isText = isText || t.Name.Local == "t"
			isPhonetic = isPhonetic || t.Name.Local == "rPh"
		case xml.EndElement:
			switch t.Name.Local {
			case end:
				return unescape(content.String()), nil
			case "t":
				isText = false
			case "rPh":
				isPhonetic = false
			}
		}
	}
}

var escapedCharacter = regexp.MustCompile(`_x[0-9A-Fa-f]{4}_`)

// unescape decodes the escape sequences that workbooks use for special characters, such as _x000D_
// for a carriage return.
func unescape(text string) string {
	if !strings.Contains(text, "_x") {
		return text
	}
	return escapedCharacter.ReplaceAllStringFunc(text, func(code string) string {
		n, err := strconv.ParseUint(code[2:6], 16, 16)
		if err != nil {
			return code
		}
		return string(rune(n))
	})
}

// tokenLimiter fails once bytesLeft is used up, so that an oversized XML token is never held in
// memory.
type tokenLimiter struct {
	*bufio.Reader
	bytesLeft int
}

func (l *tokenLimiter) ReadByte() (byte, error) {
	l.bytesLeft--
	if l.bytesLeft < 0 {
		return 0, errCellTooLong
	}
	return l.Reader.ReadByte()
}
