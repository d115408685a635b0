package consensus

import (
	"bytes"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/types"
)

// Opening a log reads its last file to the end. To keep that fast, the tests use shorter files than
// a node does.
func init() { segmentSize = 1 << 20 }

// useShortFiles makes the files of a log so short that a few entries need several of them.
func useShortFiles(t testing.TB, size int) {
	old := segmentSize
	segmentSize = size
	t.Cleanup(func() { segmentSize = old })
}

func newSilentRaftLogger() *raftLogger { return newRaftLogger(slog.New(slog.DiscardHandler)) }

func openTestLog(t testing.TB, dir string) logStore {
	t.Helper()
	log, err := openLog(dir, newSilentRaftLogger())
	if err != nil {
		t.Fatal(err)
	}
	return log
}

func logEntry(index uint64) *raft.Log {
	return &raft.Log{
		Index: index, Term: 1 + index/20, Type: raft.LogCommand,
		Data:       []byte(strings.Repeat(fmt.Sprintf("entry %d;", index), 1+int(index)%9)),
		AppendedAt: time.Unix(1700000000, int64(index)),
	}
}

// appendTo appends entries in batches of one to four.
func appendTo(t testing.TB, log raft.LogStore, from, to uint64) {
	t.Helper()
	for from <= to {
		var batch []*raft.Log
		for size := 1 + from%4; size > 0 && from <= to; size-- {
			batch = append(batch, logEntry(from))
			from++
		}
		if err := log.StoreLogs(batch); err != nil {
			t.Fatal(err)
		}
	}
}

// readContents returns everything that can be read from a log, as text.
func readContents(log logStore) (out []string, err error) {
	first, err1 := log.FirstIndex()
	last, err2 := log.LastIndex()
	term, err3 := storedTerm(log)
	if err := errors.Join(err1, err2, err3); err != nil {
		return nil, err
	}
	out = append(out, fmt.Sprint("term ", term))
	for i := first; i <= last && last > 0; i++ {
		var l raft.Log
		if err := log.GetLog(i, &l); err != nil {
			return nil, err
		}
		out = append(out, fmt.Sprint(l.Index, l.Term, l.Type, string(l.Data), l.Extensions, l.AppendedAt.UnixNano()))
	}
	return out, nil
}

// newUsedLog creates a log with the entries 12 to 64 and a stored term. Its first entries were
// deleted, and its last entries were replaced. It returns the log's directory and contents.
func newUsedLog(t testing.TB) (dir string, want []string) {
	t.Helper()
	dir = t.TempDir()
	log := openTestLog(t, dir)
	appendTo(t, log, 1, 60)
	err := errors.Join(log.DeleteRange(1, 11), log.DeleteRange(52, 60), log.SetUint64([]byte(keyTerm), 7))
	if err != nil {
		t.Fatal(err)
	}
	appendTo(t, log, 52, 64)
	want, err = readContents(log)
	if err := errors.Join(err, log.Close()); err != nil {
		t.Fatal(err)
	}
	return dir, want
}

func copyDir(t testing.TB, from string) string {
	t.Helper()
	to := t.TempDir()
	if err := os.CopyFS(to, os.DirFS(from)); err != nil {
		t.Fatal(err)
	}
	return to
}

// requireIntactOrRefused opens the log in dir. It fails the test unless the log has the wanted
// contents or is refused as damaged.
func requireIntactOrRefused(t *testing.T, dir string, want []string) (refused bool) {
	t.Helper()
	log, err := openLog(dir, newSilentRaftLogger())
	if err != nil {
		if !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), damageRemedy) {
			t.Fatalf("got error %v, want ErrDamaged with a remedy", err)
		}
		return true
	}
	got, err := readContents(log)
	if err := errors.Join(err, log.Close()); err != nil {
		t.Fatalf("the log opened, but reading or closing it failed: %v", err)
	}
	if !slices.Equal(got, want) {
		t.Fatalf("opened with %d entries, want %d:\n%.300q", len(got)-1, len(want)-1, got)
	}
	return false
}

