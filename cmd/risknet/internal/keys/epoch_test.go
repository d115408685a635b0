package keys

import (
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
)

func TestEpochNeedsTheSameKeyOnAllNodes(t *testing.T) {
	commitment, otherCommitment := risk.CommitEpochKey([32]byte{1}), risk.CommitEpochKey([32]byte{2})
	newRow := func(name string, epochs []uint32, commitments ...risk.Hash) *apiv1.StatusRow {
		r := &apiv1.StatusRow{Name: name, Role: "voter", TokenEpochs: epochs}
		for _, hash := range commitments {
			r.TokenCommitments = append(r.TokenCommitments, hash[:])
		}
		return r
	}
	for _, c := range []struct {
		name string
		row  *apiv1.StatusRow
		want string // substring of the error; empty for success
	}{
		{"the same key", newRow("n2", []uint32{1, 2}, otherCommitment, commitment), ""},
		{"another key", newRow("n2", []uint32{1, 2}, otherCommitment, otherCommitment), "n2 would stop, because its key for epoch 2 differs"},
		{"two keys, of which the last one is right", newRow("n2", []uint32{1, 2, 2}, otherCommitment, otherCommitment, commitment), ""},
		{"no key", newRow("n2", []uint32{1}, commitment), "n2 would stop, because it lacks the key for epoch 2"},
		{"an older program, which does not report its keys", newRow("n2", []uint32{1, 2}), ""},
		{"down", &apiv1.StatusRow{Name: "n2", Role: "down"}, ""},
	} {
		err := explain.VerifyNodesHaveKey([]*apiv1.StatusRow{newRow("n1", []uint32{1, 2}, otherCommitment, commitment), c.row}, 2, commitment)
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", c.name, err, c.want)
		}
	}
	err := explain.VerifyNodesHaveKey([]*apiv1.StatusRow{newRow("n1", []uint32{1}), newRow("n2", []uint32{1})}, 2, commitment)
	if want := "n1, n2 would stop, because they lack the key"; err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("two nodes: got %v, want %q", err, want)
	}
}
