package exceptions

import (
	"testing"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

func TestRenewalKeepsTheStartOfAnException(t *testing.T) {
	node, peer := newTestNode(t), newTestNode(t)
	node.checker.ApplyBatch(check.Batch{Version: 1, Head: risk.Head{Size: 8}})
	node.addException(risk.KindPhone, "+8613800138000", risk.DelaySettlement)

	// Another node renews it after a key rotation, and restarts.
	peer.fetchFrom(node)
	peer.now = node.now.Add(time.Minute)
	peer.epochs.Live = append(peer.epochs.Live, risk.OpenEpoch{Epoch: 2})
	renewed := peer.addExceptionInAllEpochs(risk.KindPhone, "+8613800138000")
	peer.mustOpen()
	for _, token := range renewed.Tokens {
		if e := peer.currentSet().Lookup(tokenKey(risk.KindPhone, token)); e.Leaf != 7 || e.Since != node.now.UnixMilli() {
			t.Errorf("epoch %d: got the leaf %d and the start %d, want those of the first exception", token.Epoch, e.Leaf, e.Since)
		}
	}
}

func TestLateRenewalKeepsTheStartOnlyWithTheSameAdvice(t *testing.T) {
	for advice, wantAge := range map[risk.Advice]time.Duration{risk.DelaySettlement: 48 * time.Hour, risk.Observe: 0} {
		node := newTestNode(t)
		node.addException(risk.KindPhone, "+8613800138000", risk.DelaySettlement)
		node.now = node.now.Add(48 * time.Hour)
		node.set = node.set.Pruned(node.now.UnixMilli())
		added := node.addException(risk.KindPhone, "+8613800138000", advice)
		e := node.currentSet().Lookup(tokenKey(risk.KindPhone, added.Tokens[0]))
		if age := node.now.Sub(time.UnixMilli(e.Since)); age != wantAge {
			t.Errorf("%s: the exception started %v ago, want %v", advice, age, wantAge)
		}
	}
}
