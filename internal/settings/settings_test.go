package settings_test

import (
	"bytes"
	"reflect"
	"strings"
	"testing"
	"time"

	"pgregory.net/rapid"

	"github.com/risknet/risknet/internal/settings"
)

// sample has a field of each type.
type sample struct {
	Text            string            `yaml:"text"`
	TextWithDefault string            `yaml:"usual"`
	List            []string          `yaml:"list"`
	On              bool              `yaml:"on"`
	Wait            time.Duration     `yaml:"wait"`
	Count           int               `yaml:"count"`
	Small           uint16            `yaml:"small"`
	Shares          map[string]uint16 `yaml:"shares"`
	Pairs           []pair            `yaml:"pairs"`
	Section         struct {
		Inner uint32 `yaml:"inner"`
	} `yaml:"section"`
}

type pair struct {
	Code uint16 `yaml:"code"`
}

func defaults() sample { return sample{TextWithDefault: "usual", Wait: time.Second, Count: 7} }

func TestDecodeAcceptsUnambiguousValues(t *testing.T) {
	for text, applyChanges := range map[string]func(*sample){
		"":                                 func(*sample) {},
		"# text: x\n":                      func(*sample) {},
		"---\ntext: x\n---\n":              func(s *sample) { s.Text = "x" },
		"text: 0012":                       func(s *sample) { s.Text = "0012" },
		"text: 12345678901234567890123e4":  func(s *sample) { s.Text = "12345678901234567890123e4" },
		"text: 2026-01-01":                 func(s *sample) { s.Text = "2026-01-01" },
		"text: 'true'":                     func(s *sample) { s.Text = "true" },
		"text:":                            func(*sample) {},
		"usual:\nwait: ~\ncount:\non:":     func(*sample) {},
		"usual: ''":                        func(s *sample) { s.TextWithDefault = "" },
		"list: [a, 5]":                     func(s *sample) { s.List = []string{"a", "5"} },
		"list: a, b":                       func(s *sample) { s.List = []string{"a, b"} },
		"list:\n# - a\n":                   func(*sample) {},
		"on: yes":                          func(s *sample) { s.On = true },
		"on: 'true'":                       func(s *sample) { s.On = true },
		"on: Off":                          func(*sample) {},
		"wait: 1h30m":                      func(s *sample) { s.Wait = 90 * time.Minute },
		"wait: 0":                          func(s *sample) { s.Wait = 0 },
		"count: '12'":                      func(s *sample) { s.Count = 12 },
		"count: 1_000":                     func(s *sample) { s.Count = 1000 },
		"count: 0x10":                      func(s *sample) { s.Count = 16 },
		"count: 2.147483648e+09":           func(s *sample) { s.Count = 1 << 31 },
		"count: 256.0":                     func(s *sample) { s.Count = 256 },
		"count: -3":                        func(s *sample) { s.Count = -3 },
		"shares: {a: 1}":                   func(s *sample) { s.Shares = map[string]uint16{"a": 1} },
		"pairs: [{code: 3}]":               func(s *sample) { s.Pairs = []pair{{3}} },
		"section:":                         func(*sample) {},
		"section:\n  # inner: 3\n":         func(*sample) {},
		"section: {}":                      func(*sample) {},
		"text: &a x\nusual: *a":            func(s *sample) { s.Text, s.TextWithDefault = "x", "x" },
		"section: {inner: 3}\non: &b true": func(s *sample) { s.Section.Inner, s.On = 3, true },
	} {
		got, want := defaults(), defaults()
		applyChanges(&want)
		if err := settings.Decode([]byte(text), &got); err != nil || !reflect.DeepEqual(got, want) {
			t.Errorf("%q\ngot  %+v, %v\nwant %+v", text, got, err, want)
		}
	}
}

