package decisions

import (
	"path/filepath"
	"sync"
	"testing"
	"time"

	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/node/serving/checklog"
)

const (
	quotaDecisionBytes = 4 << 20
	quotaJournalBytes  = 2 << 20
	quotaBytes         = quotaDecisionBytes + quotaJournalBytes
)

func openQuotaNode(t *testing.T, dir string) *testNode {
	t.Helper()
	return openNode(t, dir, Options{Bytes: quotaDecisionBytes, Journal: &checklog.Log{Keep: time.Hour, Bytes: quotaJournalBytes}})
}

// load is the bytes that each log gets in a second.
type load map[*recordlog.Log]int

func (node *testNode) run(t *testing.T, seconds int, perSecond load) {
	t.Helper()
	for range seconds {
		node.now += 1000
		for _, log := range node.logs.allLogs() {
			if bytes := perSecond[log]; bytes > 0 && (!log.Append(node.now, [2]uint64{}, make([]byte, bytes)) || log.Flush() != nil) {
				t.Fatal("a record was not stored")
			}
		}
	}
}

func (l *Logs) totalBytes() (bytes int64) {
	for _, log := range l.allLogs() {
		bytes += log.Stats().Bytes
	}
	return bytes
}

func TestOutcomesReachTheOldestAllowDecisionAndNoFurther(t *testing.T) {
	dir := t.TempDir()
	node := openQuotaNode(t, dir)
	logs := node.logs
	node.run(t, 1_000, load{logs.Allowed: 12_000, logs.Outcomes: 4_000})
	allowed, outcomes := logs.Allowed.Stats(), logs.Outcomes.Stats()
	const fileMillis = quotaDecisionBytes / 64 / 4_000 * 1000
	if lead := allowed.Oldest - outcomes.Oldest; !allowed.HasRemoved || lead < 0 || lead > fileMillis || logs.totalBytes() > quotaBytes {
		t.Errorf("allow decisions %+v, outcomes %+v", allowed, outcomes)
	}

	if err := logs.Close(); err != nil {
		t.Fatal(err)
	}
	logs = openQuotaNode(t, dir).logs
	if logs.Allowed.Stats().Records != allowed.Records || logs.Outcomes.Stats().Records != outcomes.Records {
		t.Errorf("after a restart: allow decisions %+v, outcomes %+v", logs.Allowed.Stats(), logs.Outcomes.Stats())
	}
}

func TestOutcomesBorrowOnlyWithinTheSettings(t *testing.T) {
	for name, c := range map[string]struct {
		allowed, advised, findings int // bytes a second, beside 8,000 of outcomes
		least, most                int64
	}{
		"no allow decisions":        {0, 8_000, 0, quotaDecisionBytes / 10, quotaDecisionBytes / 8},
		"few allow decisions":       {1_500, 8_000, 0, quotaBytes * 3 / 10, quotaBytes / 3},
		"findings take their space": {1_500, 8_000, 3_500, quotaDecisionBytes / 10, quotaBytes / 6},
	} {
		node := openQuotaNode(t, t.TempDir())
		logs := node.logs
		node.run(t, 600, load{logs.Allowed: c.allowed, logs.Advised: c.advised, logs.Findings: c.findings, logs.Outcomes: 8_000})
		if bytes := logs.Outcomes.Stats().Bytes; bytes < c.least || bytes > c.most || logs.totalBytes() > quotaBytes || logs.Findings.Stats().HasRemoved {
			t.Errorf("%s: outcomes take %d bytes, and all logs %d", name, bytes, logs.totalBytes())
		}
	}
}

// Earlier releases gave the allow decisions everything but a full eighth of outcomes.
func TestOutcomesWithinTheirEighthCostNoDecisions(t *testing.T) {
	dir := t.TempDir()
	empty := openQuotaNode(t, t.TempDir()).logs
	unused := empty.Outcomes.Stats().FullBytes - empty.Outcomes.Stats().Bytes
	want := empty.Allowed.Stats().FullBytes - unused
	earlier, err := recordlog.Open(filepath.Join(dir, "outcomes"), recordlog.Options{MaxBytes: quotaDecisionBytes / 8})
	if err != nil {
		t.Fatal(err)
	}
	for range 200 {
		earlier.Append(startTime, [2]uint64{}, make([]byte, 4_000))
	}
	if err := earlier.Close(); err != nil {
		t.Fatal(err)
	}
	logs := openQuotaNode(t, dir).logs
	if got := logs.Allowed.Stats().FullBytes; got != want || logs.Outcomes.Stats().Records != earlier.Stats().Records {
		t.Errorf("allow decisions get %d bytes, want %d; outcomes %+v", got, want, logs.Outcomes.Stats())
	}
}

func TestLogsThatShareTheirSpaceDoNotBlockEachOther(t *testing.T) {
	for _, freeBytes := range []int64{1 << 40, 0} {
		logs := openNode(t, t.TempDir(), Options{Bytes: 8 << 20, Reserve: 1 << 20, FreeBytes: func() int64 { return freeBytes }}).logs
		var writers sync.WaitGroup
		for _, log := range []*recordlog.Log{logs.Allowed, logs.Advised, logs.Outcomes} {
			writers.Go(func() {
				for range 500 {
					if !log.Append(startTime, [2]uint64{}, make([]byte, 20_000)) || log.Flush() != nil {
						t.Error("a record was not stored")
					}
				}
			})
		}
		writers.Wait()
	}
}

func TestRecordingPredictsThePeriodWithOutcomes(t *testing.T) {
	for _, outcomeBytes := range []int{4_000, 12_000} {
		node := openQuotaNode(t, t.TempDir())
		r := NewRecorder(NodeIDPrefix{1}, node.logs, 1_000_000)
		perSecond := load{node.logs.Allowed: 12_000, node.logs.Outcomes: outcomeBytes}
		r.sampleRate(time.UnixMilli(node.now))
		node.run(t, 20, perSecond)
		early := r.Recording(time.UnixMilli(node.now), 1e12)
		node.run(t, 1_000, perSecond)
		held := node.now - node.logs.Allowed.Stats().Oldest

		r = NewRecorder(NodeIDPrefix{1}, node.logs, 1_000_000)
		r.sampleRate(time.UnixMilli(node.now))
		node.run(t, 10, load{node.logs.Allowed: 12_000})
		betweenFiles := r.Recording(time.UnixMilli(node.now), 1e12)

		needed := int64(12_000+min(outcomeBytes, 6_000)) * early.WantedMs / 1000
		isNear := func(got, want int64) bool { return got > want*88/100 && got < want*112/100 }
		if !isNear(early.HoldsMs, held) || !isNear(betweenFiles.HoldsMs, held) || !isNear(early.NeededBytes, needed) || !isNear(betweenFiles.NeededBytes, needed) {
			t.Errorf("the node held %d ms and needs %d bytes, but predicted %v, and without new outcomes %v", held, needed, early, betweenFiles)
		}
	}
}
