package status

import (
	"slices"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
)

func TestInboxIsCountedByEventTypeWithTheEarliestDeadline(t *testing.T) {
	var groups []waitingJSON
	for _, entry := range []*apiv1.InboxEntry{
		{What: "rules_changed"},
		{What: "hold_asked", DueMs: 2000},
		{What: "hold_asked", DueMs: 1000},
		{What: "hold_asked"},
	} {
		groups = countEntry(groups, entry)
	}
	want := []waitingJSON{
		{What: "rules_changed", Count: 1, dueMillis: noDeadline},
		{What: "hold_asked", Count: 3, Due: cli.TimeText(1000), dueMillis: 1000},
	}
	if !slices.Equal(groups, want) {
		t.Errorf("got %v, want %v", groups, want)
	}
}

func TestStatusDoesNotHideTrouble(t *testing.T) {
	t.Setenv("LC_ALL", "C")
	status := &statusJSON{Institution: "acme", Role: "member"} // the inbox could not be read
	status.addNodes([]*apiv1.StatusRow{
		{Name: "n1", Institution: "hub", Role: "voter"},
		{Name: "n2", Institution: "acme", Role: "down"},
	})
	var out strings.Builder
	status.print(&out)
	for text, want := range map[string]bool{"n2": true, "1 of 2": true, "no leader": true, "n1": false, "nothing needs": false} {
		if strings.Contains(out.String(), text) != want {
			t.Errorf("%q is shown: want %t\n%s", text, want, &out)
		}
	}
}
