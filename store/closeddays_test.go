package store

import (
	"bytes"
	"path/filepath"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

// An institution "closes" a day by publishing a hash of the day's payment totals. The hash must
// survive a restart and be included in backups.
func TestClosedDaysSurviveRestartAndBackup(t *testing.T) {
	log := newTestLog()
	log.propose(log.acquirer, &risk.CloseDays{Days: []risk.DayCommitment{{Day: currentDay(log), Version: 1, Hash: risk.Hash{1}}}}, nil, nil)
	dir := filepath.Join(t.TempDir(), "state")
	s := openStore(t, dir, Options{})
	mustApply(t, s, log.entries)
	archive, _ := archiveOf(t, s)
	mustClose(t, s)
	restored := filepath.Join(t.TempDir(), "restored")
	if _, err := ReadArchive(restored, bytes.NewReader(archive), Options{Network: log.network, Logger: discardLogger}); err != nil {
		t.Fatal(err)
	}
	for _, dir := range []string{dir, restored} {
		s := openStore(t, dir, Options{Network: log.network})
		var days []risk.ClosedDay
		if err := s.DayCommitments(func(d *risk.ClosedDay) { days = append(days, *d) }); err != nil || len(days) != 1 || days[0].Reporter != log.acquirer.id || days[0].Hash != (risk.Hash{1}) {
			t.Errorf("%s: got %v, %v; want the acquirer's closed day", filepath.Base(dir), days, err)
		}
		if _, err := s.VerifyAll(t.Context()); err != nil {
			t.Errorf("%s: %v", filepath.Base(dir), err)
		}
		mustClose(t, s)
	}
}

func currentDay(log *testLog) uint32 {
	return risk.DayNumber(time.UnixMilli(log.now).UTC().Format(time.DateOnly))
}