func TestDecodeRejectsAmbiguousValues(t *testing.T) {
	for text, want := range map[string]string{
		"wait: 5":                       "line 1: wait: 5 has no unit; write 5s for seconds, or 5m for minutes",
		"wait: '5'":                     "wait: 5 has no unit",
		"wait: 5000000000":              "wait: 5000000000 has no unit; if you mean nanoseconds, write 5s",
		"wait: soon":                    "wait: soon is not a duration; write a number followed by h, m, s or ms",
		"wait: 30d":                     "wait: 30d is not a duration",
		"wait: true":                    "wait: true is not a duration",
		"on: 7":                         "on: 7 is neither true nor false",
		"on: maybe":                     "on: maybe is neither true nor false",
		"text: true":                    "text: true is a boolean in YAML; to use it as a string, put it in quotes",
		"text: [a]":                     "text: expected a single value, not a list",
		"text: {a: b}":                  "text: expected a single value, not nested keys",
		`text: "a\nb"`:                  "has a line break",
		"text: !include b":              "the YAML tag !include is not supported",
		"count: 2.5":                    "count: 2.5 is not a whole number",
		"count: 1.000":                  "count: 1.000 is not a whole number",
		"count: 010":                    "count: 010 begins with 0",
		"count: many":                   "count: many is not a whole number",
		"count: true":                   "count: true is not a whole number",
		"count: 99999999999999999999":   "out of range",
		"small: 65536":                  "small: 65536 is out of range",
		"small: -1":                     "small: -1 is negative",
		"small: 0.5":                    "small: 0.5 is not a whole number",
		"small: .inf":                   "is not a whole number",
		"list: [a, [b]]":                "list[1]: expected a single value, not a list",
		"list: [a, '']":                 "list[1]: this list item is empty",
		"list: {a: b}":                  "list: must be a list; write it as [a, b]",
		"list: &a [*a]":                 "list[0]: expected a single value, not a list",
		"section: 5":                    "section: must be a section, not a value; write its settings below it",
		"section: []":                   "section: must be a section",
		"section.inner: 5":              "section.inner: keys cannot contain dots; write `section:` on its own line and indent the rest below it",
		"txt: x":                        "txt is not a known key; use text, usual,",
		"section: {iner: 5}":            "section.iner is not a known key; use inner",
		"text: a\ntext: b":              "line 2: text: this key is set twice, first on line 1; remove one of the two",
		"section: {inner: 1, inner: 2}": "section.inner: this key is set twice",
		"shares: {a: 1, a: 2}":          "shares.a: this key is set twice",
		"section: {<<: {inner: 1}}":     "a key must be a word, not <<",
		"? [a]\n: b":                    "a key must be a word",
		"- text: a":                     "line 1: expected settings",
		"hello":                         "expected settings",
		"text: a\n---\ntext: b":         "line 3: found a second YAML document",
		"text: [":                       "use YAML, with one `key: value` pair per line",
		"text: *nobody":                 "unknown anchor",
		strings.Repeat("[", 50_000):     "exceeded max depth",
		"text: a\n" + strings.Repeat("x", 500) + ": 1": "x… is not a known key",
	} {
		s := defaults()
		err := settings.Decode([]byte(text), &s)
		if err == nil || !strings.Contains(err.Error(), want) || strings.Contains(err.Error(), "\n") || len(err.Error()) > 400 {
			t.Errorf("%.60q: got %.500v, want %q in one line", text, err, want)
		}
	}
}

func TestSetReadsEnvironmentVariables(t *testing.T) {
	s := defaults()
	for _, v := range [][2]string{{"list", "a, b"}, {"section.inner", "5"}, {"text", "true"}, {"wait", "5s"}, {"on", "1"}, {"usual", ""}} {
		if err := settings.Set(&s, v[0], v[1]); err != nil {
			t.Errorf("%v: %v", v, err)
		}
	}
	want := sample{Text: "true", List: []string{"a", "b"}, On: true, Wait: 5 * time.Second, Count: 7}
	want.Section.Inner = 5
	if !reflect.DeepEqual(s, want) {
		t.Errorf("got %+v, want %+v", s, want)
	}
	if err := settings.Set(&s, "list", `["a, b", c]`); err != nil || !reflect.DeepEqual(s.List, []string{"a, b", "c"}) {
		t.Errorf("list in YAML syntax: got %q, %v", s.List, err)
	}
	if err := settings.Set(&s, "list", ""); err != nil || s.List != nil {
		t.Errorf("empty list: got %q, %v", s.List, err)
	}
	for _, v := range [][3]string{{"wait", "5", "wait: 5 has no unit"}, {"list", "a,,b", "list[1]: this list item is empty"}, {"count", "", "count: "}, {"list", "[a", "list: "}, {"no.key", "1", "is not a known key"}} {
		if err := settings.Set(&s, v[0], v[1]); err == nil || !strings.Contains(err.Error(), v[2]) {
			t.Errorf("%v: %v", v, err)
		}
	}
}

