package docs

import (
	"fmt"
	"os"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/api/escrow"
	"github.com/risknet/risknet/api/partner"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/tasks/inbox"
	"github.com/risknet/risknet/node/tasks/links"
	"github.com/risknet/risknet/risk"
)

const (
	oneDay  = 24 * time.Hour
	oneYear = 366 * oneDay
)

func millis(n int64) time.Duration { return time.Duration(n) * time.Millisecond }

// findPeriods returns the periods in a text, such as "180 days" or "5 years". It ignores periods
// that are spelled out in words, because those are quoted from laws.
func findPeriods(text string) (periods []string) {
	for _, m := range regexp.MustCompile(`(?:^|\D)(\d{1,3}) (day|year|天|年)`).FindAllStringSubmatch(text, -1) {
		unit := map[string]string{"day": "days", "天": "days", "year": "years", "年": "years"}[m[2]]
		periods = append(periods, m[1]+" "+unit)
	}
	return periods
}

func formatPeriods(periods []time.Duration) (formatted []string) {
	for _, t := range periods {
		if t >= oneYear && t%oneYear == 0 {
			formatted = append(formatted, fmt.Sprintf("%d years", t/oneYear))
		} else {
			formatted = append(formatted, fmt.Sprintf("%g days", t.Hours()/24))
		}
	}
	return formatted
}

// The retention periods and deadlines in the documentation must match the code, because lawyers
// rely on them.
func TestDocumentedPeriodsMatchCode(t *testing.T) {
	retention, defaults := millis(risk.RetentionMillis), config.Default()
	dataProtectionPeriods := []time.Duration{
		millis(risk.MaxListingMillis), retention, // listing
		risk.ClearedTokenRetentionDays * oneDay, retention, // false report: its hashed identifier; the reason for ending it
		millis(risk.TestimonyMillis),       // testimony
		risk.SealedTextDays * oneDay,       // text of a complaint
		partner.Retention,                  // hold or warning
		escrow.Retention, escrow.Retention, // escrow, and confirmation of a delivery
		defaults.Decisions.Keep, defaults.Journal.Keep, // records of checks
		millis(check.IdleMillis),       // payment counters
		inbox.DoneRetention, retention, // an institution's exceptions: expired, and removed
		links.OnboardedRetention, retention, // merchants' registration numbers; record of a withdrawn case
		inbox.Retention, inbox.DoneRetention, // inbox
		team.TaskRetention,                                   // notes on tasks
		risk.AnswerDays * oneDay, risk.DecisionDays * oneDay, // deadlines of a complaint
	}
	complaintPeriods := []time.Duration{risk.SealedTextDays * oneDay, retention}
	for _, page := range []struct {
		file, from, to string
		periods        []time.Duration
	}{
		{"trust/data-protection.md", "", "", dataProtectionPeriods},
		{"trust/data-protection.zh-CN.md", "", "", dataProtectionPeriods},
		{"desk/complaints.md", "\n## Data retention", "", complaintPeriods},
		{"desk/complaints.zh-CN.md", "\n## 数据何时删除", "", complaintPeriods},
	} {
		text, err := os.ReadFile(page.file)
		if err != nil {
			t.Fatal(err)
		}
		_, part, found := strings.Cut(string(text), page.from)
		if page.to != "" && found {
			part, _, found = strings.Cut(part, page.to)
		}
		if !found {
			t.Errorf("%s has no part from %q to %q", page.file, page.from, page.to)
		}
		if got, want := findPeriods(part), formatPeriods(page.periods); !slices.Equal(got, want) {
			t.Errorf("the periods in %s differ from the code:\ngot  %q\nwant %q", page.file, got, want)
		}
	}
}
