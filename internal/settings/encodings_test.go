package settings_test

import (
	"strings"
	"testing"

	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"

	"github.com/risknet/risknet/internal/settings"
)

func TestSettingsAreReadInAllEncodings(t *testing.T) {
	const text = "# 等待时间\ntext: 示例\nwait: 5s\nlist: [a, b]\n"
	for name, encode := range map[string]func(string) (string, error){
		"a byte order mark":    func(s string) (string, error) { return "\ufeff" + s, nil },
		"lines end with CR LF": func(s string) (string, error) { return strings.ReplaceAll(s, "\n", "\r\n"), nil },
		"lines end with CR":    func(s string) (string, error) { return strings.ReplaceAll(s, "\n", "\r"), nil },
		"UTF-16":               unicode.UTF16(unicode.LittleEndian, unicode.UseBOM).NewEncoder().String,
		"GB 18030":             simplifiedchinese.GB18030.NewEncoder().String,
	} {
		encoded, err := encode(text)
		if err != nil {
			t.Fatal(err)
		}
		text, err := settings.Read(strings.NewReader(encoded), settings.MaxBytes)
		if err != nil {
			t.Fatal(err)
		}
		got := defaults()
		if err := settings.Decode(text, &got); err != nil || got.Text != "示例" || got.Wait.Seconds() != 5 || len(got.List) != 2 {
			t.Errorf("%s: got %+v, error %v", name, got, err)
		}
	}
}
