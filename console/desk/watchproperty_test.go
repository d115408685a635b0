//go:build guides

package desk_test

import (
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
	"github.com/risknet/risknet/testnet/desktest"
)

type spelling struct {
	kind  risk.Kind
	value string
}

// withCheckDigit completes an identifier.
func withCheckDigit(kind risk.Kind, body string) string {
	for _, last := range "0123456789XABCDEFGHJKLMNPQRTUWY" {
		if _, err := token.Normalise(kind, body+string(last)); err == nil {
			return body + string(last)
		}
	}
	panic("no check digit fits " + body)
}

// spellingsOf returns ways to write the subject with a number.
func spellingsOf(n int) []spelling {
	card := withCheckDigit(risk.KindCard, fmt.Sprintf("622202381000%06d", n))
	code := withCheckDigit(risk.KindCompany, fmt.Sprintf("91330100MA0%06d", n))
	name := string(rune('a'+n%26)) + string(rune('a'+n/26)) + "son"
	return [][]spelling{
		{{risk.KindMerchant, fmt.Sprint("0102/", 4700+n)}, {risk.KindMerchant, fmt.Sprint("0177/", 4700+n)}},
		{{risk.KindAccount, "0102/" + card}, {risk.KindAccount, "0177/" + card}, {risk.KindAccount, "105/" + card}, {risk.KindCard, card}},
		{{risk.KindCompany, code}, {risk.KindAgent, code}, {risk.KindAgent, strings.ToLower(code)}},
		{{risk.KindCompany, "name/Café " + name + " Ltd"}, {risk.KindCompany, "name/Cafe " + name + " Ltd"}, {risk.KindAgent, "name/Café " + name + " Ltd"}},
		{{risk.KindPerson, "name/José " + name}, {risk.KindPerson, "name/Jose " + name}, {risk.KindPerson, "name/" + name + " Jose"}},
		{{risk.KindPerson, withCheckDigit(risk.KindPerson, fmt.Sprintf("11010519800101%03d", n))}},
	}[n%6]
}

// Subjects are listed before a merger of two codes, before a key rotation, before the watch, after it, or never.
func TestWatchFindsEveryListingThatACheckFinds(t *testing.T) {
	t.Parallel()
	for seed := range uint64(3) {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) { compareWatchWithChecks(t, seed) })
	}
}

func compareWatchWithChecks(t *testing.T, seed uint64) {
	const subjects = 60 // more than 20 from one reporter would share an entry
	reporters := []string{"hub", "member-1", "member-2"}
	site, random := desktest.New(t), rand.New(rand.NewPCG(seed, 0))
	var watched []spelling
	type table struct{ reporter, text string }
	var tables [5][]table
	for n := range subjects {
		all := spellingsOf(n)
		listed, when := all[random.IntN(len(all))], random.IntN(len(tables))
		tables[when] = append(tables[when], table{reporters[(n+n/6)%3], fmt.Sprintf("%s\n%s\n", listed.kind, listed.value)})
		watched = append(watched, all[random.IntN(len(all))])
	}
	list := func(when int) {
		for _, table := range tables[when] {
			site.Import(table.reporter, table.text)
		}
	}
	list(0)
	merged := risk.InstitutionCodeEntry{Kinds: risk.KindsWithCodes, Names: []risk.InstitutionName{{Name: "0102"}, {Name: "0177"}}}
	site.Decide(&risk.SetInstitutionCodes{Change: risk.InstitutionCodes{Version: 1, List: []risk.InstitutionCodeEntry{merged}}})
	list(1)
	site.RotateKey()
	list(2)
	site.Check("member-1", "merchant", desktest.Shop)
	acquirer, names := site.Client("member-1"), client.IdentifiersByToken{}
	for _, kind := range []risk.Kind{risk.KindMerchant, risk.KindCompany, risk.KindAgent, risk.KindPerson, risk.KindAccount, risk.KindCard} {
		var lines []string
		for _, s := range watched {
			if s.kind == kind {
				lines = append(lines, s.value)
			}
		}
		byToken, tokens, err := acquirer.NameSubjects(t.Context(), kind, strings.NewReader(strings.Join(lines, "\n")), func(_ int, err error) { t.Error(err) })
		site.Must(err)
		_, err = acquirer.WatchSubjects(t.Context(), kind, tokens)
		site.Must(err)
		maps.Copy(names, byToken)
	}
	list(3)

	var want []string
	for _, s := range watched {
		answer := site.Check("member-1", "payee."+s.kind.String(), s.value)
		if slices.ContainsFunc(answer.Reasons, func(r *apiv1.Reason) bool { return r.Listing != "" }) {
			want = append(want, s.value)
		}
	}
	slices.Sort(want)
	var got []string
	t.Cleanup(func() {
		t.Logf("seed %d: checks find %d subjects, and the inbox has %d entries", seed, len(want), len(got))
		if t.Failed() {
			t.Logf("checks: %q\ninbox: %q", want, got)
		}
	})
	await.Condition(t, "one entry for each subject that a check finds", func() bool {
		got = nil
		site.Must(acquirer.Inbox(t.Context(), 0, nil, func(e *apiv1.InboxEntry) error {
			if e.What == "subject_listed" {
				got = append(got, names.Lookup(e))
			}
			return nil
		}))
		slices.Sort(got)
		return len(want) > subjects/2 && slices.Equal(got, want)
	})
}
