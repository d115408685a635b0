package console

import (
	"bytes"
	"fmt"
	"unicode/utf8"
)

// escapeControls replaces characters that could disguise text with JSON-style escapes such as
// \u202e. This is needed because much of a page's text comes from other institutions. The function
// is applied to the whole rendered page, so that templates need not call it.
func escapeControls(page []byte) []byte {
	if bytes.IndexFunc(page, isControl) < 0 {
		return page
	}
	out := make([]byte, 0, len(page)+64)
	for len(page) > 0 {
		r, size := utf8.DecodeRune(page)
		if isControl(r) {
			out = fmt.Appendf(out, `\u%04x`, r)
		} else {
			out = utf8.AppendRune(out, r)
		}
		page = page[size:]
	}
	return out
}

// isControl reports whether r is a control character other than \t and newline, a Unicode line or
// paragraph separator, or a bidirectional text control.
func isControl(r rune) bool {
	return r < ' ' && r != '\n' && r != '\t' || 0x7f <= r && r < 0xa0 || r == 0x061c || r == 0x200e || r == 0x200f ||
		0x2028 <= r && r <= 0x202e || 0x2066 <= r && r <= 0x2069
}
