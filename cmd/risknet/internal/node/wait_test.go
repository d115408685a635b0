package node

import (
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
)

func TestWaitIgnoresOtherNodes(t *testing.T) {
	newRow := func(name, role string, size uint64) *apiv1.StatusRow {
		return &apiv1.StatusRow{Name: name, Role: role, Size: size, Lag: 20 - size}
	}
	nodes := []*apiv1.StatusRow{newRow("n1", "leader", 17), newRow("n2", "voter", 17), newRow("n3", "voter", 15), newRow("n4", "follower", 20)}
	for _, test := range []struct {
		names []string
		want  string // part of the message; lag counts ledger entries (leaves)
	}{
		{[]string{"n1", "n2"}, ""},
		{[]string{"n2"}, ""},
		{[]string{"n3"}, "n3 is 2 leaves behind"},
		{[]string{"n2", "n4"}, "n2 is 3 leaves behind"},
		{nil, "n1 is 3 leaves behind"},
	} {
		if got := describeUnmetConditions(nodes, test.names, 0); (got == "") != (test.want == "") || !strings.Contains(got, test.want) {
			t.Errorf("%v: got %q, want %q", test.names, got, test.want)
		}
	}
}

func describeUnmetConditions(list []*apiv1.StatusRow, names []string, voters int) string {
	return i18n.Textf("%s", unmetWaitConditions(list, names, voters)).String()
}
