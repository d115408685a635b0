package signing

import "testing"

func TestOnlyTheChangedWordsOfARuleAreMarked(t *testing.T) {
	show := func(spans []Span) (text string) {
		for _, span := range spans {
			if span.IsChanged {
				span.Text = "[" + span.Text + "]"
			}
			text += span.Text
		}
		return text
	}
	for _, c := range [][4]string{
		{"a.b > 5000 && c && d == 1", "a.b >= 50000 && c && d == 2", "a.b [>] [5000] && c && d == [1]", "a.b [>=] [50000] && c && d == [2]"},
		{"a && b", "a && !b", "a && b", "a && [!]b"},
		{"金额过大", "金额过小", "金额过[大]", "金额过[小]"},
		{"", "a new rule", "", "a new rule"},
	} {
		if before, after := markChanges(c[0], c[1]); show(before) != c[2] || show(after) != c[3] {
			t.Errorf("got %q and %q, want %q", show(before), show(after), c[2:])
		}
	}
}