func TestLongFileIsRefused(t *testing.T) {
	if text, err := settings.Read(strings.NewReader("12345"), 5); err != nil || string(text) != "12345" {
		t.Errorf("a text of 5 bytes with the limit 5: %q, %v", text, err)
	}
	if _, err := settings.Read(strings.NewReader("123456"), 5); err == nil || !strings.Contains(err.Error(), "limit of 5 bytes") {
		t.Errorf("a text of 6 bytes with the limit 5: %v", err)
	}
	if _, err := settings.ReadFile("/dev/zero", 1000); err == nil || !strings.Contains(err.Error(), "limit of 1000 bytes") {
		t.Errorf("endless file: got error %v, want the size limit", err)
	}
}

// Expanding nested lists of aliases would turn these few lines into billions of items.
func TestAliasesAreNotExpanded(t *testing.T) {
	aliasText := "text: &a [x, x, x, x, x, x, x, x, x, x]\n"
	for c := 'a'; c < 'j'; c++ {
		aliasText += string(c+1) + ": &" + string(c+1) + " [" + strings.Repeat("*"+string(c)+", ", 10) + "]\n"
	}
	for _, text := range []string{aliasText, strings.Replace(aliasText, "text:", "list:", 1), "list: &a [[*a, *a], [*a, *a]]", "pairs: &a [*a, *a]", "section: &a {inner: *a}"} {
		s, start := defaults(), time.Now()
		if err := settings.Decode([]byte(text), &s); err == nil || time.Since(start) > time.Minute {
			t.Errorf("%.40q: %v after %v", text, err, time.Since(start))
		}
	}
}

func TestEncodedSettingsAreDecodedUnchanged(t *testing.T) {
	word := rapid.OneOf(rapid.SampledFrom([]string{"", "null", "~", "true", "no", "5", "0x1", "1e3", "<<", "- a", "a: b", "#", "*a", "&a", "!b", "\xff", "[", " a ", "'", `"`, "é中文"}),
		rapid.StringMatching(`[ -~]{0,12}`))
	rapid.Check(t, func(t *rapid.T) {
		s := sample{Text: word.Draw(t, "text"), TextWithDefault: word.Draw(t, "usual"), On: rapid.Bool().Draw(t, "on"),
			Wait: time.Duration(rapid.Int64().Draw(t, "wait")), Count: rapid.Int().Draw(t, "count"), Small: rapid.Uint16().Draw(t, "small")}
		s.Section.Inner = rapid.Uint32().Draw(t, "inner")
		for _, item := range rapid.SliceOfN(word, 0, 3).Draw(t, "list") {
			if item != "" {
				s.List = append(s.List, item)
			}
		}
		text, err := settings.Encode(s, defaults())
		if err != nil {
			t.Fatal(err)
		}
		got := defaults()
		if err := settings.Decode(text, &got); err != nil || !reflect.DeepEqual(got, s) {
			t.Fatalf("%s\ngot  %+v, %v\nwant %+v", text, got, err, s)
		}
	})
}

func FuzzDecode(f *testing.F) {
	for _, text := range []string{"text: a\nlist: [b]\n", "section: {inner: 3}\nwait: 5s", "pairs: [{code: 1}]\nshares: {a: 2}", "text: &a x\nlist: [*a]", "---\n...\n", "? a\n: b", "text: |\n a"} {
		f.Add([]byte(text))
	}
	f.Fuzz(func(t *testing.T, text []byte) {
		s := defaults()
		if err := settings.Decode(text, &s); err != nil {
			if strings.Contains(err.Error(), "\n") {
				t.Fatalf("the error has several lines: %v", err)
			}
			return
		}
		first, err := settings.Encode(s, defaults())
		if err != nil {
			t.Fatal(err)
		}
		decoded := defaults()
		if err := settings.Decode(first, &decoded); err != nil {
			t.Fatalf("cannot decode the output of Encode: %v\n%s", err, first)
		}
		if second, err := settings.Encode(decoded, defaults()); err != nil || !bytes.Equal(first, second) {
			t.Fatalf("%s\nis read back as\n%s (%v)", first, second, err)
		}
	})
}
