package node

import (
	"context"
	"errors"
	"os"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// restart simulates a restart of m while all other nodes are down. The restarted member uses the
// state of stateOwner.
func (m *Member) restart(stateOwner *testNode) *Member {
	restarted := &Member{Record: m.Record, checkpoints: newCheckpoints(m.base, newRecovery(m.base, nil, nil), nil, nil, m.key)}
	restarted.ask = func(context.Context, *risk.NodeRecord, []byte) (*apiv1.CosignResponse, error) {
		return nil, errors.New("no other node is up")
	}
	restarted.useStateOf(stateOwner)
	return restarted
}

func TestCosignaturesSurviveARestart(t *testing.T) {
	cluster := NewFakeCluster(t, 3, 3)
	member := cluster.Members[0]
	cluster.Round(time.Second)
	restarted := member.restart(cluster.testNode)
	if err := restarted.runRound(t.Context()); err != nil {
		t.Fatal(err)
	}
	if cosigners := restarted.verifyCheckpoint(t); len(cosigners) != 3 {
		t.Errorf("after a restart: got cosigners %v, want 3", cosigners)
	}

	text, err := os.ReadFile(member.cosignedPath())
	if err != nil {
		t.Fatal(err)
	}
	for name, damaged := range map[string][]byte{"a truncated file": text[:len(text)-9], "an empty file": nil, "a file with garbage": []byte("x\n")} {
		if err := os.WriteFile(member.cosignedPath(), damaged, 0o600); err != nil {
			t.Fatal(err)
		}
		restarted := member.restart(cluster.testNode)
		if err := restarted.runRound(t.Context()); err != nil {
			t.Errorf("with %s: %v", name, err)
		}
		if cosigners := restarted.verifyCheckpoint(t); len(cosigners) > 2 {
			t.Errorf("with %s: got cosigners %v, want at most 2", name, cosigners)
		}
	}
}
