package checklog

import (
	"slices"
	"testing"

	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

func mailboxToken(epoch risk.Epoch, value byte) risk.TokenLookup {
	return risk.TokenLookup{Kind: risk.KindEmail, Epoch: epoch, Token: risk.Token{byte(epoch), value}}
}

func TestTokensPairByKindAndPosition(t *testing.T) {
	oldA, oldB, newA, newB := mailboxToken(1, 'a'), mailboxToken(1, 'b'), mailboxToken(2, 'a'), mailboxToken(2, 'b')
	domain := risk.TokenLookup{Kind: risk.KindDomain, Epoch: 2}
	for name, c := range map[string]struct {
		subject  []risk.TokenLookup
		isPaired bool
	}{
		"alternating epochs": {[]risk.TokenLookup{domain, newA, oldA, newB, oldB}, true},
		"epoch by epoch":     {[]risk.TokenLookup{oldA, oldB, newA, newB}, true},
		"a token is missing": {[]risk.TokenLookup{newA, newB, oldB}, false},
		"another kind":       {[]risk.TokenLookup{domain, oldB}, false},
	} {
		got, isPaired := NewerToken(c.subject, slices.Index(c.subject, oldB))
		if isPaired != c.isPaired || isPaired && got != newB {
			t.Errorf("%s: got %v, %t", name, got, isPaired)
		}
	}
}

func TestExtendedNoteKeepsItsIdentityAndSizeLimit(t *testing.T) {
	pairs := Pairs{mailboxToken(1, 'a'): mailboxToken(2, 'a'), mailboxToken(2, 'a'): mailboxToken(3, 'a')}
	for count, want := range map[int]int{1: 3, risk.MaxTokenLookups - 1: risk.MaxTokenLookups} {
		note := &store.PaymentNote{
			Transaction: "T-1", Asked: slices.Repeat([]risk.TokenLookup{mailboxToken(1, 'a')}, count),
			Subjects: []store.NoteSubject{{Kind: risk.KindEmail, Role: risk.RolePayee, Asked: count}},
		}
		identity := note.Identity()
		pairs.Extend(note)
		if len(note.Asked) != want || note.Subjects[0].Asked != want || note.Identity() != identity {
			t.Errorf("got %d tokens and identity %x, want %d and %x", len(note.Asked), note.Identity(), want, identity)
		}
		if pairs.Extend(note) {
			t.Error("a second call added tokens")
		}
	}
}