func TestDamagedLogIsRefusedOrComplete(t *testing.T) {
	useShortFiles(t, 1<<11)
	dir, want := newUsedLog(t)
	files, err := os.ReadDir(dir)
	if err != nil || len(files) < 6 {
		t.Fatalf("the log has %d files (%v); this test wants several", len(files), err)
	}
	if refused := requireIntactOrRefused(t, copyDir(t, dir), want); refused {
		t.Fatal("an undamaged log is refused")
	}
	refusals := 0
	for _, file := range files {
		raw, err := os.ReadFile(filepath.Join(dir, file.Name()))
		if err != nil {
			t.Fatal(err)
		}
		for what, damaged := range damagedCopies(raw) {
			t.Run(file.Name()+" "+what, func(t *testing.T) {
				damagedDir := copyDir(t, dir)
				if err := os.WriteFile(filepath.Join(damagedDir, file.Name()), damaged, 0o600); err != nil {
					t.Fatal(err)
				}
				if requireIntactOrRefused(t, damagedDir, want) {
					refusals++
					requireIntactOrRefused(t, damagedDir, want) // a failed open may modify files, so check again
				}
			})
		}
		t.Run(file.Name()+" is missing", func(t *testing.T) {
			damagedDir := copyDir(t, dir)
			if err := os.Remove(filepath.Join(damagedDir, file.Name())); err != nil {
				t.Fatal(err)
			}
			if refused := requireIntactOrRefused(t, damagedDir, want); !refused && file.Name() != "lock" {
				t.Error("the log opened although a file is missing")
			}
		})
	}
	if refusals < 40 {
		t.Errorf("only %d damaged logs were refused, want at least 40", refusals)
	}
}

// damagedCopies returns copies of a file with a flipped bit or a missing end, at places all over
// the file.
func damagedCopies(raw []byte) map[string][]byte {
	out := map[string][]byte{}
	step := max(1, len(raw)/10)
	for at := 0; at < len(raw); at += step {
		for _, offset := range []int{at, min(at+step/2+5, len(raw)-1)} {
			flipped := slices.Clone(raw)
			flipped[offset] ^= 1 << (offset % 8)
			out[fmt.Sprintf("with a flipped bit at %d", offset)] = flipped
		}
		out[fmt.Sprintf("cut at %d", at)] = slices.Clone(raw[:at])
		zeroed := slices.Clone(raw)
		clear(zeroed[at:min(at+step, len(raw))])
		out[fmt.Sprintf("zeroed at %d", at)] = zeroed
	}
	return out
}

// The raft-wal library mistakes a flipped bit in the last batch for an interrupted write, and drops
// acknowledged entries. Only the mark file, which records the log's last index, reveals the loss.
func TestMarkFileRevealsAMissingLastBatch(t *testing.T) {
	dir := t.TempDir()
	log := openTestLog(t, dir)
	appendTo(t, log, 1, 4)
	before, err := os.ReadFile(filepath.Join(dir, markName))
	if err != nil {
		t.Fatal(err)
	}
	if err := errors.Join(log.StoreLog(logEntry(5)), log.Close()); err != nil {
		t.Fatal(err)
	}
	names, _ := filepath.Glob(filepath.Join(dir, "*.wal"))
	raw, err := os.ReadFile(names[0])
	if err != nil {
		t.Fatal(err)
	}
	at := strings.LastIndex(string(raw), "entry 5;")
	raw[at] ^= 1
	if err := os.WriteFile(names[0], raw, 0o600); err != nil {
		t.Fatal(err)
	}
	if _, err := openLog(dir, newSilentRaftLogger()); !errors.Is(err, ErrDamaged) || !strings.Contains(err.Error(), "ends at entry 4, but entry 5 was previously written to disk") {
		t.Fatalf("opening a log without its last batch: got %v, want ErrDamaged for entry 5", err)
	}
	// If the process crashes during the append, the old mark is still there. Then the write is
	// really torn.
	if err := os.WriteFile(filepath.Join(dir, markName), before, 0o600); err != nil {
		t.Fatal(err)
	}
	log = openTestLog(t, dir)
	defer log.Close()
	if last, _ := log.LastIndex(); last != 4 {
		t.Fatalf("the log ends at %d, want 4", last)
	}
	appendTo(t, log, 5, 9)
}

