package textform_test

import (
	"testing"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"

	"github.com/risknet/risknet/textform"
)

const sample = "# 夜间大额付款需要验证\nname: 示例\nreason: {en: large at night, zh: 夜间大额}\n"

func TestEachEncodingIsRecognised(t *testing.T) {
	for name, encoder := range map[string]encoding.Encoding{
		textform.UTF8: encoding.Nop, "UTF-8 with a BOM": unicode.UTF8BOM, "UTF-16 with a BOM": unicode.UTF16(unicode.LittleEndian, unicode.UseBOM),
		"UTF-16": unicode.UTF16(unicode.LittleEndian, unicode.IgnoreBOM), "UTF-16, big-endian": unicode.UTF16(unicode.BigEndian, unicode.UseBOM),
		textform.GB18030: simplifiedchinese.GB18030,
	} {
		encoded, err := encoder.NewEncoder().String(sample)
		if err != nil {
			t.Fatal(err)
		}
		if got := textform.AsUTF8([]byte(encoded)); string(got) != sample {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestUnknownEncodingIsUnchanged(t *testing.T) {
	french, err := charmap.Windows1252.NewEncoder().String("déjà vu, garçon, élève, forêt\n")
	if err != nil {
		t.Fatal(err)
	}
	for _, text := range []string{"", "a", french, "\xff", "\x01\x02"} {
		if got := textform.AsUTF8([]byte(text)); string(got) != text {
			t.Errorf("%q was changed to %q", text, got)
		}
	}
}

func FuzzDetect(f *testing.F) {
	f.Add([]byte(sample))
	f.Add([]byte("\xff\xfea\x00"))
	f.Fuzz(func(t *testing.T, text []byte) {
		if name, decoder := textform.Detect(text); (decoder == nil) != (name == textform.UTF8) {
			t.Fatalf("%s with decoder %v", name, decoder)
		}
		textform.AsUTF8(text)
	})
}
