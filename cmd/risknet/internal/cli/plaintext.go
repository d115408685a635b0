package cli

import (
	"bytes"
	"fmt"
	"io"
	"math/rand/v2"
	"sync"
	"unicode/utf8"
)

// EscapingWriter filters all command output. Much of the output comes from other institutions, and
// control characters in it could hide a line or change the terminal's title or clipboard. The
// writer replaces them with JSON-style escapes such as \u001b, which keeps JSON output valid. The
// program's colour codes pass through; see [colourMark].
type EscapingWriter struct {
	Out     io.Writer
	mu      sync.Mutex
	pending []byte // incomplete character or colour code from the last Write
}

// colourMark is a random suffix that this program appends to its colour codes. EscapingWriter
// strips the mark and passes the code through. An attacker cannot guess the mark, so
// colour codes in untrusted text are escaped.
var colourMark = fmt.Sprintf(";%09dm", rand.IntN(1e9))

// maxColourLength is the maximum length of a colour code with its mark, such as
// "\x1b[32;123456789m".
const maxColourLength = 4 + 11 // len("\x1b[32") + len(colourMark)

// Write escapes and writes text. A trailing incomplete character or colour code is buffered until
// the next call, but still counts as written.
func (w *EscapingWriter) Write(text []byte) (int, error) {
	w.mu.Lock()
	defer w.mu.Unlock()
	if len(w.pending) == 0 && printablePrefixLength(text) == len(text) {
		return w.Out.Write(text)
	}
	input := text
	if len(w.pending) > 0 {
		input = append(w.pending, text...)
	}
	out := make([]byte, 0, len(input)+64)
	out, input = escape(out, input, false)
	w.pending = bytes.Clone(input)
	if _, err := w.Out.Write(out); err != nil {
		return 0, err
	}
	return len(text), nil
}

// Close flushes any buffered bytes.
func (w *EscapingWriter) Close() error {
	w.mu.Lock()
	defer w.mu.Unlock()
	out, _ := escape(nil, w.pending, true)
	w.pending = nil
	_, err := w.Out.Write(out)
	return err
}

// escape appends the escaped form of text to out. Unless isLast is true, a trailing incomplete
// character or colour code is left over and returned as the second result.
func escape(out, text []byte, isLast bool) ([]byte, []byte) {
	for len(text) > 0 {
		n := printablePrefixLength(text)
		out = append(out, text[:n]...)
		text = text[n:]
		if len(text) == 0 {
			break
		}
		if colourLen := colourLength(text); colourLen > 0 {
			out = append(append(out, text[:colourLen]...), 'm')
			text = text[colourLen+len(colourMark):]
			continue
		}
		if !isLast && (text[0] == 0x1b && len(text) < maxColourLength ||
			text[0] == '\r' && len(text) == 1 || !utf8.FullRune(text)) {
			return out, text
		}
		r, size := utf8.DecodeRune(text)
		switch {
		case r == '\r' && len(text) > 1 && text[1] == '\n':
			out = append(out, '\r')
		case isControl(r):
			out = fmt.Appendf(out, `\u%04x`, r)
		default: // invalid UTF-8 becomes U+FFFD
			out = utf8.AppendRune(out, r)
		}
		text = text[size:]
	}
	return out, nil
}

// printablePrefixLength returns the length of the leading run of printable ASCII, tabs and newlines in
// text.
func printablePrefixLength(text []byte) int {
	for i, c := range text {
		if c < ' ' && c != '\n' && c != '\t' || c >= 0x7f {
			return i
		}
	}
	return len(text)
}

// isControl reports whether a terminal would interpret r rather than display it. That covers
// control characters, line separators and bidirectional overrides.
func isControl(r rune) bool {
	return r < ' ' && r != '\n' && r != '\t' || 0x7f <= r && r < 0xa0 ||
		0x2028 <= r && r <= 0x202e || 0x2066 <= r && r <= 0x2069
}

// colourLength returns the length of the marked colour code at the start of text, excluding the
// mark. It returns 0 if there is none.
func colourLength(text []byte) int {
	if text[0] != 0x1b {
		return 0
	}
	index := bytes.Index(text[:min(len(text), maxColourLength)], []byte(colourMark))
	return max(index, 0)
}
