package list

import (
	"testing"
	"time"

	"github.com/risknet/risknet/cmd/risknet/internal/shared"
)

func TestReportFlagsAcceptAllFormsOfTime(t *testing.T) {
	now := time.Now()
	cmd := newListImportCommand()
	for flag, text := range map[string]string{"occurred-from": "3h", "occurred-to": "2h", "found": "1h", "review": "7d", "expires": now.Add(time.Hour).Format("15:04")} {
		if err := cmd.Flags().Set(flag, text); err != nil {
			t.Fatal(err)
		}
	}
	report, err := shared.ReportTemplate(cmd, "ip")
	if err != nil {
		t.Fatal(err)
	}
	for flag, test := range map[string]struct {
		got  int64
		want time.Duration
	}{"occurred-from": {report.Body.OccurredFrom, -3 * time.Hour}, "occurred-to": {report.Body.OccurredTo, -2 * time.Hour}, "found": {report.Body.Found, -time.Hour},
		"review": {report.Body.Review, 7 * 24 * time.Hour}, "expires": {report.Item.Expiry, time.Hour}} {
		if difference := time.UnixMilli(test.got).Sub(now.Add(test.want)); difference.Abs() > 2*time.Minute {
			t.Errorf("%s is off by %s", flag, difference)
		}
	}
}
