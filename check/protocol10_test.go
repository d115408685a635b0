package check

import (
	"crypto/sha256"
	"fmt"
	"math/rand/v2"
	"testing"

	"github.com/risknet/risknet/risk"
)

// The digests come from running this test, with situations_test.go, in the tree of v0.6.0, and of v0.7.0 for
// protocol 11.
func TestEarlierProtocolsDecideAsReleased(t *testing.T) {
	for protocol, want := range map[uint32]string{7: "36a2aac4c9be498f", 10: "37cf483dc9c25f40", 11: "e4cf4a20f9bf9b91"} {
		random, digest := rand.New(rand.NewPCG(1, uint64(protocol))), sha256.New()
		for range 8 {
			w := newWorld(t, random, protocol)
			for range 250 {
				s := randomSituation(random)
				s.hubRules, s.ownRules = random.IntN(2), random.IntN(2)
				s.isForeign, s.isSuspended = random.IntN(10) == 0, random.IntN(10) == 0
				s.payment.Channel = pick(random, "app", "pos", "pos", "misspelled")
				if protocol == 11 && random.IntN(3) == 0 {
					s.payment.Phase, s.payment.IsRefund = risk.PhasePost, random.IntN(2) == 0
				}
				digest.Write([]byte(describeDecision(w.check(s))))
			}
		}
		if got := fmt.Sprintf("%x", digest.Sum(nil)[:8]); got != want {
			t.Errorf("protocol %d: the decisions have the digest %s, but the release gives %s", protocol, got, want)
		}
	}
}
