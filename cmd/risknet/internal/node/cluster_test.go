package node

import (
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestWaitReportsTwoLeaders(t *testing.T) {
	row := func(name, role string) *apiv1.StatusRow { return &apiv1.StatusRow{Name: name, Role: role, Size: 9} }
	leaders := []*apiv1.StatusRow{row("n1", "leader"), row("n2", "leader"), row("n3", "voter")}
	for _, names := range [][]string{nil, {"n1"}} {
		if missing := describeUnmetConditions(leaders, names, 3); !strings.Contains(missing, "n1 and n2 each claim to be the leader") || !strings.Contains(missing, "node rejoin --config node.yaml --yes") {
			t.Errorf("two leaders, waiting for %q: missing is %q", names, missing)
		}
	}
	leaders[1].Role = "voter"
	if missing := describeUnmetConditions(leaders, nil, 3); missing != "" {
		t.Errorf("one leader: missing is %q", missing)
	}
}
