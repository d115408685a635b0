package consensus

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/hashicorp/raft"
	"github.com/hashicorp/raft-wal/types"
)

var errPowerOff = errors.New("the power is off")

// tearingFS is a file system that simulates power failures. In each directory in tearByDir, the
// power fails during the first write that contains an index. An index lists a log file's entries,
// and is part of the write that fills the file.
type tearingFS struct {
	types.VFS
	tearByDir map[string]func(*tornWrite) // each function zeroes the lost bytes
	t         testing.TB

	mu         sync.Mutex
	tornWrites map[string]*tornWrite // by directory; the interrupted write
}

// tornWrite is a write that contains an index and only partly reaches the disk.
type tornWrite struct {
	bytes      []byte // lost bytes are zero
	offset     int64  // offset of the write in the file
	indexStart int    // offset of the index frame within the write
}

// clearSectors zeroes every disk sector that overlaps w.bytes[from:to], as if the sector had not
// reached the disk.
func (w *tornWrite) clearSectors(from, to int) {
	const sector = 512
	first := (w.offset + int64(from)) / sector * sector
	last := (w.offset + int64(to) + sector - 1) / sector * sector
	clear(w.bytes[max(first-w.offset, 0):min(last-w.offset, int64(len(w.bytes)))])
}

// useTearingFS installs a tearingFS for the duration of the test.
func useTearingFS(t testing.TB) *tearingFS {
	old := logFS
	t.Cleanup(func() { logFS = old })
	fs := &tearingFS{VFS: old, tearByDir: map[string]func(*tornWrite){}, t: t, tornWrites: map[string]*tornWrite{}}
	logFS = fs
	return fs
}

// newDir creates a directory in which the power will fail. The function tear zeroes the bytes that
// do not reach the disk.
func (fs *tearingFS) newDir(t testing.TB, tear func(*tornWrite)) string {
	dir := t.TempDir()
	fs.mu.Lock()
	defer fs.mu.Unlock()
	fs.tearByDir[dir] = tear
	return dir
}

// restorePower makes a directory writable again. Further writes there are not torn.
func (fs *tearingFS) restorePower(dir string) {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	delete(fs.tornWrites, dir)
	delete(fs.tearByDir, dir)
}

func (fs *tearingFS) findTornWrite(dir string) *tornWrite {
	fs.mu.Lock()
	defer fs.mu.Unlock()
	return fs.tornWrites[dir]
}

func (fs *tearingFS) Create(dir, name string, size uint64) (types.WritableFile, error) {
	file, err := fs.VFS.Create(dir, name, size)
	return &tearingFile{file, fs, dir}, err
}

func (fs *tearingFS) OpenWriter(dir, name string) (types.WritableFile, error) {
	file, err := fs.VFS.OpenWriter(dir, name)
	return &tearingFile{file, fs, dir}, err
}

type tearingFile struct {
	types.WritableFile
	fs  *tearingFS
	dir string
}

func (f *tearingFile) WriteAt(raw []byte, offset int64) (int, error) {
	f.fs.mu.Lock()
	defer f.fs.mu.Unlock()
	tear, index := f.fs.tearByDir[f.dir], findIndexFrame(raw, offset)
	if f.fs.tornWrites[f.dir] != nil {
		return 0, errPowerOff
	}
	if tear == nil || index < 0 {
		return f.WritableFile.WriteAt(raw, offset)
	}
	write := &tornWrite{bytes: slices.Clone(raw), offset: offset, indexStart: index}
	f.fs.tornWrites[f.dir] = write
	tear(write)
	if _, err := f.WritableFile.WriteAt(write.bytes, offset); err != nil {
		f.fs.t.Error(err)
	}
	return 0, errPowerOff
}

// findIndexFrame returns the position of the index frame in a write, or -1 if there is none.
func findIndexFrame(raw []byte, offset int64) int {
	next := 0
	if offset == 0 {
		next = fileHeadSize
	}
	for next+frameHeadSize <= len(raw) {
		switch raw[next] {
		case frameIndex:
			return next
		case frameEntry:
			length := int(raw[next+4]) | int(raw[next+5])<<8 | int(raw[next+6])<<16 | int(raw[next+7])<<24
			next += frameHeadSize + (length+7)/8*8
		default:
			return -1
		}
	}
	return -1
}

