package usecase

import (
	"slices"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestCardCopyComesFromTheSameChange(t *testing.T) {
	exception := func(kind string, changedAt int64) *apiv1.Override {
		return &apiv1.Override{Kind: kind, Advice: "allow", Tokens: []*apiv1.AskedListing{{Epoch: 1}}, Origin: &apiv1.OverrideOrigin{AtMs: changedAt}}
	}
	all := []*apiv1.Override{exception("account", 1), exception("card", 1), exception("card", 2), exception("card", 1)}
	if got := CardCopiesOf(all[0], all[:3]); !slices.Equal(got, all[1:2]) {
		t.Errorf("got %v, want the first card", got)
	}
	if got := CardCopiesOf(all[0], all); got != nil {
		t.Errorf("with two cards in one change: got %v, want none", got)
	}
}
