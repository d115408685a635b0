package links

import (
	"testing"
	"time"

	"github.com/risknet/risknet/internal/sys/trustedtime"
)

func TestLinkOfExpiredCaseIsDeletedOnlyByAConfirmedClock(t *testing.T) {
	h := newTestHub(t)
	h.TrustedTime = trustedtime.Open(t.TempDir(), h.Now, h.Log)
	h.sendAnswer("yes", 2, "0203", h.creditCodeListing, 1)
	h.ledger.At = h.ledger.At.Add(8 * time.Hour)
	requireNoError(t, h.update())
	if len(h.selectLinks(nil)) != 1 {
		t.Fatal("the acquirer's answer was deleted by an unconfirmed clock")
	}
	h.TrustedTime.Confirm(h.Now(), 0)
	requireNoError(t, h.update())
	if links := h.selectLinks(nil); len(links) != 0 {
		t.Errorf("the case has expired, but its links remain: %v", links)
	}
}
