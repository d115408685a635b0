package exceptions

import (
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/duty"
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
		node.set.Store(node.currentSet().Pruned(node.now.UnixMilli()))
		added := node.addException(risk.KindPhone, "+8613800138000", advice)
		e := node.currentSet().Lookup(tokenKey(risk.KindPhone, added.Tokens[0]))
		if age := node.now.Sub(time.UnixMilli(e.Since)); age != wantAge {
			t.Errorf("%s: the exception started %v ago, want %v", advice, age, wantAge)
		}
	}
}

func TestLateExtensionOfAReleaseKeepsItsStart(t *testing.T) {
	node := newTestNode(t)
	node.checker.ApplyBatch(check.Batch{Version: 1, Head: risk.Head{Size: 8}, Protocol: risk.ProtocolVersion})
	tokens, start := []*apiv1.AskedListing{{Epoch: 1, Token: []byte("token of epoch 1")}}, node.now.UnixMilli()
	for range 2 {
		release := &apiv1.Override{Kind: "phone", Tokens: tokens, Advice: "allow", ListedAtLeaf: 5, Comment: "c", ExpiresAtMs: node.now.Add(time.Hour).UnixMilli()}
		if _, err := node.PutOverride(t.Context(), release); err != nil {
			t.Fatal(err)
		}
		if e := node.currentSet().Lookup(tokenKey(risk.KindPhone, tokens[0])); e.Since != start || e.Leaf != 5 {
			t.Errorf("the release starts at %d and leaf %d, want %d and 5", e.Since, e.Leaf, start)
		}
		node.now = node.now.Add(48 * time.Hour)
		node.set.Store(node.currentSet().Pruned(node.now.UnixMilli()))
	}
}

// A step that names an advice imports it for a listing that is older than the manual exception.
func TestOnlyNewAdviceIsStoredBesideAnException(t *testing.T) {
	for steps, want := range map[string]risk.Advice{
		"put deny":                 risk.Deny,
		"put deny put deny":        risk.Deny,
		"step_up put deny":         risk.Deny,
		"put rotate deny put":      risk.Deny,
		"rotate deny put":          0,
		"deny put deny":            0,
		"deny put put step_up":     0,
		"put deny remove put deny": 0,
		"allow deny":               risk.Deny,
		"step_up allow deny":       risk.Deny,
		"allow observe":            0,
		"deny allow deny":          0,
		"deny allow allow deny":    0,
	} {
		node := newTestNode(t)
		node.checker.ApplyBatch(check.Batch{Version: 1, Head: risk.Head{Size: 8}, Protocol: risk.FirstProtocolWithDuties})
		tokens := []*apiv1.AskedListing{{Epoch: 1, Token: []byte("token of epoch 1")}}
		for step := range strings.FieldsSeq(steps) {
			node.now = node.now.Add(time.Second)
			o := &apiv1.Override{Kind: "phone", Tokens: tokens, Comment: "c", ExpiresAtMs: node.now.Add(time.Hour).UnixMilli()}
			switch step {
			case "remove":
				node.removeException(o)
				continue
			case "rotate":
				tokens = []*apiv1.AskedListing{{Epoch: 2, Token: []byte("epoch 2 has this")}, tokens[0]}
				continue
			case "put":
				o.Advice = "delay_settlement"
			case "allow":
				o.Advice = step
			default:
				o.Advice, o.Reporter, o.ListedAtLeaf, o.Tokens = step, risk.ID{9}.String(), 5, tokens[:1]
			}
			if _, err := node.PutOverride(t.Context(), o); err != nil {
				t.Fatal(err)
			}
		}
		node.mustOpen()
		var got risk.Advice
		if e := node.currentSet().Lookup(check.Key{Kind: risk.KindPhone, Token: duty.SecondToken(risk.Token(tokens[0].Token))}); e != nil {
			got = e.Advice
		}
		if got != want {
			t.Errorf("%s: got %s beside the exception, want %s", steps, got, want)
		}
	}
}

func TestPutReturnsOnlyItsException(t *testing.T) {
	node := newTestNode(t)
	node.addException(risk.KindPhone, "+8613800138000", risk.Deny)
	added := node.addException(risk.KindPhone, "+8613800138001", risk.Allow)
	response, err := node.PutOverride(t.Context(), added)
	if got := response.GetOverrides(); err != nil || len(got) != 1 || got[0].Advice != "allow" || got[0].Origin == nil {
		t.Errorf("got %v, %v", got, err)
	}
}
