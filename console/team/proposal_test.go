package team

import "testing"

func TestNotesLoseOnlyIdentifiers(t *testing.T) {
	for note, want := range map[string]string{
		"Use 5000/day or 20000/week instead":       "Use 5000/day or 20000/week instead",
		"ticket 88812/A, 0103/770001, 13800138000": "ticket 88812/A, ***, 13*******00",
		"shop 880001, file 2026/117":               "shop ***, file 2026/117",
	} {
		if got := MaskNote(note, "0102/880001"); got != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}
}
