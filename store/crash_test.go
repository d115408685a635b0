package store

import (
	"bytes"
	"errors"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func requireSuccess(t *testing.T, errs ...error) {
	t.Helper()
	if err := errors.Join(errs...); err != nil {
		t.Fatal(err)
	}
}

// The first start creates the state's directory, and then names it in CURRENT.
func TestStoreOpensAfterACrashInItsFirstStart(t *testing.T) {
	dir := t.TempDir()
	requireSuccess(t, os.Mkdir(filepath.Join(dir, "state-1"), 0o700))
	s := openStore(t, dir, Options{})
	defer mustClose(t, s)
	log := newTestLog()
	mustApply(t, s, log.entries)
	if got := s.Head().Size; got != uint64(len(log.entries)) {
		t.Errorf("the ledger has %d leaves, want %d", got, len(log.entries))
	}
}

// No start comes between the two attempts, so the first attempt's state is still in the directory.
func TestInterruptedReplaceStateCanBeRepeated(t *testing.T) {
	log := newTestLog()
	dir, source := t.TempDir(), filepath.Join(t.TempDir(), "made")
	s := openStore(t, dir, Options{})
	mustApply(t, s, log.entries)
	archive, _ := archiveOf(t, s)
	want := s.Head()
	log.publish(log.bank, "", 1)
	mustApply(t, s, log.entries)
	mustClose(t, s)
	_, err := ReadArchive(source, bytes.NewReader(archive), Options{Network: log.network, Logger: discardLogger})
	requireSuccess(t, err, os.CopyFS(filepath.Join(dir, "state-2"), os.DirFS(filepath.Join(source, "state-1"))))

	requireSuccess(t, ReplaceState(dir, source))
	s = openStore(t, dir, Options{Network: log.network})
	defer mustClose(t, s)
	if s.Head() != want {
		t.Errorf("the state is %v, want %v", s.Head(), want)
	}
}

// writeJournal creates a journal with one alert, and returns it open.
func writeJournal(t *testing.T, dir string, o JournalOptions, at int64) *Journal {
	t.Helper()
	j, err := OpenJournal(dir, o)
	requireSuccess(t, err)
	requireSuccess(t, j.update(func(txn *journalTxn) error { return txn.addAlert(&Alert{At: at}) }), j.publishAlerts())
	return j
}

// RestoreJournal moves the local journal away, and then puts the merged journal in its place.
func TestJournalRestoreInterruptedBetweenItsRenamesKeepsLocalAlerts(t *testing.T) {
	options := JournalOptions{Logger: discardLogger, Keep: 1000, Bytes: 1 << 20, Alerts: 10, First: 100}
	saved, dir := t.TempDir(), filepath.Join(t.TempDir(), "journal")
	lost := writeJournal(t, t.TempDir(), options, 500)
	chunks, err := lost.Chunks()
	requireSuccess(t, err)
	for _, chunk := range chunks {
		var data bytes.Buffer
		requireSuccess(t, chunk.WriteSince(&data, 0))
		requireSuccess(t, os.WriteFile(filepath.Join(saved, chunk.Name), data.Bytes(), 0o600))
	}
	options.First = 1 << 50
	requireSuccess(t, lost.Close(), writeJournal(t, dir, options, 600).Close())
	merge := &journalMerge{savedDir: saved, now: 700, deletionTime: 700}
	requireSuccess(t, merge.write(dir, dir+".restored", options), os.Rename(dir, dir+".old"))

	requireSuccess(t, RestoreJournal(saved, dir, options, 700, 700))
	j, err := OpenJournal(dir, options)
	requireSuccess(t, err)
	alerts, _, err := j.Alerts(0, 10)
	requireSuccess(t, err, j.Close())
	var times []int64
	for _, alert := range alerts {
		times = append(times, alert.At)
	}
	if !slices.Equal(times, []int64{500, 600}) {
		t.Errorf("got the alerts of the times %d, want the backup's (500) and the local one (600)", times)
	}
	if leftovers, _ := filepath.Glob(dir + ".*"); len(leftovers) > 0 {
		t.Errorf("%q remain", leftovers)
	}
}