const (
	entriesPerAppend = 512
	bytesPerEntry    = 4 << 10
)

// appendUntilPowerOff appends entries until the power fails, and returns the index of the last
// acknowledged entry.
func appendUntilPowerOff(t testing.TB, log logStore, from uint64) (acknowledged uint64) {
	t.Helper()
	for next := from; ; next += entriesPerAppend {
		var batch []*raft.Log
		for index := next; index < next+entriesPerAppend; index++ {
			batch = append(batch, newLongEntry(index))
		}
		if err := log.StoreLogs(batch); errors.Is(err, errPowerOff) {
			return next - 1
		} else if err != nil {
			t.Fatal(err)
		}
	}
}

func newLongEntry(index uint64) *raft.Log {
	text := fmt.Sprintf("entry %d;", index)
	return &raft.Log{Index: index, Term: 1, Data: []byte(strings.Repeat(text, bytesPerEntry/len(text)))}
}

// requireEntries fails the test unless the log contains exactly the entries 1 to last.
func requireEntries(t testing.TB, log logStore, last uint64) {
	t.Helper()
	first, end, err := firstAndLastIndex(log)
	if err != nil || first != 1 || end != last {
		t.Fatalf("got entries %d to %d (%v), want 1 to %d", first, end, err, last)
	}
	for index := first; index <= last; index++ {
		var got raft.Log
		if err := log.GetLog(index, &got); err != nil || string(got.Data) != string(newLongEntry(index).Data) {
			t.Fatalf("entry %d is %.30q (%v)", index, got.Data, err)
		}
	}
}

// tornWriteCases lists the states in which a crash can leave a write. A process crash leaves a
// prefix of the write on disk. A power failure can leave any subset of its sectors.
var tornWriteCases = []struct {
	name       string
	tear       func(*tornWrite)
	isComplete bool // the whole write is on disk, but was not acknowledged
}{
	{"nothing is on disk", func(w *tornWrite) { clear(w.bytes) }, false},
	{"the header of the first frame is on disk", func(w *tornWrite) { clear(w.bytes[frameHeadSize:]) }, false},
	{"half of the bytes before the index are on disk", func(w *tornWrite) { clear(w.bytes[w.indexStart/2:]) }, false},
	{"all bytes before the index are on disk", func(w *tornWrite) { clear(w.bytes[w.indexStart:]) }, false},
	{"only the header of the index is on disk", func(w *tornWrite) { clear(w.bytes[w.indexStart+frameHeadSize:]) }, false},
	{"half of the index is on disk", func(w *tornWrite) { clear(w.bytes[(w.indexStart+len(w.bytes))/2:]) }, false},
	{"all but the commit frame is on disk", func(w *tornWrite) { clear(w.bytes[len(w.bytes)-frameHeadSize:]) }, false},
	{"all but the checksum is on disk", func(w *tornWrite) { clear(w.bytes[len(w.bytes)-4:]) }, false},
	{"all but the first sector is on disk", func(w *tornWrite) { w.clearSectors(0, 1) }, false},
	{"all but the sector where the index begins is on disk", func(w *tornWrite) { w.clearSectors(w.indexStart, w.indexStart+1) }, false},
	{"all but one sector of the index is on disk", func(w *tornWrite) {
		middle := (w.indexStart + len(w.bytes)) / 2
		w.clearSectors(middle, middle+1)
	}, false},
	{"only the second half is on disk", func(w *tornWrite) { w.clearSectors(0, len(w.bytes)/2) }, false},
	{"only the last sector is on disk", func(w *tornWrite) { w.clearSectors(0, len(w.bytes)-600) }, false},
	{"the whole write is on disk", func(*tornWrite) {}, true},
}

// The first release mistook a torn index for a complete one, recorded the file as full, and then
// failed to open the log. The current version must repair the file.
func TestFileWithATornIndexIsRepaired(t *testing.T) {
	useShortFiles(t, 8<<20)
	fs := useTearingFS(t)
	for _, test := range tornWriteCases[4:8] { // cases in which the index frame's header is on disk
		t.Run(test.name, func(t *testing.T) {
			dir := fs.newDir(t, test.tear)
			log := openTestLog(t, dir)
			last := appendUntilPowerOff(t, log, 1)
			write := fs.findTornWrite(dir)
			log.Close() // fails, because the power is off
			fs.restorePower(dir)
			recordFullFile(t, dir, last, uint64(write.offset)+uint64(write.indexStart)+frameHeadSize)

			log = openTestLog(t, dir)
			defer log.Close()
			requireEntries(t, log, last)
			if err := log.StoreLog(newLongEntry(last + 1)); err != nil {
				t.Fatal(err)
			}
			requireEntries(t, log, last+1)
		})
	}
}

