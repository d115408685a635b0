//go:build guides

package testnet

import (
	"strings"
	"testing"

	"github.com/risknet/risknet/risk"
)

// theftSignalRules is a rule set that reads payer.signs_7d, a count of recent indications that the
// payer's card was stolen. Earlier releases do not support that variable.
const theftSignalRules = `
name: signs
on_error: {pre: step_up, in: step_up, post: observe}
rules:
  - {id: watched, phase: in, when: payer.signs_7d >= 1 && payer.excess > 250, advice: step_up, mode: shadow, reason: {en: Watched., zh: 关注。}}
`

func TestTheftSignalRulesRequireProtocol8(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 1, Tune: shortElections, Protocol: 7})
	author, twoKeyAuthor := n.hubAuthors()
	hub := n.client("hub", "")
	_, err := hub.PublishRules(n.ctx, author, []byte(theftSignalRules))
	if err == nil || !strings.Contains(err.Error(), "payer.signs_7d needs protocol 8, but the network uses protocol 7; raise the protocol first") {
		t.Errorf("protocol 7: got %v, want an error that asks for protocol 8", err)
	}
	_, err = twoKeyAuthor.Do(n.ctx, &risk.RaiseProtocol{Version: 8}, nil, nil)
	n.must(err)
	if _, err = hub.PublishRules(n.ctx, author, []byte(theftSignalRules)); err != nil {
		t.Errorf("protocol 8: got %v, want no error", err)
	}
}
