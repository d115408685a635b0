package root

import (
	"testing"
	"unicode/utf8"
)

func TestWrapKeepsWordsAndMarksTogether(t *testing.T) {
	got := wrapChinese("名单记录，可用 --dry-run 试运行（不会报送）。", 8)
	if want := "名单记录，\n可用\n--dry-run\n试运行（不\n会报送）。"; got != want || !utf8.ValidString(got) {
		t.Errorf("got %q, want %q", got, want)
	}
}