// recordFullFile marks the last log file as full in the meta file, as the first release did when it
// found a torn index.
func recordFullFile(t *testing.T, dir string, last, indexStart uint64) {
	t.Helper()
	raw, err := os.ReadFile(filepath.Join(dir, metaName))
	if err != nil {
		t.Fatal(err)
	}
	content, err := decodeMeta(raw)
	if err != nil {
		t.Fatal(err)
	}
	full := content.Log.Segments[0]
	full.MaxIndex, full.IndexStart, full.SealTime = last, indexStart, time.Now()
	if err := (&metaStore{dir: dir, cachedContent: content}).rotate(full); err != nil {
		t.Fatal(err)
	}
}

func TestDamageBeforeATornWriteIsRefused(t *testing.T) {
	useShortFiles(t, 8<<20)
	fs := useTearingFS(t)
	for _, test := range []struct {
		name       string
		hasOldMark bool // the mark file, which records the log's end, is stale
	}{{"after a kill", false}, {"after a power failure", true}} {
		t.Run(test.name, func(t *testing.T) {
			dir := fs.newDir(t, tornWriteCases[5].tear)
			log := openTestLog(t, dir)
			last := appendUntilPowerOff(t, log, 1)
			log.Close() // fails, because the power is off
			fs.restorePower(dir)
			if test.hasOldMark {
				if err := os.WriteFile(filepath.Join(dir, markName), encodeMark(1, last/2), 0o600); err != nil {
					t.Fatal(err)
				}
			}
			flipBit(t, dir, fmt.Sprintf("entry %d;", last-2))
			for range 2 { // a failed open must not modify the log
				if log, err := openLog(dir, newSilentRaftLogger()); !errors.Is(err, ErrDamaged) {
					t.Fatalf("opening a log with a corrupt acknowledged entry: got %v, want ErrDamaged", errors.Join(err, log.Close()))
				}
			}
		})
	}
}

// flipBit finds text in the first log file and flips one of its bits.
func flipBit(t *testing.T, dir, text string) {
	t.Helper()
	names, err := filepath.Glob(filepath.Join(dir, "*.wal"))
	if err != nil || len(names) == 0 {
		t.Fatal(names, err)
	}
	raw, err := os.ReadFile(names[0])
	if err != nil {
		t.Fatal(err)
	}
	offset := strings.Index(string(raw), text)
	if offset < 0 {
		t.Fatalf("%q is not in %s", text, names[0])
	}
	raw[offset] ^= 1
	if err := os.WriteFile(names[0], raw, 0o600); err != nil {
		t.Fatal(err)
	}
}

// scanSegment must terminate on any input, and report only appends that lie within the file.
func FuzzScanSegment(f *testing.F) {
	dir := f.TempDir()
	useShortFiles(f, 1<<10)
	log := openTestLog(f, dir)
	appendTo(f, log, 1, 40)
	log.Close()
	names, err := filepath.Glob(filepath.Join(dir, "*.wal"))
	if err != nil || len(names) < 2 {
		f.Fatal(names, err)
	}
	for _, name := range names {
		raw, err := os.ReadFile(name)
		if err != nil {
			f.Fatal(err)
		}
		f.Add(raw)
	}
	f.Fuzz(func(t *testing.T, raw []byte) {
		scan, err := scanSegment(strings.NewReader(string(raw)))
		if err != nil {
			t.Fatal(err)
		}
		if scan.end > int64(len(raw)) || scan.indexOffset > scan.end || len(scan.offsets) > len(raw)/frameHeadSize {
			t.Fatalf("scan %+v exceeds the file's %d bytes", scan, len(raw))
		}
		for _, offset := range scan.offsets {
			if int64(offset) >= scan.end || raw[offset] != frameEntry {
				t.Fatalf("the scan reports an entry at offset %d, but there is none", offset)
			}
		}
	})
}
