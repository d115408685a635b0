package explain_test

import (
	"context"
	"slices"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/jobs/explain"
)

// changingStatusNetwork is a fake [Node]. Its Status returns each response in turn and then repeats
// the last.
type changingStatusNetwork struct {
	testNetwork
	responses [][]*apiv1.StatusRow
}

func (n *changingStatusNetwork) Status(context.Context) ([]*apiv1.StatusRow, error) {
	next := n.responses[0]
	n.responses = n.responses[min(1, len(n.responses)-1):]
	return next, nil
}

// An exception is an institution's own advice about an identifier. It is lost when the key that
// hashed the identifier is retired. ExceptionsLeftBehind counts the exceptions that a node would
// lose. Errors start with the name of a command-line flag: --number selects the key to retire.
func TestVerifyNoExceptionIsLost(t *testing.T) {
	newStatus := func(name, role string, size, lostExceptions uint64) *apiv1.StatusRow {
		return &apiv1.StatusRow{Name: name, Institution: "of-" + name, Role: role, Size: size, ExceptionsLeftBehind: lostExceptions, AppliesProtocol: 7}
	}
	upNode, downNode, affectedNode := newStatus("n1", "leader", 9, 0), newStatus("n2", "down", 0, 0), newStatus("n3", "voter", 9, 1200)
	laggingNode := newStatus("n5", "follower", 4, 0)
	for name, c := range map[string]struct {
		responses          [][]*apiv1.StatusRow
		exemptNodes        []string
		wantError          []string // parts of the error, or nil
		needlessExemptions []string
	}{
		"all nodes have reported":                               {responses: [][]*apiv1.StatusRow{{upNode}}},
		"a node is down":                                        {responses: [][]*apiv1.StatusRow{{upNode, downNode}}, wantError: []string{"number: ", "n2 (of-n2) is not responding", "--without n2"}},
		"a node that is down is exempt":                         {responses: [][]*apiv1.StatusRow{{upNode, downNode}}, exemptNodes: []string{"n2"}},
		"a node that is up is exempt":                           {responses: [][]*apiv1.StatusRow{{upNode, downNode}}, exemptNodes: []string{"n1"}, wantError: []string{"n2 (of-n2)"}, needlessExemptions: []string{"n1"}},
		"an unknown node is exempt":                             {responses: [][]*apiv1.StatusRow{{upNode, downNode}}, exemptNodes: []string{"n7"}, wantError: []string{`without: no node is named "n7"; the nodes are n1, n2`}},
		"a node has exceptions":                                 {responses: [][]*apiv1.StatusRow{{upNode, affectedNode, downNode}}, exemptNodes: []string{"n2"}, wantError: []string{"n3 (of-n3) has 1,200"}},
		"an exempt node has exceptions":                         {responses: [][]*apiv1.StatusRow{{upNode, affectedNode}}, exemptNodes: []string{"n3"}, wantError: []string{"n3 (of-n3) has 1,200"}, needlessExemptions: []string{"n3"}},
		"a lagging node catches up and then reports exceptions": {responses: [][]*apiv1.StatusRow{{upNode, laggingNode}, {upNode, newStatus("n5", "follower", 9, 3)}}, wantError: []string{"n5 (of-n5) has 3"}},
		"a lagging node catches up while the ledger grows":      {responses: [][]*apiv1.StatusRow{{upNode, laggingNode}, {newStatus("n1", "leader", 20, 0), newStatus("n5", "follower", 9, 0)}}},
	} {
		t.Run(name, func(t *testing.T) {
			needlessExemptions, err := explain.VerifyNoExceptionIsLost(t.Context(), &changingStatusNetwork{responses: c.responses}, c.exemptNodes)
			if (err == nil) != (len(c.wantError) == 0) || !slices.Equal(needlessExemptions, c.needlessExemptions) {
				t.Fatalf("got error %v and needless exemptions %v", err, needlessExemptions)
			}
			for _, wantError := range c.wantError {
				if !strings.Contains(err.Error(), wantError) {
					t.Errorf("got %q, want it to contain %q", err, wantError)
				}
			}
		})
	}
}
