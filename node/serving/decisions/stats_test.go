package decisions

import (
	"fmt"
	"io"
	"log/slog"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

const hourMillis = int64(3_600_000)

// newSmallNode returns a node with little disk space, and a recorder for its statistics.
func newSmallNode(t *testing.T) (*testNode, *Recorder) {
	t.Helper()
	node := &testNode{now: startTime, idPart: NodeIDPrefix([]byte("n1------"))}
	logs, err := Open(t.TempDir(), Options{Logger: slog.New(slog.NewTextHandler(io.Discard, nil)), Keep: 180 * 24 * time.Hour, Bytes: 64 << 20,
		Now: func() time.Time { return time.UnixMilli(node.now) }})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() {
		if err := logs.Close(); err != nil {
			t.Error(err)
		}
	})
	node.Archive = NewArchive(logs, "n1", func() int64 { return node.now }, func(string) bool { return false })
	return node, NewRecorder(NodeIDPrefixOf(risk.ID{1}), logs, allowAnswersPerSecond)
}

// recordAnswers stores perHour answers of 10,000 bytes in each of the next hours.
func (node *testNode) recordAnswers(t *testing.T, hours, perHour int, advice string) {
	t.Helper()
	for range hours {
		for i := range perHour {
			node.storeDecision(t, node.now+int64(i), "acme", "", advice, func(decision *apiv1.Decision) { decision.Program = strings.Repeat("x", 10_000) })
		}
		node.now += hourMillis
		for _, log := range node.logs.allLogs() {
			if err := log.Flush(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// The many "allow" answers fill their quota, so they are removed sooner than the stricter answers.
// Result pages and statistics must show the age of each log.
func TestAgeIsReportedPerLog(t *testing.T) {
	node, recorder := newSmallNode(t)
	node.recordAnswers(t, 1, 10, "deny")
	removedID, _ := ParseID(node.storeDecision(t, node.now, "acme", "T-1", "allow"))
	node.recordAnswers(t, 30, 500, "allow") // 5 MB an hour

	stats := recorder.Stats(time.UnixMilli(node.now))
	// Advised describes the answers stricter than "allow". Current is the oldest answer's age now, and
	// Expected is its eventual age at this load. Reach is a deprecated copy of Advised.Current.
	if stats.Advised.Current != 31*time.Hour || stats.Advised.Expected != 180*24*time.Hour {
		t.Errorf("stricter answers: got unexpected age %+v", stats.Advised)
	}
	if stats.Allowed.Current > 13*time.Hour || stats.Allowed.Expected < stats.Allowed.Current*3/4 || stats.Allowed.Expected > stats.Allowed.Current {
		t.Errorf("allow answers: got unexpected age %+v", stats.Allowed)
	}
	// The "allow" answers use their half of the quota, plus most of what the other logs leave
	// unused.
	if stats.Bytes < 64<<20*3/4 || stats.Bytes > 64<<20 {
		t.Errorf("%d bytes of %d are in use", stats.Bytes, 64<<20)
	}

	page := node.list(t, &apiv1.ListDecisionsRequest{})
	if age := node.now - page.AllowedFromMs; age != stats.Allowed.Current.Milliseconds() || page.AdvisedFromMs != 0 {
		t.Errorf("got allow answers for the last %d ms and AdvisedFromMs %d; want the age from Stats and 0", age, page.AdvisedFromMs)
	}
	if page := node.list(t, &apiv1.ListDecisionsRequest{Advice: "deny"}); page.KeptFromMs != 0 || page.AllowedFromMs != 0 {
		t.Errorf("listing denied payments: got %v, want KeptFromMs and AllowedFromMs to be 0", page)
	}
	want := fmt.Sprintf("the decision may be too old: stored allow decisions go back to %s; no other decisions have been removed", apiv1.FormatMillis(page.AllowedFromMs))
	if _, err := node.Get(t.Context(), removedID, "acme"); err == nil || !strings.Contains(err.Error(), want) {
		t.Errorf("a removed answer: %v; want %q", err, want)
	}

	node.recordAnswers(t, 1, 2_000, "deny") // 20 MB of stricter answers reclaim their space
	node.recordAnswers(t, 1, 1, "allow")
	after := recorder.Stats(time.UnixMilli(node.now))
	if after.Bytes > 64<<20 || after.Allowed.Current >= stats.Allowed.Current || after.Advised.Current != 33*time.Hour {
		t.Errorf("after more denials: got unexpected stats %+v", after)
	}
}

// The node warns if it expects to keep answers for too short a time. So the expected age must not
// be low merely because the node has just started. After a day, however, it must reflect the small
// disk quota.
func TestStatsEstimateAgeOfOldestAnswer(t *testing.T) {
	node, recorder := newSmallNode(t)
	node.recordAnswers(t, 2, 50, "allow") // 1 MB
	if stats := recorder.Stats(time.UnixMilli(node.now)); stats.Allowed.Expected != 180*24*time.Hour {
		t.Errorf("after two hours: %+v", stats.Allowed)
	}
	node.recordAnswers(t, 24, 50, "allow")
	stats := recorder.Stats(time.UnixMilli(node.now))
	if stats.Allowed.Current != 26*time.Hour || stats.Allowed.Expected < 80*time.Hour || stats.Allowed.Expected > 125*time.Hour {
		t.Errorf("after a day: %+v", stats.Allowed)
	}
}
