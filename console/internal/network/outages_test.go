package network

import (
	"slices"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
)

func TestOutageEndsAtFirstSuccessfulPoll(t *testing.T) {
	var tracker outageTracker
	start := time.Date(2020, 3, 4, 18, 50, 0, 0, time.Local)
	for i, role := range []string{"voter", "down", "down", "voter", "voter"} {
		tracker.record([]*apiv1.StatusRow{{Name: "n3", Role: role}}, start.Add(time.Duration(2*i)*time.Minute))
	}
	got := tracker.describePastOutages(web.Locale{}, []NodeView{{StatusRow: &apiv1.StatusRow{Name: "n1"}}, {StatusRow: &apiv1.StatusRow{Name: "n3", Institution: "acme"}}})
	if want := []string{"n3 (acme) did not respond from 4 Mar 2020 18:52 to 4 Mar 2020 18:56 (about 4 minutes)."}; !slices.Equal(got, want) {
		t.Errorf("got %q, want %q", got, want)
	}
}
