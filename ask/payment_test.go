package ask

import (
	"strings"
	"testing"
)

func TestPaymentWithoutAnIDGetsARandomOne(t *testing.T) {
	for _, id := range []string{"", " ", "000", "NULL", "-1"} {
		a, b := Payment{TransactionID: id, Amount: 100}, Payment{TransactionID: id, Phase: "in"}
		a.ensureID()
		b.ensureID()
		if !strings.HasPrefix(a.TransactionID, "auto-") || !strings.HasPrefix(b.TransactionID, "auto-") || a.TransactionID == b.TransactionID {
			t.Errorf("%q: got %q and %q, want two different ids", id, a.TransactionID, b.TransactionID)
		}
	}
	for _, p := range []Payment{{TransactionID: "T-0", Amount: 100}, {}} {
		want := p.TransactionID
		if p.ensureID(); p.TransactionID != want {
			t.Errorf("got the id %q, want %q", p.TransactionID, want)
		}
	}
}
