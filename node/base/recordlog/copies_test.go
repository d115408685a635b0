package recordlog

import (
	"bytes"
	"context"
	"errors"
	"fmt"
	"io/fs"
	"math"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// smallSegments gives a log segments of 8 KiB, and no limit.
var smallSegments = Options{MaxBytes: 64 << 10, ExtraBytes: func() int64 { return 1 << 40 }}

func (s *sibling) requireNothingToFetch(from *sibling) {
	s.in.t.Helper()
	before := s.fetched
	if s.catchUp(from); s.fetched != before {
		s.in.t.Errorf("%s has fetched %d more bytes from %s", s.name, s.fetched-before, from.name)
	}
}

// usedBytes returns the size of the segments and their indexes.
func (s *sibling) usedBytes() (bytes int64) {
	for _, path := range append(s.filesWith(recordsSuffix), s.filesWith(indexSuffix)...) {
		info, err := os.Stat(path)
		requireSuccess(s.in.t, err)
		bytes += info.Size()
	}
	return bytes
}

func TestCopiesCountTowardTheQuota(t *testing.T) {
	const quota = 64 << 10
	in := newInstitution(t)
	a, b := in.add("a", smallSegments), in.add("b", Options{MaxBytes: quota})
	all := b.write(100)
	b.restart()
	for range 40 {
		all = append(all, a.write(20)...)
		b.catchUp(a)
		if used := b.usedBytes(); used > quota+quota/minSegments {
			t.Fatalf("the log uses %d bytes with a limit of %d", used, quota)
		}
	}
	kept := b.times()
	if len(kept) < 150 {
		t.Fatalf("got %d records, want at least 150", len(kept))
	}
	b.requireExactly(all[len(all)-len(kept):])
	if got, want := b.DisplacedBefore(), all[len(all)-len(kept)-1]+1; got != want {
		t.Errorf("the records were displaced before %d, want %d", got, want)
	}
	b.restart()
	b.requireNothingToFetch(a)
}

func TestOldHistoryDisplacesNoRecord(t *testing.T) {
	const space = 64 << 10
	var b *sibling
	free := func() int64 {
		if b == nil {
			return space
		}
		return space - b.bytesOnDisk()
	}
	for name, o := range map[string]Options{"quota": {MaxBytes: space}, "disk": {FreeBytes: free}} {
		t.Run(name, func(t *testing.T) {
			in := newInstitution(t)
			a := in.add("a", smallSegments)
			old := a.write(600)
			a.restart()
			b = in.add("b", o)
			own := b.write(80)
			b.restart()
			backlog := b.catchUp(a)
			fetched := except(b.times(), own)
			if len(fetched) < 50 || backlog.NeededBytes < 100<<10 || b.usedBytes() > space {
				t.Fatalf("got %d old records in %d bytes, and %+v", len(fetched), b.usedBytes(), backlog)
			}
			b.requireExactly(slices.Concat(old[len(old)-len(fetched):], own))
			if got, want := b.CompleteSince(), fetched[0]; got != want {
				t.Errorf("the history begins at %d, want %d", got, want)
			}
			b.requireNothingToFetch(a)

			b.opts.MaxBytes, b.opts.FreeBytes = 0, nil
			b.restart()
			if backlog := b.catchUp(a); backlog.NeededBytes != 0 || b.CompleteSince() != 0 {
				t.Errorf("with more space: the history begins at %d, and the backlog is %+v", b.CompleteSince(), backlog)
			}
			b.requireExactly(slices.Concat(old, own))
		})
	}
}

func TestOldHistoryDisplacesNoRecordThatCameDuringTheCall(t *testing.T) {
	in := newInstitution(t)
	a := in.add("a", smallSegments)
	a.write(600)
	a.restart()
	b := in.add("b", Options{MaxBytes: 64 << 10})
	b.apply(a, b.ask(a))
	resp := b.ask(a)
	own := b.write(150)
	b.apply(a, resp)
	if b.removedUntil != 0 || len(except(own, b.times())) > 0 {
		t.Errorf("the records until %d were displaced", b.removedUntil)
	}
}

func TestRepeatedPartDisplacesNoRecord(t *testing.T) {
	in := newInstitution(t)
	a, b := in.add("a", smallSegments), in.add("b", Options{MaxBytes: 64 << 10})
	a.write(300)
	b.apply(a, b.ask(a))
	resp := b.ask(a)
	b.apply(a, resp)
	kept := b.times()
	b.opts.MaxBytes = b.bytesOnDisk()
	b.apply(a, resp)
	b.requireExactly(kept)
}

func TestEachNodeAppliesItsOwnRetention(t *testing.T) {
	in := newInstitution(t)
	a := in.add("a", Options{Retention: 16 * time.Hour})
	short, long := in.add("short", Options{Retention: 8 * time.Hour}), in.add("long", Options{Retention: 80 * time.Hour})
	var all []int64
	for range 8 {
		in.now = in.now.Add(3 * time.Hour)
		all = append(all, a.write(10)...)
		for _, s := range in.members {
			s.maintain()
		}
		short.catchUp(a)
		long.catchUp(a)
	}
	long.requireExactly(all)
	a.requireExactly(all[20:])
	short.requireExactly(all[50:])
	if files := short.filesWith(recordsSuffix); len(files) != 1+3 {
		t.Errorf("got the files %q, want the open segment and three copies", files)
	}
	if short.fetched != long.fetched || int64(long.fetched) != long.copiedFileBytes() {
		t.Errorf("the nodes have fetched %d and %d bytes, want %d", short.fetched, long.fetched, long.copiedFileBytes())
	}
	for _, s := range []*sibling{a, short} {
		s.restart()
		s.requireNothingToFetch(long)
	}
}

func (s *sibling) copiedFileBytes() (bytes int64) {
	for copied := range eachOf(s.copies) {
		bytes += copied.size
	}
	return bytes
}

func TestNoCopyIsShortenedBecauseItsOriginHasLess(t *testing.T) {
	for name, keptBytes := range map[string]int64{"nothing": 0, "half a header": 30, "half a record": 60, "some records": 1000} {
		t.Run("the origin keeps "+name, func(t *testing.T) {
			in := newInstitution(t)
			a, b := in.add("a", Options{}), in.add("b", Options{})
			all := a.write(20)
			b.catchUp(a)
			a.kill()
			requireSuccess(t, os.Truncate(a.path(1, recordsSuffix), keptBytes))
			a.start()
			all = append(all, a.write(30)...)
			b.catchUp(a)
			b.requireExactly(all)
			a.catchUp(b)
			a.requireExactly(all)
			a.restart()
			a.requireExactly(all)
		})
	}
}

func TestRecordsOfARemovedNodeComeFromAnySibling(t *testing.T) {
	in := newInstitution(t)
	removed, b := in.add("removed", smallSegments), in.add("b", smallSegments)
	all := removed.write(100)
	b.catchUp(removed)
	c := in.add("c", smallSegments)
	c.catchUp(b)
	d := in.add("d", smallSegments)
	d.catchUp(c)
	d.restart()
	d.requireExactly(all)
	if origins, newest := d.Origins(), d.NewestOf("removed"); !slices.Equal(origins, []string{"removed"}) || newest != all[99] {
		t.Errorf("got the origins %q with records until %d, want the removed node's until %d", origins, newest, all[99])
	}
}

func TestLateResponsesFromTwoRunsHideNoSegment(t *testing.T) {
	in := newInstitution(t)
	a, b := in.add("a", Options{}), in.add("b", Options{})
	fromFirstRun := b.ask(a)
	all := a.write(5)
	a.restart()
	b.apply(a, b.ask(a))
	fromSecondRun := b.ask(a)
	fromSecondRun.Parts = nil
	b.apply(a, fromFirstRun)
	b.apply(a, fromSecondRun)
	b.catchUp(a)
	b.requireExactly(all)
}

func TestCursorGivesARecordWhoseSecondHalfCameHoursLater(t *testing.T) {
	in := newInstitution(t)
	a, b := in.add("a", Options{}), in.add("b", Options{})
	all := a.write(5)
	b.apply(a, b.ask(a))
	resp := b.ask(a)
	resp.Parts[0].Data = resp.Parts[0].Data[:len(resp.Parts[0].Data)-10]
	b.apply(a, resp)
	in.now = in.now.Add(2 * idleCopyAge)
	b.maintain()
	r := &feedReader{origin: "a"}
	r.readAll(b)
	b.catchUp(a)
	r.readAll(b)
	requireTimes(t, "following", r.read, all)
}

func TestOnCopyReceivesEachRecordOnce(t *testing.T) {
	in := newInstitution(t)
	var copied []int64
	a, b := in.add("a", smallSegments), in.add("b", Options{})
	c := in.add("c", Options{OnCopy: func(origin string, at int64, data []byte) {
		if copied = append(copied, at); origin != "a" || string(data) != textOf(at) {
			t.Errorf("record %d is %.20q from %q", at, data, origin)
		}
	}})
	var all []int64
	for range 3 {
		all = append(all, a.write(50)...)
		b.catchUp(a)
		c.apply(a, c.ask(a))
		late := c.ask(a)
		c.catchUp(b)
		c.apply(a, late)
		c.restart()
	}
	requireTimes(t, "copied", copied, all)
}

func TestFullDiskStopsTheCopyUntilSpaceComesBack(t *testing.T) {
	in := newInstitution(t)
	diskErr := errors.New("the disk is nearly full")
	a, b := in.add("a", Options{}), in.add("b", Options{CheckDiskSpace: func() error { return diskErr }})
	all := a.write(5)
	b.apply(a, b.ask(a))
	if backlog, err := b.source(a).Apply(b.ask(a)); !errors.Is(err, diskErr) || backlog.Bytes != a.size {
		t.Errorf("got %+v and %v, want %d missing bytes and the disk's error", backlog, err, a.size)
	}
	diskErr = nil
	b.catchUp(a)
	b.requireExactly(all)
}

func TestBackupHasTheCopies(t *testing.T) {
	in := newInstitution(t)
	a, b := in.add("a", smallSegments), in.add("b", smallSegments)
	all := slices.Concat(a.write(100), b.write(100))
	b.catchUp(a)
	restore := b.backUp()
	b.kill()
	b.wipe()
	for range 2 {
		restore(b)
		b.start()
		b.requireExactly(all)
		b.requireNothingToFetch(a)
		b.kill()
	}
	b.start()
}

func TestUncopiedPeriodSurvivesARestartAndARestore(t *testing.T) {
	in := newInstitution(t)
	a := in.add("a", Options{})
	a.write(1)
	from := in.now.UnixMilli() - 60_000
	a.NoteUncopied(from, from+1000)
	a.restart()
	restore := a.backUp()
	a.kill()
	a.wipe()
	restore(a)
	a.start()
	if lost := a.LostPeriods(); len(lost) == 0 || lost[0].FromMs != from || lost[0].ToMs != from+1000 {
		t.Errorf("got the lost periods %v, want one from %d", lost, from)
	}
}

func TestIndexOfVersion1IsStillUsed(t *testing.T) {
	in := newInstitution(t)
	a := in.add("a", Options{})
	old := a.write(10)
	a.restart()
	requireSuccess(t, a.Close())
	path := a.path(1, indexSuffix)
	index, err := os.ReadFile(path)
	requireSuccess(t, err)
	byteOrder.PutUint32(index[len(indexMagic):], 1)
	appendChecksum(index[:indexHeaderBytes-checksumBytes], 0)
	requireSuccess(t, os.WriteFile(path, index, 0o600))

	a.start()
	a.requireExactly(slices.Concat(old, a.write(10)))
	if after, _ := os.ReadFile(path); !bytes.Equal(after, index) {
		t.Error("the index was rebuilt")
	}
	if got := a.KeysSince(); got != old[9]+1 {
		t.Errorf("the indexes have all keys since %d, want %d", got, old[9]+1)
	}
}

// requireOnlyLogFiles fails if the log's parent directory has a file that does not belong to a log.
func (s *sibling) requireOnlyLogFiles() {
	requireSuccess(s.in.t, filepath.WalkDir(filepath.Dir(s.dir), func(path string, file fs.DirEntry, err error) error {
		if dir := filepath.Dir(path); err == nil && !file.IsDir() && dir != s.dir && dir != filepath.Join(s.dir, copiesDir) {
			s.in.t.Errorf("%s is outside the log", path)
		}
		return err
	}))
}

func TestAnyOriginNameStaysInTheDirectory(t *testing.T) {
	in := newInstitution(t)
	b := in.add("b", Options{})
	var all []int64
	for _, name := range []string{"../../x", "x/y", "..", "", "A", "a", "节点 1", "a\x00\n", strings.Repeat("n", 1000)} {
		from := in.add(name, Options{})
		all = append(all, from.write(2)...)
		b.catchUp(from)
	}
	b.restart()
	b.requireExactly(all)
	b.requireOnlyLogFiles()
}

// A malformed message may add nonsense, but never takes a record that the log has.
func FuzzSiblingMessages(f *testing.F) {
	l := open(f, f.TempDir(), Options{})
	fill(f, l, 1, 3)
	data, err := os.ReadFile(l.path(1, recordsSuffix))
	if err != nil {
		f.Fatal(err)
	}
	encode := func(id uint64, size, offset int64, data []byte, isSealed bool) []byte {
		encoded, _ := proto.Marshal(&apiv1.LogResponse{
			Run:      1,
			Segments: []*apiv1.LogSegment{{Id: id, Origin: "../x", Number: 1, Size: size, NewestMs: math.MaxInt64, Sealed: isSealed}},
			Parts:    []*apiv1.SegmentPart{{Id: id, Offset: offset, Data: data}},
		})
		return encoded
	}
	for _, isSealed := range []bool{false, true} {
		f.Add(encode(7, l.size, 0, data[:100], isSealed), encode(7, l.size, 100, data[100:], isSealed))
		f.Add(encode(7, -1, 0, data[:5], isSealed), encode(7, math.MaxInt64, -3, data, isSealed))
		f.Add(encode(0, l.size, 0, data, isSealed), encode(7, 1, math.MaxInt64, data, isSealed))
		f.Add(encode(7, 9, 0, []byte("no records"), isSealed), encode(8, 9, math.MinInt64, data, isSealed))
	}
	f.Fuzz(func(t *testing.T, first, second []byte) {
		s := newInstitution(t).add("b", Options{})
		own := s.write(3)
		source := s.NewSource()
		for _, message := range [][]byte{first, second} {
			if resp := new(apiv1.LogResponse); proto.Unmarshal(message, resp) == nil {
				_, err := source.Apply(resp)
				requireSuccess(t, err)
				s.serve(source.Request())
				s.serve(&apiv1.LogRequest{Wanted: resp.Parts})
			}
		}
		for range 2 {
			var found []int64
			requireSuccess(t, s.Scan(t.Context(), 0, math.MaxInt64, func(_ string, at int64, _ []byte) bool {
				found = append(found, at)
				return true
			}))
			requireTimes(t, "lost", except(own, found), nil)
			for _, origin := range append(s.Origins(), s.name) {
				(&feedReader{origin: origin}).readAll(s)
			}
			s.in.now = s.in.now.Add(2 * idleCopyAge)
			s.maintain()
			s.restart()
		}
		s.requireOnlyLogFiles()
	})
}

func TestRestoreAddsADamagedRecordOnce(t *testing.T) {
	in := newInstitution(t)
	a := in.add("a", Options{})
	all := a.write(10)
	restore := a.backUp()
	a.restart()
	requireSuccess(t, a.Close(), changeByte(a.path(1, recordsSuffix), int(a.sealed[0].size)-1))
	for range 2 {
		restore(a)
		a.start()
		requireTimes(t, "after the restore", a.times(), all)
		a.kill()
	}
	a.start()
}

func TestRestoreRecognizesACopyWhoseFirstRecordIsDamaged(t *testing.T) {
	in := newInstitution(t)
	a, b := in.add("a", Options{}), in.add("b", Options{})
	all := a.write(10)
	b.catchUp(a)
	requireSuccess(t, changeByte(b.pathOf(b.copies[0][0], recordsSuffix), segmentHeaderBytes))
	restore := b.backUp()
	b.kill()
	restore(b)
	b.start()
	requireTimes(t, "after the restore", b.times(), all[1:])
}

func TestSearchesFindWholeRecordsWhileCopiesArrive(t *testing.T) {
	origin := open(t, t.TempDir(), Options{Node: "a", MaxBytes: 1 << 20})
	l := open(t, t.TempDir(), Options{Node: "b", MaxBytes: 512 << 10, Now: func() time.Time { return time.UnixMilli(0) }})
	ctx, stop := context.WithCancel(t.Context())
	var copied atomic.Int64
	var searching sync.WaitGroup
	defer searching.Wait()
	defer stop()
	searching.Go(func() {
		for ctx.Err() == nil {
			last, found := copied.Load(), 0
			count := func(_ string, at int64, data []byte) bool {
				if found++; string(data) != fmt.Sprintf("%01000d", at) {
					t.Errorf("record %d is %.20q", at, data)
				}
				return true
			}
			err := errors.Join(l.Find(t.Context(), uint64(last), count), l.Scan(t.Context(), last, last+1, count))
			if isKept := last > 0 && copied.Load()-last < 100; err != nil || isKept && found != 2 {
				t.Errorf("two searches have found record %d %d times (%v)", last, found, err)
			}
		}
	})
	source := l.NewSource()
	for next := int64(1); next < 2000; next += 10 {
		fill(t, origin, next, next+10)
		for range 2 {
			resp, err := origin.Serve(source.Request())
			requireSuccess(t, err)
			_, err = source.Apply(resp)
			requireSuccess(t, err)
		}
		copied.Store(next + 9)
	}
}

func TestCursorContinuesAfterTheOriginGetsItsRecordsBack(t *testing.T) {
	in := newInstitution(t)
	a, b := in.add("a", smallSegments), in.add("b", smallSegments)
	r := &feedReader{origin: "a"}
	all := a.write(100)
	a.sync()
	r.readAll(a)
	all = append(all, a.write(100)...)
	b.catchUp(a)
	a.kill()
	a.wipe()
	a.start()
	all = append(all, a.write(100)...)
	a.catchUp(b)
	a.NoteGivenBack(all[0], 0)
	a.sync()
	r.readAll(a)
	requireTimes(t, "following", r.read, all)
	if lost := a.LostPeriods(); len(lost) > 0 || slices.ContainsFunc(r.gaps, func(gap Gap) bool { return gap.Cause.IsCertain() }) {
		t.Errorf("got the lost periods %v and the gaps %v, although no record is missing", lost, r.gaps)
	}
}
