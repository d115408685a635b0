package recordlog

import (
	"bytes"
	"fmt"
	"log/slog"
	"math"
	"os"
	"path/filepath"
	"slices"
	"testing"
	"time"

	"pgregory.net/rapid"
)

// model pairs a log with the records that it should contain.
type model struct {
	log     *Log
	options Options
	now     time.Time
	appends int

	records   []modelRecord // on disk, oldest first
	unflushed []modelRecord
	positions map[string]Position // by the record's data
}

type modelRecord struct {
	p          Position
	timeMillis int64
	keys       [2]uint64
	data       string
}

func (r modelRecord) end() int64 { return r.p.offset() + headerBytes + int64(len(r.data)) }

func (m *model) open(t *rapid.T, dir string) {
	var err error
	if m.log, err = Open(dir, m.options); err != nil {
		t.Fatal(err)
	}
}

func (m *model) append(t *rapid.T) {
	for range rapid.IntRange(1, 20).Draw(t, "records") {
		m.appends++
		r := modelRecord{
			timeMillis: m.now.UnixMilli() - int64(rapid.IntRange(0, 300).Draw(t, "late")),
			keys:       [2]uint64{rapid.Uint64Range(0, 3).Draw(t, "key"), rapid.Uint64().Draw(t, "hash") | 1<<40},
			data:       fmt.Sprintf("%d %s", m.appends, rapid.StringN(0, 100, 400).Draw(t, "data")),
		}
		if !m.log.Append(r.timeMillis, r.keys, []byte(r.data)) {
			t.Fatal("a record was refused")
		}
		m.unflushed = append(m.unflushed, r)
	}
}

// flush flushes the log and records the positions of the new records.
func (m *model) flush(t *rapid.T) {
	if err := m.log.Flush(); err != nil {
		t.Fatal(err)
	}
	i := len(m.unflushed)
	if i == 0 {
		return
	}
	err := m.log.Scan(t.Context(), 0, m.now.UnixMilli()+1, func(_ string, _ int64, data []byte) bool {
		i--
		m.unflushed[i].p = m.positions[string(data)]
		return i > 0
	})
	if err != nil || i > 0 {
		t.Fatalf("%d records of %d are missing after a flush, %v", i, len(m.unflushed), err)
	}
	m.records, m.unflushed = append(m.records, m.unflushed...), nil
}

// forgetDeletedSegments updates the model after the log has deleted segments. The test fails if a segment
// was deleted too early.
func (m *model) forgetDeletedSegments(t *rapid.T) {
	bytes := m.log.Stats().Bytes
	if bytes > m.options.MaxBytes {
		t.Fatalf("the log uses %d bytes with a limit of %d", bytes, m.options.MaxBytes)
	}
	newest := map[uint32]int64{}
	for _, r := range m.records {
		newest[r.p.segment()] = max(newest[r.p.segment()], r.timeMillis)
	}
	for number, timeMillis := range newest {
		if _, err := os.Stat(m.log.path(number, recordsSuffix)); err == nil {
			continue
		}
		if timeMillis >= m.log.retentionCutoff() && bytes < m.options.MaxBytes/2 {
			t.Fatalf("segment %d was removed while the log uses %d bytes with a limit of %d", number, bytes, m.options.MaxBytes)
		}
		m.records = slices.DeleteFunc(m.records, func(r modelRecord) bool { return r.p.segment() == number })
	}
}

// expected returns the records that a read must return, newest first.
func (m *model) expected(matches func(modelRecord) bool) (matching []modelRecord) {
	for _, r := range slices.Backward(m.records) {
		if r.timeMillis >= m.log.retentionCutoff() && matches(r) {
			matching = append(matching, r)
		}
	}
	return matching
}

func (m *model) find(t *rapid.T) {
	m.flush(t)
	m.forgetDeletedSegments(t)
	key := rapid.Uint64Range(1, 3).Draw(t, "key")
	if len(m.records) > 0 && rapid.Bool().Draw(t, "by hash") {
		key = rapid.SampledFrom(m.records).Draw(t, "record").keys[1]
	}
	want := m.expected(func(r modelRecord) bool { return slices.Contains(r.keys[:], key) })
	err := m.log.Find(t.Context(), key, m.compare(t, &want, -1))
	if err != nil || len(want) > 0 {
		t.Fatalf("%d records are not found, %v", len(want), err)
	}
}

func (m *model) scan(t *rapid.T) {
	m.flush(t)
	m.forgetDeletedSegments(t)
	end := m.now.UnixMilli() + 1
	from := rapid.Int64Range(end-4000, end).Draw(t, "from")
	to := rapid.Int64Range(from, end).Draw(t, "to")
	want := m.expected(func(r modelRecord) bool { return from <= r.timeMillis && r.timeMillis < to })
	pageSize := rapid.IntRange(1, 50).Draw(t, "page")
	wantRemaining := max(0, len(want)-pageSize)
	err := m.log.Scan(t.Context(), from, to, m.compare(t, &want, pageSize))
	if err != nil || len(want) != wantRemaining {
		t.Fatalf("%d records are not found, %v", len(want)-wantRemaining, err)
	}
}

