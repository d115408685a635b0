package explain_test

import (
	"context"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/jobs/explain"
)

// statusNetwork is a fake [Node] whose Status returns fixed rows.
type statusNetwork struct {
	testNetwork
	rows []*apiv1.StatusRow
}

func (n *statusNetwork) Status(context.Context) ([]*apiv1.StatusRow, error) { return n.rows, nil }

func TestProtocolUpgradeIsRefusedIfNodesWouldStop(t *testing.T) {
	newStatus := func(role string, protocol uint32) *apiv1.StatusRow {
		return &apiv1.StatusRow{Name: role, Role: role, AppliesProtocol: protocol}
	}
	for name, c := range map[string]struct {
		nodes     []*apiv1.StatusRow
		wantError string
	}{
		"all nodes are new":                             {[]*apiv1.StatusRow{newStatus("leader", 8), newStatus("voter", 8), newStatus("follower", 8)}, ""},
		"one follower is old":                           {[]*apiv1.StatusRow{newStatus("leader", 8), newStatus("follower", 7)}, "or use --anyway"},
		"a minority of the voters is old":               {[]*apiv1.StatusRow{newStatus("leader", 8), newStatus("voter", 8), newStatus("voter", 7)}, "or use --anyway"},
		"the majority of the voters is old":             {[]*apiv1.StatusRow{newStatus("leader", 8), newStatus("voter", 7), newStatus("voter", 7)}, "the whole network"},
		"half of the voters is old, and a node is down": {[]*apiv1.StatusRow{newStatus("leader", 8), newStatus("voter", 7), newStatus("down", 0)}, "the whole network"},
	} {
		t.Run(name, func(t *testing.T) {
			err := explain.VerifyNodesSupportProtocol(t.Context(), &statusNetwork{rows: c.nodes}, 8)
			if (err == nil) != (c.wantError == "") || err != nil && !strings.Contains(err.Error(), c.wantError) {
				t.Errorf("got error %v, want %q", err, c.wantError)
			}
		})
	}
}
