package decisions

import (
	"bytes"
	"strings"
	"testing"

	"github.com/risknet/risknet/risk"
)

func TestPaymentIsMaskedWhenStoredWithoutAllocating(t *testing.T) {
	const card = "6225883344183558"
	for _, channel := range []string{"qr", "10000001", card, strings.Repeat("x", maxTextBytes-12) + card} {
		var e encoder
		payment := &risk.Payment{Channel: channel, Scene: "卡号" + card}
		allocations := testing.AllocsPerRun(10, func() {
			e.data = e.data[:0]
			e.writePayment(payment)
		})
		if allocations > 0 || bytes.Contains(e.data, []byte(card[:6])) || payment.Channel != channel {
			t.Errorf("%q: %g allocations; stored %q", channel, allocations, e.data)
		}
		if !strings.Contains(channel, card) && !bytes.Contains(e.data, []byte(channel)) {
			t.Errorf("the channel %q was changed: %q", channel, e.data)
		}
	}
}

func TestRepeatedOutcomeMatchesItsUnmaskedNote(t *testing.T) {
	if !isSameNote("卡号6225881379663916已挂失", "卡号62************16已挂失") || isSameNote("lost", "stolen") {
		t.Error("a note must equal its masked form, and no other note")
	}
}
