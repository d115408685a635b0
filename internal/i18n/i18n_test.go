package i18n

import (
	"fmt"
	"regexp"
	"slices"
	"strings"
	"testing"
	"unicode/utf8"
)

// formatVerbs finds the arguments of a format. A translation may reorder them by their index.
var formatVerbs = regexp.MustCompile(`%(?:\[\d+\])?([dsqv])`)

func verbsOf(format string) (verbs []string) {
	for _, match := range formatVerbs.FindAllStringSubmatch(format, -1) {
		verbs = append(verbs, match[1])
	}
	slices.Sort(verbs)
	return verbs
}

// avoidedWords maps a word to the one that docs/glossary.md has for the same thing.
var avoidedWords = map[string]string{"你": "您", "回溯预警": "回溯提醒", "指令": "命令", "待授权": "待签"}

func TestEachTextHasOneTranslationWithItsArguments(t *testing.T) {
	entries, err := Entries()
	if err != nil || len(entries) == 0 {
		t.Fatalf("%d entries, %v", len(entries), err)
	}
	places := map[Key]string{}
	for _, entry := range entries {
		if other, isRepeated := places[entry.Key]; isRepeated {
			t.Errorf("%s: %s has the same text", entry.Place, other)
		}
		places[entry.Key] = entry.Place
		if entry.Chinese == "" || entry.Key.Chinese() != entry.Chinese {
			t.Errorf("%s: there is no translation", entry.Place)
		}
		if got, want := verbsOf(entry.Chinese), verbsOf(entry.English); !slices.Equal(got, want) {
			t.Errorf("%s: the translation has the arguments %q, but the English has %q", entry.Place, got, want)
		}
		for avoided, preferred := range avoidedWords {
			if strings.Contains(entry.Chinese, avoided) {
				t.Errorf("%s: write %s, not %s", entry.Place, preferred, avoided)
			}
		}
	}
}

func TestUnknownTextStaysEnglish(t *testing.T) {
	if got := (Key{English: "no such text"}).Chinese(); got != "no such text" {
		t.Errorf("got %q", got)
	}
}

func TestPOFileIsRead(t *testing.T) {
	const text = "msgid \"\"\nmsgstr \"Language: zh_CN\\n\"\n\n# comment\nmsgctxt \"verb\"\nmsgid \"\"\n\"list \"\n\"\\\"it\\\"\"\nmsgstr \"列入\"\r\nmsgid \"list\"\nmsgstr \"名单\""
	want := []Entry{{Key{"verb", `list "it"`}, "列入", "a.po:5"}, {Key{"", "list"}, "名单", "a.po:10"}}
	if got, err := parsePO("a.po", text); err != nil || !slices.Equal(got, want) {
		t.Errorf("got %q, %v", got, err)
	}
	for _, bad := range []string{`"text"`, `msgstr "a"`, `msgid "a"`, "msgid \"a\"\nmsgid \"b\"", "msgid \"a\"\nmsgstr \"b\"c\"", "msgid \"a\"\nmsgid_plural \"b\"", "msgid"} {
		if entries, err := parsePO("a.po", bad); err == nil || !strings.HasPrefix(err.Error(), "a.po:") {
			t.Errorf("%q gives %q, %v", bad, entries, err)
		}
	}
}

func FuzzPO(f *testing.F) {
	f.Add("msgctxt \"a\"\nmsgid \"b\"\n\"c\"\nmsgstr \"名单\"\n")
	f.Fuzz(func(t *testing.T, text string) {
		entries, _ := parsePO("a.po", text)
		written := "msgid \"\"\nmsgstr \"\"\n"
		for _, entry := range entries {
			written += fmt.Sprintf("msgctxt %q\nmsgid %q\nmsgstr %q\n", entry.Context, entry.English, entry.Chinese)
		}
		again, err := parsePO("a.po", written)
		if err != nil || !slices.EqualFunc(entries, again, func(a, b Entry) bool { return a.Key == b.Key && a.Chinese == b.Chinese }) {
			t.Fatalf("%q becomes %q, %v", entries, again, err)
		}
	})
}

func TestWrapKeepsWordsAndMarksTogether(t *testing.T) {
	got := Wrap("名单记录，可用 --dry-run 试运行（不会报送）。", 8)
	if want := "名单记录，\n可用\n--dry-run\n试运行（不\n会报送）。"; got != want || !utf8.ValidString(got) {
		t.Errorf("got %q, want %q", got, want)
	}
}
