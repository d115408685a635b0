package textform_test

import (
	"bytes"
	"testing"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"

	"github.com/risknet/risknet/internal/textform"
)

var samples = []string{
	"# 夜间大额付款需要验证\nname: 示例\nreason: {en: large at night, zh: 夜间大额}\n",
	"name\n李", "name\r\n张三\r\n", "name\nTCL集团\n", "姓名\n劉德華\n", "name\n王䶮\n", "name\n𠮷田\n",
}

func encode(t *testing.T, in encoding.Encoding, text string) []byte {
	t.Helper()
	encoded, err := in.NewEncoder().Bytes([]byte(text))
	if err != nil {
		t.Fatal(err)
	}
	return encoded
}

func TestEachEncodingGivesTheSameText(t *testing.T) {
	for name, in := range map[string]encoding.Encoding{
		"UTF-8":              encoding.Nop,
		"UTF-8 with a mark":  unicode.UTF8BOM,
		"UTF-16":             unicode.UTF16(unicode.LittleEndian, unicode.UseBOM),
		"UTF-16, big-endian": unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
		"GB 18030":           simplifiedchinese.GB18030,
	} {
		for _, sample := range samples {
			if got, err := textform.AsUTF8(encode(t, in, sample)); string(got) != sample || err != nil {
				t.Errorf("%s: got %q and %v, want %q", name, got, err, sample)
			}
		}
	}
}

func TestHeadMayEndInsideACharacter(t *testing.T) {
	for want, in := range map[string]encoding.Encoding{textform.UTF8: encoding.Nop, textform.GB18030: simplifiedchinese.GB18030} {
		text := encode(t, in, "姓名\n𠮷田")
		for end := bytes.IndexByte(text, '\n'); end <= len(text); end++ {
			if got, _, _ := textform.Detect(text[:end]); got != want {
				t.Errorf("%q: got %s, want %s", text[:end], got, want)
			}
		}
	}
}

func TestMarkDecides(t *testing.T) {
	inGB18030 := encode(t, simplifiedchinese.GB18030, "张三\n")
	if got, _ := textform.AsUTF8(append([]byte("\ufeff"), inGB18030...)); !bytes.Equal(got, inGB18030) {
		t.Errorf("got %q, want the invalid bytes", got)
	}
}

func TestUTF16WithoutAMarkIsRefused(t *testing.T) {
	for _, order := range []unicode.Endianness{unicode.LittleEndian, unicode.BigEndian} {
		for _, sample := range samples[:4] {
			if got, err := textform.AsUTF8(encode(t, unicode.UTF16(order, unicode.IgnoreBOM), sample)); err == nil {
				t.Errorf("got %q, want an error", got)
			}
		}
	}
}

func TestLatin1AndDamagedTextIsUnchanged(t *testing.T) {
	texts := [][]byte{[]byte("a"), []byte("\xff"), []byte("a\x00\nb\n\x00\x00\x00")}
	for _, name := range []string{"Müller", "MÜLLER", "João Silva", "Émile Zola", "Conceição", "bücher.example", "déjà vu"} {
		texts = append(texts, encode(t, charmap.Windows1252, "name\n"+name+"\n"))
	}
	for _, text := range texts {
		if got, err := textform.AsUTF8(text); !bytes.Equal(got, text) || err != nil {
			t.Errorf("%q: got %q and %v", text, got, err)
		}
	}
}

func FuzzValidUTF8IsUnchanged(f *testing.F) {
	f.Add([]byte(samples[0]))
	f.Add([]byte("\xff\xfea\x00"))
	f.Fuzz(func(t *testing.T, text []byte) {
		got, err := textform.AsUTF8(text)
		if err == nil && utf8.Valid(text) && !bytes.Equal(got, bytes.TrimPrefix(text, []byte("\ufeff"))) {
			t.Fatalf("%q was changed to %q", text, got)
		}
	})
}
