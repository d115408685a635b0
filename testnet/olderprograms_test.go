//go:build guides

package testnet

import (
	"errors"
	"testing"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// Releases that support only protocols 1 and 2 stop safely when they meet a table of institution
// codes. So client.RaiseProtocol stores an empty table when it raises the protocol to 3 or higher.
//
// An earlier release may have raised the protocol without storing the table. In that case, calling
// RaiseProtocol with the current version must store it.
func TestRaiseProtocolLocksOutOldReleases(t *testing.T) {
	t.Parallel()
	for name, c := range map[string]struct{ raisedBefore, raiseTo uint32 }{
		"raised from protocol 2 to 3":                      {0, 3},
		"raised to 5 by an earlier program":                {5, 5},
		"raised to 5 by an earlier program, and then to 6": {5, 6},
		"raised to 7 by an earlier program":                {7, 7},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			n := startWithOptions(t, Options{Nodes: 1, Tune: shortElections, Protocol: 2})
			hub := n.client("hub", "")
			_, twoKeyAuthor := n.hubAuthors()
			for version := uint32(3); version <= c.raisedBefore; version++ {
				_, err := twoKeyAuthor.Do(n.ctx, &risk.RaiseProtocol{Version: version}, nil, nil)
				n.must(err)
			}
			n.wantCodesVersion(hub, 0)
			_, err := client.RaiseProtocol(n.ctx, hub, twoKeyAuthor, c.raiseTo)
			n.must(err)
			n.wantCodesVersion(hub, 1)
			_, err = client.RaiseProtocol(n.ctx, hub, twoKeyAuthor, c.raiseTo)
			if refused, ok := errors.AsType[*client.RefusedError](err); !ok || refused.Receipt.Result != risk.NothingToDo.String() {
				t.Errorf("raising to protocol %d a second time: got %v, want NothingToDo", c.raiseTo, err)
			}
			n.wantCodesVersion(hub, 1)
			if network, err := hub.Network(n.ctx); err != nil || network.Protocol != c.raiseTo {
				t.Errorf("got protocol %d, want %d (error: %v)", network.GetProtocol(), c.raiseTo, err)
			}
		})
	}
}

// If a second signature is needed, the draft must contain two commands. One raises the protocol, and
// the other stores the empty table of institution codes.
func TestRaiseProtocolDraftLocksOutOldReleases(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 1, Tune: shortElections, Protocol: 2})
	oneKeyAuthor, twoKeyAuthor := n.hubAuthors()
	_, err := client.RaiseProtocol(n.ctx, n.client("hub", ""), oneKeyAuthor.Drafting(twoKeyAuthor.KeyIDs()[1]), 3)
	drafted, ok := errors.AsType[*client.AddedToDraftError](err)
	if !ok {
		t.Fatalf("no draft: %v", err)
	}
	commands, _ := drafted.Draft.Commands()
	if len(commands) != 2 || commands[0].Params.Kind() != risk.KindRaiseProtocol || commands[1].Params.Kind() != risk.KindSetInstitutionCodes {
		t.Errorf("the draft has %d commands, and begins with %s", len(commands), commands[0].Params.Kind())
	}
}

// wantCodesVersion fails unless the table of institution codes is empty and has this version.
func (n *network) wantCodesVersion(hub *client.Client, version uint32) {
	n.t.Helper()
	codes, err := hub.InstitutionCodes(n.ctx)
	n.must(err)
	if codes.Version != version || len(codes.List) > 0 || codes.Closed {
		n.t.Errorf("the table of institution codes is %+v, want version %d without codes", codes, version)
	}
}