// The mark file records the log's last index. It must still match the log after DeleteRange.
func TestCutsMoveTheMarkOnlyWithTheLog(t *testing.T) {
	for _, test := range []struct {
		name     string
		from, to uint64
		wantLast uint64 // last entry afterwards
	}{
		{"the head", 1, 4, 9},
		{"the tail", 7, 9, 6},
		{"everything", 1, 9, 0},
		{"more than there is", 1, 12, 0},
		{"a range after the last entry", 10, 12, 9},
		{"nothing at all", 0, 0, 9},
	} {
		t.Run(test.name, func(t *testing.T) {
			dir := t.TempDir()
			log := openTestLog(t, dir)
			appendTo(t, log, 1, 9)
			if err := log.DeleteRange(test.from, test.to); err != nil {
				t.Fatal(err)
			}
			// Raft may truncate an empty log again, at another entry.
			if test.wantLast == 0 {
				if err := errors.Join(log.DeleteRange(5, 7), log.DeleteRange(0, 0)); err != nil {
					t.Fatal(err)
				}
			}
			if err := log.Close(); err != nil {
				t.Fatal(err)
			}
			if summary, err := Inspect(dir); err != nil || summary.Last != test.wantLast {
				t.Fatalf("Inspect = %+v, %v; want last index %d", summary, err, test.wantLast)
			}
			log = openTestLog(t, dir)
			defer log.Close()
			appendTo(t, log, test.wantLast+1, test.wantLast+3)
		})
	}
}

// The test simulates a crash after a log file became full, but before the meta file listed the next
// log file.
func TestFullLastFileIsFollowedByAnother(t *testing.T) {
	useShortFiles(t, 1<<11)
	dir := t.TempDir()
	log := openTestLog(t, dir)
	var staleMeta []byte
	last := uint64(0)
	for full := false; !full; {
		raw, err := os.ReadFile(filepath.Join(dir, metaName))
		if err != nil {
			t.Fatal(err)
		}
		staleMeta = raw
		last++
		// The second call waits for the next file, which is created in the background.
		if err := errors.Join(log.StoreLog(logEntry(last)), log.DeleteRange(last+1, last+1)); err != nil {
			t.Fatal(err)
		}
		meta, err := decodeMeta(staleMeta)
		if err != nil {
			t.Fatal(err)
		}
		full = lastFileIsFull(t, dir, meta.Log)
	}
	want, err := readContents(log)
	if err := errors.Join(err, log.Close()); err != nil {
		t.Fatal(err)
	}
	next, _ := filepath.Glob(filepath.Join(dir, "*.wal"))
	for _, name := range next[1:] {
		os.Remove(name)
	}
	if err := os.WriteFile(filepath.Join(dir, metaName), staleMeta, 0o600); err != nil {
		t.Fatal(err)
	}
	if requireIntactOrRefused(t, dir, want) {
		t.Fatal("the log was refused as damaged")
	}
	log = openTestLog(t, dir)
	appendTo(t, log, last+1, last+9)
	if err := log.Close(); err != nil {
		t.Fatal(err)
	}
	if summary, err := Inspect(dir); err != nil || summary.First != 1 || summary.Last != last+9 {
		t.Fatalf("Inspect = %+v, %v; want all appended entries", summary, err)
	}
}

func lastFileIsFull(t *testing.T, dir string, state types.PersistentState) bool {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "*.wal"))
	if err != nil {
		t.Fatal(err)
	}
	return len(names) > len(state.Segments)
}

func TestCodecKeepsEveryField(t *testing.T) {
	for _, want := range []*raft.Log{
		{},
		logEntry(3),
		{Index: 1 << 60, Term: 1 << 61, Type: raft.LogConfiguration, Extensions: []byte("more"), AppendedAt: time.Unix(9, 9)},
	} {
		var buf strings.Builder
		if err := (codec{}).Encode(want, &buf); err != nil {
			t.Fatal(err)
		}
		record := []byte(buf.String())
		got := raft.Log{Term: 99, Data: []byte("old")}
		if err := (codec{}).Decode(record, &got); err != nil {
			t.Fatal(err)
		}
		if fmt.Sprintf("%+v", got) != fmt.Sprintf("%+v", *want) {
			t.Fatalf("got %+v, want %+v", got, *want)
		}
		for i := range record {
			record[i] ^= 1
			if err := (codec{}).Decode(record, &got); !errors.Is(err, ErrDamaged) {
				t.Fatalf("with a flipped bit at %d: got %v, want ErrDamaged", i, err)
			}
			record[i] ^= 1
			if err := (codec{}).Decode(record[:i], &got); !errors.Is(err, ErrDamaged) {
				t.Fatalf("with the record truncated at %d: got %v, want ErrDamaged", i, err)
			}
		}
	}
}

