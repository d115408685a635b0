package cli

import (
	"bytes"
	"encoding/json"
	"strings"
	"testing"
)

// The program ends its own colour codes with colourMark, a secret suffix, instead of a plain "m".
// Only such codes pass unescaped.
func TestControlCharactersAreEscaped(t *testing.T) {
	for text, want := range map[string]string{
		"note: \x1b[2J\x1b[31mactive\x1b[0m\n":                 `note: \u001b[2J\u001b[31mactive\u001b[0m` + "\n",
		"\x1b]0;title\a":                                       `\u001b]0;title\u0007`,
		"\u009b31m \u0085 \x7f":                                `\u009b31m \u0085 \u007f`,
		"amount 1\u202e000.5":                                  `amount 1\u202e000.5`,
		"listed\rfree\r\n":                                     `listed\u000dfree` + "\r\n",
		"列入名单\t是\n":                                            "列入名单\t是\n",
		"half a character \xe5\x88":                            "half a character \ufffd\ufffd",
		"\x1b[32" + colourMark + "ok\x1b[0" + colourMark + "!": "\x1b[32mok\x1b[0m!",
		"\x1b": `\u001b`,
	} {
		for _, size := range []int{1, 2, 3, 7, 1000} { // a write may end at any byte
			var out bytes.Buffer
			writer := &EscapingWriter{Out: &out}
			for rest := []byte(text); len(rest) > 0; rest = rest[min(size, len(rest)):] {
				if n, err := writer.Write(rest[:min(size, len(rest))]); err != nil || n != min(size, len(rest)) {
					t.Fatal(n, err)
				}
			}
			if err := writer.Close(); err != nil || out.String() != want {
				t.Errorf("%q in chunks of %d: got %q, want %q (%v)", text, size, &out, want, err)
			}
		}
	}
}

func TestEscapingKeepsTheMeaningOfJSON(t *testing.T) {
	text := "a\x1b[1m\u009b\u202e\x7f\r\n客户"
	document, err := json.Marshal(text)
	if err != nil {
		t.Fatal(err)
	}
	var out strings.Builder
	writer := &EscapingWriter{Out: &out}
	_, _ = writer.Write(document)
	var decoded string
	if err := json.Unmarshal([]byte(out.String()), &decoded); err != nil || decoded != text {
		t.Errorf("%s decodes to %q (%v), want the original text", &out, decoded, err)
	}
}
