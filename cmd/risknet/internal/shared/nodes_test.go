package shared

import (
	"strings"
	"testing"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestStatusWarnsOfCertificatesThatEndSoon(t *testing.T) {
	now := time.Date(2027, 1, 2, 3, 4, 5, 0, time.UTC)
	row := func(name string, timeLeft time.Duration) *apiv1.StatusRow {
		return &apiv1.StatusRow{Name: name, Institution: "acme", CertificateExpiresAtMs: now.Add(timeLeft).UnixMilli()}
	}
	got := CertificateWarnings([]*apiv1.StatusRow{row("far", 30*24*time.Hour), row("near", 30*24*time.Hour-time.Second),
		row("tomorrow", 25*time.Hour), row("over", -time.Hour), {Name: "down", Role: "down"}}, now)
	if len(got) != 3 {
		t.Fatalf("%d warnings:\n%s", len(got), strings.Join(got, "\n"))
	}
	for i, want := range []string{"near (acme) expires at 2027-02-01T03:04:04Z, in 29 days", "tomorrow (acme) expires at 2027-01-03T04:04:05Z, in 1 day;", "over (acme) expired at 2027-01-02T02:04:05Z"} {
		if !strings.Contains(got[i], want) {
			t.Errorf("%s; want %q", got[i], want)
		}
	}
}

func TestAlarmOfSeveralNodesIsPrintedOnce(t *testing.T) {
	output := &strings.Builder{}
	cmd := &cobra.Command{}
	cmd.SetErr(output)
	row := func(name string, alarms ...string) *apiv1.StatusRow {
		return &apiv1.StatusRow{Name: name, Institution: "acme", Alarms: alarms}
	}
	PrintAlarms(cmd, []*apiv1.StatusRow{row("n1", "the disk is full"), row("n2"), row("n3", "the clock is wrong", "the disk is full")})
	if want := "warning: n1 (acme), n3 (acme): the disk is full\nwarning: n3 (acme): the clock is wrong\n"; output.String() != want {
		t.Errorf("got %s; want %s", output, want)
	}
}
