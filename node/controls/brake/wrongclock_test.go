package brake

import (
	"testing"
	"time"

	"github.com/risknet/risknet/internal/sys/trustedtime"
)

func TestClockThatIsAheadForgetsNoPayers(t *testing.T) {
	node := newTestNode(t)
	start, payer := node.now, &newQuery(1).Subjects[0]
	node.env.TrustedTime = trustedtime.Open(t.TempDir(), node.env.Now, node.Log)
	node.simulateAllowedPayments(0, 100)
	node.now = start.Add(250 * 24 * time.Hour)
	node.updateOnce()
	if !node.payers.has(payer) {
		t.Fatal("a payer was forgotten by an unconfirmed clock")
	}
	node.TrustedTime.Confirm(node.now, 0)
	node.updateOnce()
	if node.payers.has(payer) {
		t.Error("a payer is still known after 250 days")
	}
}