// compare returns a callback for Find or Scan that compares each record with the next one in want.
func (m *model) compare(t *rapid.T, want *[]modelRecord, pageSize int) func(string, int64, []byte) bool {
	return func(_ string, timeMillis int64, data []byte) bool {
		if len(*want) == 0 {
			t.Fatalf("unexpected record %.20q", data)
		}
		if r, p := (*want)[0], m.positions[string(data)]; r.p != p || r.timeMillis != timeMillis || r.data != string(data) {
			t.Fatalf("got %.20q (time %d, position %d), want %.20q (time %d, position %d)", data, timeMillis, p, r.data, r.timeMillis, r.p)
		}
		*want = (*want)[1:]
		pageSize--
		return pageSize != 0
	}
}

// crash simulates a crash by continuing with a copy of the current files.
func (m *model) crash(t *rapid.T) {
	newDir := m.log.dir + "+"
	if err := os.CopyFS(newDir, os.DirFS(m.log.dir)); err != nil {
		t.Fatal(err)
	}
	m.unflushed = nil
	old := m.log
	m.open(t, newDir)
	if err := old.Close(); err != nil {
		t.Fatal(err)
	}
	os.RemoveAll(old.dir)
}

// damage closes the log, applies change at a random offset of a segment, and reopens the log. The
// isLost function reports whether the change destroys a record.
func (m *model) damage(t *rapid.T, change func(path string, offset int64) error, isLost func(r modelRecord, offset int64) bool) {
	m.flush(t)
	m.forgetDeletedSegments(t)
	if err := m.log.Close(); err != nil {
		t.Fatal(err)
	}
	paths, _ := filepath.Glob(filepath.Join(m.log.dir, "*"+recordsSuffix))
	path := rapid.SampledFrom(paths).Draw(t, "file")
	var number uint32
	_, err := fmt.Sscanf(filepath.Base(path), "%d", &number)
	if err != nil {
		t.Fatal(err)
	}
	info, err := os.Stat(path)
	if err != nil {
		t.Fatal(err)
	}
	offset := rapid.Int64Range(0, info.Size()-1).Draw(t, "at")
	if err := change(path, offset); err != nil {
		t.Fatal(err)
	}
	m.records = slices.DeleteFunc(m.records, func(r modelRecord) bool { return r.p.segment() == number && isLost(r, offset) })
	m.open(t, m.log.dir)
}

func TestLogMatchesModel(t *testing.T) {
	root := t.TempDir()
	rapid.Check(t, func(t *rapid.T) {
		dir, err := os.MkdirTemp(root, "")
		if err != nil {
			t.Fatal(err)
		}
		m := &model{now: time.UnixMilli(1_800_000_000_000), positions: map[string]Position{}}
		m.options = Options{Logger: slog.New(slog.DiscardHandler), Retention: 3 * time.Second, MaxBytes: 64 << 10, Now: func() time.Time { return m.now }}
		m.options.OnWrite = func(p Position, _ [2]uint64, data []byte) { m.positions[string(data)] = p }
		m.open(t, dir)
		defer func() {
			m.log.Close()
			os.RemoveAll(m.log.dir)
		}()
		t.Repeat(map[string]func(*rapid.T){
			"append": m.append,
			"flush":  m.flush,
			"find":   m.find,
			"scan":   m.scan,
			"crash":  m.crash,
			"time passes": func(t *rapid.T) {
				m.flush(t)
				m.now = m.now.Add(time.Duration(rapid.IntRange(1, 1000).Draw(t, "ms")) * time.Millisecond)
				m.log.maintain()
			},
			"an index is lost": func(t *rapid.T) {
				indexes, _ := filepath.Glob(filepath.Join(m.log.dir, "*"+indexSuffix))
				if len(indexes) > 0 {
					os.Remove(rapid.SampledFrom(indexes).Draw(t, "index"))
				}
			},
			"a segment is truncated": func(t *rapid.T) {
				m.damage(t, os.Truncate, func(r modelRecord, offset int64) bool { return r.end() > offset })
			},
			"a byte changes": func(t *rapid.T) {
				m.damage(t, func(path string, offset int64) error { return changeByte(path, int(offset)) },
					func(r modelRecord, offset int64) bool { return r.p.offset() <= offset && offset < r.end() })
			},
		})
	})
}

// The lookup must also work for keys that are not evenly distributed.
func TestIndexFileFindsEachKey(t *testing.T) {
	keyFuncs := map[string]func(i int) uint64{
		"hashes":         func(i int) uint64 { return uint64(i) * 0x9e3779b97f4a7c15 },
		"numbers":        func(i int) uint64 { return uint64(i) },
		"high numbers":   func(i int) uint64 { return math.MaxUint64 - uint64(i) },
		"three keys":     func(i int) uint64 { return uint64(i%3) << 62 },
		"mostly one key": func(i int) uint64 { return uint64(max(0, i%1000-990)+5) << 60 },
	}
	for name, keyFunc := range keyFuncs {
		for _, records := range []int{0, 1, pageEntries, 5000} {
			x, want := &index{}, map[uint64][]uint32{1 << 63: nil, 3 << 60: nil, math.MaxUint64 / 3: nil}
			for i := range records {
				key := keyFunc(i)
				x.add(int64(i), int64(i+1), 0, []uint64{key})
				want[key] = append(want[key], uint32(i))
			}
			delete(want, 0)
			f, err := openIndex(bytes.NewReader(x.encode(7)), 7)
			if err != nil {
				t.Fatal(err)
			}
			for key, starts := range want {
				if got, err := f.find(key, noLimit); err != nil || !slices.Equal(got, starts) {
					t.Fatalf("%s, %d records: find(%x) = %v, want %v (error: %v)", name, records, key, got, starts, err)
				}
			}
		}
	}
}
