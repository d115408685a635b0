package ownlists

import (
	"fmt"
	"slices"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// Each letter is an identifier. The earlier import was made at the time 5, and its entries end at 100.
func TestRepeatedImportKeepsOneCopy(t *testing.T) {
	const file = "black: phone"
	for name, c := range map[string]struct {
		source, advice, letters string
		endsAt                  int64
		want                    string // the entries that are taken over, if the earlier import is replaced
	}{
		"the same file":               {file, "deny", "abcd", 200, "[]"},
		"a row has left":              {file, "deny", "abce", 200, "[d 100 5]"},
		"a shorter life":              {file, "deny", "abc", 50, "[abcd 100 5]"},
		"a chosen expiry":             {file, "deny", "abc", 50, "[d 100 5]"},
		"a chosen expiry for one row": {file, "deny", "a", 50, "[bcd 100 5]"},
		"a chosen, later expiry":      {file, "deny", "a", 200, "apart"},
		"little in common":            {file, "deny", "axyz", 200, "apart"},
		"other advice":                {file, "step_up", "abcd", 200, "apart"},
		"an interim block":            {"unconfirmed-01020304: phone", "deny", "abcd", 200, "apart"},
		"a single entry, again":       {"single/0123456789abcdef: phone", "deny", "abcd", 200, "apart"},
	} {
		uploadOf := func(id, advice, letters string, endsAt int64) *upload {
			u := &upload{list: &apiv1.OwnList{Id: id, Source: c.source, Advice: advice, AtMs: 5}}
			group := &apiv1.OwnListGroup{Kind: "phone", ExpiresAtMs: endsAt}
			for _, letter := range []byte(letters) {
				token := risk.Token{letter}
				group.Tokens = append(group.Tokens, token[:]...)
			}
			if err := u.store(&apiv1.OwnListPart{Groups: []*apiv1.OwnListGroup{group}}); err != nil {
				t.Fatal(err)
			}
			return u
		}
		old, u := uploadOf("old", "deny", "abcd", 100), uploadOf("new", c.advice, c.letters, c.endsAt)
		u.hasChosenExpiry = strings.HasPrefix(name, "a chosen")
		s := stored{lists: []*apiv1.OwnList{old.list}, parts: map[string][]string{"old": old.parts}}
		if _, err := s.recordsFor(u, 10); err != nil {
			t.Fatal(err)
		}
		var taken []string
		for _, group := range groupsOf(u.list, map[string][]string{"new": u.parts[1:]}) {
			var letters strings.Builder
			for _, token := range group.Tokens {
				letters.WriteByte(token[0])
			}
			taken = append(taken, fmt.Sprint(letters.String(), " ", group.Expires, " ", group.Since))
		}
		got := fmt.Sprint(taken)
		if !slices.Contains(u.list.Replaces, "old") && len(taken) == 0 {
			got = "apart"
		}
		if got != c.want || int(u.list.Parts) != len(u.parts) {
			t.Errorf("%s: got %s in %d parts, want %s", name, got, u.list.Parts, c.want)
		}
	}
}