func TestInspect(t *testing.T) {
	empty := t.TempDir()
	for _, dir := range []string{empty, filepath.Join(empty, "absent")} {
		if summary, err := Inspect(dir); err != nil || summary != (LogSummary{}) {
			t.Fatalf("without a log, Inspect = %+v, %v; want an empty summary", summary, err)
		}
	}
	if left, _ := os.ReadDir(empty); len(left) != 0 {
		t.Fatalf("Inspect left %v in an empty directory", left)
	}
	dir, _ := newUsedLog(t)
	want := LogSummary{First: 12, Last: 64, LastTerm: 4, Term: 7}
	if summary, err := Inspect(dir); err != nil || summary != want {
		t.Fatalf("Inspect = %+v, %v; want %+v", summary, err, want)
	}
	log := openTestLog(t, dir)
	defer log.Close()
	if _, err := Inspect(dir); err == nil || errors.Is(err, ErrDamaged) {
		t.Fatalf("inspecting an open log: got %v, want an error other than ErrDamaged", err)
	}
}

// InspectFirstAndLast skips the middle of a log, because the server reads the whole log anyway when
// it starts.
func TestInspectReadsOnlyTheEndsOfALog(t *testing.T) {
	dir := t.TempDir()
	log := openTestLog(t, dir)
	appendTo(t, log, 1, 9)
	if err := log.Close(); err != nil {
		t.Fatal(err)
	}
	want, err := Inspect(dir)
	if err != nil {
		t.Fatal(err)
	}
	names, err := filepath.Glob(filepath.Join(dir, "*.wal"))
	if err != nil || len(names) != 1 {
		t.Fatal(names, err)
	}
	data, err := os.ReadFile(names[0])
	if err != nil {
		t.Fatal(err)
	}
	data[len(bytes.TrimRight(data, "\x00"))/2] ^= 1
	if err := os.WriteFile(names[0], data, 0o600); err != nil {
		t.Fatal(err)
	}
	if summary, err := InspectFirstAndLast(dir); err != nil || summary != want {
		t.Errorf("InspectFirstAndLast = %+v, %v; want %+v", summary, err, want)
	}
	if _, err := Inspect(dir); !errors.Is(err, ErrDamaged) {
		t.Errorf("Inspect returned %v, want ErrDamaged", err)
	}
	if log, err := openLog(dir, newSilentRaftLogger()); !errors.Is(err, ErrDamaged) {
		t.Errorf("openLog returned %v, want ErrDamaged", errors.Join(err, log.Close()))
	}
}

// BenchmarkOpen reads 16384 entries of 1 KiB, the largest expected log.
func BenchmarkOpen(b *testing.B) {
	dir := b.TempDir()
	log := openTestLog(b, dir)
	for i := uint64(1); i <= 1<<14; i += 64 {
		var batch []*raft.Log
		for j := range uint64(64) {
			batch = append(batch, &raft.Log{Index: i + j, Term: 1, Data: make([]byte, 1<<10)})
		}
		if err := log.StoreLogs(batch); err != nil {
			b.Fatal(err)
		}
	}
	log.Close()
	for b.Loop() {
		openTestLog(b, dir).Close()
	}
}

// BenchmarkMark measures the cost of updating the mark file, which follows every append.
func BenchmarkMark(b *testing.B) {
	mark, err := openMark(b.TempDir(), true)
	if err != nil {
		b.Fatal(err)
	}
	defer mark.file.Close()
	for i := uint64(0); b.Loop(); i++ {
		if err := mark.writeMark(i); err != nil {
			b.Fatal(err)
		}
	}
}

// openLog opens the log in dir, or creates an empty log. It verifies every entry.
func openLog(dir string, logger *raftLogger) (logStore, error) {
	return openLogWith(dir, logger, verifyLog)
}
