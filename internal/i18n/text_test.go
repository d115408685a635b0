package i18n

import "testing"

// A pair may hold a user's own words, such as the note of a hold.
func TestPairIsNeverTakenForAKey(t *testing.T) {
	for _, words := range []string{"{urgent} call me", "interrupted", "100%"} {
		for _, text := range []Text{Pair(words, words), Pair(words, "")} {
			if text.String() != words || text.Chinese() != words {
				t.Errorf("%q became %q and %q", words, text, text.Chinese())
			}
		}
	}
}
