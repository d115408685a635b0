//go:build guides

package testnet

import (
	"context"
	"errors"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

func (n *network) wantProtocol(want uint32) {
	n.t.Helper()
	network, err := n.client("hub", "").Network(n.ctx)
	n.must(err)
	if network.Protocol != want {
		n.t.Fatalf("got protocol %d, want %d", network.Protocol, want)
	}
}

func (n *network) wantRaiseRequired(what string, err error) {
	n.t.Helper()
	if err == nil || !strings.Contains(err.Error(), "risknet cluster protocol --raise 12") {
		n.t.Errorf("%s: got %v, want an error that names the raise", what, err)
	}
}

func TestAuthorSignsOnlyRepairsUntilTheRaise(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 1, Tune: shortElections, Protocol: client.OldestWritableProtocol - 1})
	author := n.author("hub")
	key := risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte{1}}
	for _, repair := range []risk.Params{
		&risk.AddKey{Reporter: author.Reporter, Key: key}, &risk.RetireKey{}, &risk.ReplaceHubKeys{}, &risk.SetSealingKey{},
		&risk.NodeRecord{}, &risk.RemoveNode{}, &risk.RevokeCertificate{}, &risk.ResetTime{},
	} {
		// Some of these are too empty to be encoded, which is checked after the protocol.
		if _, err := author.Sign(repair, nil, nil); err != nil && strings.Contains(err.Error(), "--raise") {
			t.Errorf("%s: %v", repair.Kind(), err)
		}
	}
	for _, change := range []risk.Params{
		&risk.Listings{}, &risk.Undo{}, &risk.Admit{}, &risk.ActivateRules{}, &risk.OpenEpoch{}, &risk.SetInstitutionCodes{},
	} {
		_, err := author.Sign(change, nil, nil)
		n.wantRaiseRequired("sign "+change.Kind().String(), err)
		_, err = author.Drafting(risk.ID{1}).Do(n.ctx, change, nil, nil)
		n.wantRaiseRequired("draft "+change.Kind().String(), err)
	}

	// Another program raises the protocol while the author lives on, as that of a desk may.
	_, err := client.RaiseProtocol(n.ctx, n.client("hub", ""), n.author("hub"), client.OldestWritableProtocol)
	n.must(err)
	if _, err := n.client("hub", "").PublishRules(n.ctx, author, []byte(theftSignalRules)); err != nil {
		t.Errorf("after the raise: %v", err)
	}
}

// senderFunc lets a test act between the steps of a raise.
type senderFunc func(risk.Params) (*apiv1.Receipt, error)

func (f senderFunc) Do(_ context.Context, p risk.Params, _ []risk.Item, _ []risk.Body) (*apiv1.Receipt, error) {
	return f(p)
}

func TestInterruptedRaiseContinues(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 1, Tune: shortElections, Protocol: 1})
	hub, author := n.client("hub", ""), n.author("hub")
	errLost := errors.New("the connection was lost")
	losesReceiptOf5 := senderFunc(func(p risk.Params) (*apiv1.Receipt, error) {
		receipt, err := author.Do(n.ctx, p, nil, nil)
		if raise, isRaise := p.(*risk.RaiseProtocol); isRaise && raise.Version == 5 {
			return nil, errLost
		}
		return receipt, err
	})
	_, err := client.RaiseProtocol(n.ctx, hub, losesReceiptOf5, risk.ProtocolVersion)
	if !errors.Is(err, errLost) || !strings.Contains(err.Error(), "run the same command again") {
		t.Fatalf("got %v, want the lost connection and the advice to run the command again", err)
	}
	n.wantProtocol(5)
	n.wantCodesVersion(hub, 1)

	isOvertakenAt6 := senderFunc(func(p risk.Params) (*apiv1.Receipt, error) {
		if raise, isRaise := p.(*risk.RaiseProtocol); isRaise && raise.Version == 6 {
			_, err := client.RaiseProtocol(n.ctx, hub, author, 7)
			n.must(err)
		}
		return author.Do(n.ctx, p, nil, nil)
	})
	_, err = client.RaiseProtocol(n.ctx, hub, isOvertakenAt6, risk.ProtocolVersion)
	n.must(err)
	n.wantProtocol(risk.ProtocolVersion)
	n.wantCodesVersion(hub, 1)
}

func TestOneDraftRaisesThroughAllVersions(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 1, Tune: shortElections, Protocol: 2})
	hub, author := n.client("hub", ""), n.author("hub")
	secondKey, secondID := author.Keys[1], author.KeyIDs()[1]
	author.Keys = author.Keys[:1]
	_, err := client.RaiseProtocol(n.ctx, hub, author, risk.ProtocolVersion)
	if refused, ok := errors.AsType[*client.RefusedError](err); !ok || refused.Receipt.Result != risk.NeedsCosigner.String() {
		t.Fatalf("with one key: got %v, want NeedsCosigner", err)
	}
	_, err = client.RaiseProtocol(n.ctx, hub, author.Drafting(secondID), risk.ProtocolVersion)
	drafted, ok := errors.AsType[*client.AddedToDraftError](err)
	if !ok {
		t.Fatalf("no draft: %v", err)
	}
	n.wantProtocol(2)

	cosigner, err := client.NewCosigner(hub, secondKey)
	n.must(err)
	n.must(cosigner.Cosign(drafted.Draft))
	_, err = drafted.Draft.Send(n.ctx, cosigner)
	n.must(err)
	n.wantProtocol(risk.ProtocolVersion)
}
