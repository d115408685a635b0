package node

import (
	"crypto/ed25519"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/risk"
)

// A node must stop if it joins a network whose protocol it does not support. Otherwise the leader
// would resend the same first commands forever.
func TestNodeStopsIfBinaryIsTooOld(t *testing.T) {
	n := newStoppedNode(t)
	key, now := ed25519.NewKeyFromSeed(make([]byte, 32)), time.Now().UnixMilli()
	public := risk.PublicKey{Algorithm: risk.Ed25519, Bytes: [32]byte(key.Public().(ed25519.PublicKey))}
	founding, err := risk.Sign(&risk.Command{Author: risk.ID{1}, Time: now, NotAfter: now + 1000,
		Signers: []risk.Signer{{Reporter: risk.ID{1}, Key: public.ID(), Algorithm: risk.Ed25519}},
		Params:  &risk.FoundNetwork{Name: "net", Origin: "net.example/log", Protocol: risk.ProtocolVersion + 1, Threshold: 1, HubKeys: []risk.PublicKey{public}}}, nil, key)
	if err != nil {
		t.Fatal(err)
	}
	n.network, n.fatal = founding.ID(), make(chan error, 1)
	n.openState()
	defer n.store.Close()
	entry := &risk.Entry{At: now, Signed: founding}
	r := &replication{base: &n.base, store: n.store}
	if err := r.validateConfigChange(nil, nil, []consensus.Entry{{Index: 1, Term: 1, Kind: consensus.Command, Data: entry.Encode()}}); err == nil {
		t.Error("validateConfigChange accepted the change")
	}
	select {
	case stopErr := <-n.fatal:
		if !strings.Contains(stopErr.Error(), "install a newer risknet") {
			t.Errorf("got %v, want advice to upgrade", stopErr)
		}
	default:
		t.Error("the node did not stop")
	}
}
