package store

import (
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"testing"
)

func TestRestoredJournalKeepsCursorsAndExpires(t *testing.T) {
	const keep = 1000
	root, saved := t.TempDir(), t.TempDir()
	require := func(err error) {
		t.Helper()
		if err != nil {
			t.Fatal(err)
		}
	}
	options := JournalOptions{Logger: slog.New(slog.DiscardHandler), Keep: keep, Bytes: 1 << 20, Alerts: 10, First: 100}
	open := func(name string) *Journal {
		j, err := OpenJournal(filepath.Join(root, name), options)
		require(err)
		return j
	}
	add := func(j *Journal, at int64) {
		require(j.Write([]*PaymentNote{{At: at}}, at))
		require(j.update(func(t *journalTxn) error { return t.addAlert(&Alert{At: at}) }))
		require(j.publishAlerts())
	}
	lost, version := open("lost"), uint64(0)
	require(lost.BeginWatching(3, 5))
	require(lost.Forget(1))
	for _, at := range []int64{10, 500, 600} { // each backup continues the last one
		add(lost, at)
		chunks, err := lost.Chunks()
		require(err)
		for _, chunk := range chunks {
			file, err := os.OpenFile(filepath.Join(saved, chunk.Name), os.O_CREATE|os.O_APPEND|os.O_WRONLY, 0o600)
			require(err)
			require(chunk.WriteSince(file, version))
			require(file.Close())
		}
		version = chunks[0].Version
	}
	require(lost.Close())

	options.First = 1 << 50
	j := open("new")
	add(j, 1100)
	expect := func(after, notes uint64, cursors ...uint64) {
		t.Helper()
		alerts, lostCount, err := j.Alerts(after, 10)
		require(err)
		var got []uint64
		for _, alert := range alerts {
			got = append(got, alert.Cursor)
		}
		if !slices.Equal(got, cursors) || lostCount != 0 || j.Stats().Notes != notes {
			t.Errorf("after %d: got the alerts %d, %d lost, and %d notes", after, got, lostCount, j.Stats().Notes)
		}
	}
	for range 2 {
		require(j.Close())
		require(RestoreJournal(saved, filepath.Join(root, "new"), options, 1100, 1100))
		j = open("new")
		expect(0, 3, 101, 102, 1<<50)
		expect(101, 3, 102, 1<<50)
		if own, copies := j.WatchedSince(); own != 3 || copies != 5 {
			t.Errorf("the journal watches since %d and %d, and would miss the alerts since the backup", own, copies)
		}
	}
	require(j.Write(nil, 550+keep))
	expect(0, 2, 102, 1<<50)
	require(j.Close())
}

func FuzzDecodeJournalChunk(f *testing.F) {
	f.Add(append(numberedKey(prefixNote, 1), 1, 'x'))
	f.Add([]byte("n"))
	f.Fuzz(func(_ *testing.T, data []byte) { _, _ = decodeJournalChunk(data) })
}
