package node

import (
	"bytes"
	"log/slog"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/rules/industry"
)

// A rule must be logged once when it is disabled, and once when it is automatically re-enabled.
func TestTurnedOffRulesAreLoggedOnce(t *testing.T) {
	now := time.Date(2026, 3, 1, 10, 0, 0, 0, time.UTC)
	checker, err := check.New(check.Config{Now: func() time.Time { return now }})
	if err != nil {
		t.Fatal(err)
	}
	var out bytes.Buffer
	r := &rulesOff{base: &base{log: slog.New(slog.NewTextHandler(&out, nil))}, checker: checker}
	expectLog := func(want string, wantLines int, wantAlarms int) {
		t.Helper()
		r.logChanges()
		r.logChanges()
		if strings.Count(out.String(), "level=WARN") != wantLines || !strings.Contains(out.String(), want) || len(r.alarms()) != wantAlarms {
			t.Errorf("got %d alarms and log %s", len(r.alarms()), &out)
		}
		out.Reset()
	}
	expectLog("", 0, 0)
	checker.ApplyBatch(check.Batch{Rules: []check.RuleSet{{Version: 1, Text: industry.Source}},
		Off: []check.RuleOff{{Rule: "payee-hint", Until: now.Add(time.Hour).UnixMilli()}}})
	expectLog(`turned a rule off: checks ignore it" rule=payee-hint until=2026-03-01T11:00:00Z`, 1, 1)
	now = now.Add(time.Hour)
	expectLog(`"a rule is no longer off" rule=payee-hint`, 1, 0)
}
