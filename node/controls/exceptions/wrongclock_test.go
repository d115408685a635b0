package exceptions

import (
	"testing"
	"time"

	"github.com/risknet/risknet/internal/sys/trustedtime"
	"github.com/risknet/risknet/risk"
)

func TestClockThatIsAheadLosesNoExceptions(t *testing.T) {
	const phone = "+8613800138000"
	node := newTestNode(t)
	start := node.now
	node.env.TrustedTime = trustedtime.Open(t.TempDir(), node.env.Now, node.Log)
	node.addException(risk.KindPhone, phone, risk.Deny)
	wantAdvice := func(when string, want risk.Advice) {
		t.Helper()
		if got := node.checkPayee("phone", phone).Advice; got != want {
			t.Errorf("%s: got %s, want %s", when, got, want)
		}
	}

	node.now = start.Add(8 * time.Hour)
	node.mustOpen()
	wantAdvice("with the wrong clock", risk.Allow)
	node.file.rewriteThreshold = 0 // the next change compacts the file
	node.addException(risk.KindPhone, "+8613900139000", risk.Deny)
	sibling := newTestNode(t)
	sibling.fetchFrom(node)

	node.now = start
	wantAdvice("after the clock was corrected", risk.Deny)
	sibling.fetchFrom(node)
	if copied := sibling.fetchFrom(node); copied != 0 {
		t.Errorf("the other node copies %d exceptions again", copied)
	}
	node.mustOpen()
	wantAdvice("after a restart", risk.Deny)
}
