package messages

import (
	"fmt"
	"testing"
	"time"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
)

// A client can request holds (payout stops) for thousands of purchase orders. The cost of a request
// must not grow with the number of earlier requests.
func TestLookupByOrderReadsNoOtherRequests(t *testing.T) {
	box, count := newTestBox(t), 500
	for i := range count {
		box.put(box.message(i+1, wallet, acquirer, partner.Ask))
	}
	for range 2 {
		examined := 0
		found := box.ThreadsOfOrder(fmt.Sprint("A-", count/2), wallet, func(*apiv1.PartnerMessage) bool { examined++; return true })
		if len(found) != 1 || examined != 1 {
			t.Errorf("%d requests about the order were found after reading %d, want 1 and 1", len(found), examined)
		}
		box.reopen()
	}
	_, last := box.UndeliveredSince(wallet, 0)
	box.put(box.message(count+1, wallet, acquirer, partner.Ask), box.message(count+2, acquirer, wallet, partner.Ask))
	undelivered, next := box.UndeliveredSince(wallet, last)
	if len(undelivered) != 1 || len(undelivered[acquirer]) != 1 || undelivered[acquirer][0].Orders[0] != fmt.Sprint("A-", count+1) {
		t.Errorf("the new undelivered messages are %v", undelivered)
	}
	if undelivered, _ = box.UndeliveredSince(wallet, next); len(undelivered) != 0 {
		t.Errorf("undelivered messages are returned twice: %v", undelivered)
	}
	box.now = box.now.Add(partner.Retention + partner.WarningAnswerPeriod + 100*time.Hour)
	box.tick()
	box.now = box.now.Add(partner.Retention + time.Hour)
	if box.tick(); len(box.orders) != 0 {
		t.Errorf("%d deleted orders are still in the index", len(box.orders))
	}
}
