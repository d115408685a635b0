package recordlog

import (
	"flag"
	"fmt"
	"log/slog"
	"maps"
	"math"
	"math/rand/v2"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

var siblingSeeds = flag.Uint64("recordlog.seeds", 4, "number of seeds in the tests with three siblings")

// institution is a set of siblings with one clock, which the test moves.
type institution struct {
	t       *testing.T
	now     time.Time
	members []*sibling
	origins map[int64]string // of all appended records, by their times, which identify them
}

// sibling is one node's log.
type sibling struct {
	*Log
	in      *institution
	name    string
	sources map[*sibling]*Source
	synced  map[string]int64 // the sizes of the segment files at the last sync
	fetched int              // bytes
}

func newInstitution(t *testing.T) *institution {
	return &institution{t: t, now: time.Date(2027, 1, 4, 0, 0, 0, 0, time.UTC), origins: map[int64]string{}}
}

func (in *institution) add(name string, o Options) *sibling {
	o.Node, o.Logger, o.Now = name, slog.New(slog.DiscardHandler), func() time.Time { return in.now }
	s := &sibling{in: in, name: name, Log: &Log{dir: filepath.Join(in.t.TempDir(), "log"), opts: o}}
	s.start()
	in.t.Cleanup(func() { s.kill() })
	in.members = append(in.members, s)
	return s
}

func (s *sibling) start() {
	s.in.now = s.in.now.Add(time.Second)
	l, err := Open(s.dir, s.opts)
	requireSuccess(s.in.t, err)
	s.Log, s.sources = l, map[*sibling]*Source{}
}

func (s *sibling) kill() { requireSuccess(s.in.t, s.closeFiles()) }

func (s *sibling) restart() {
	requireSuccess(s.in.t, s.Close())
	s.start()
}

func textOf(at int64) string { return fmt.Sprint(at, strings.Repeat("x", int(at/10%400))) }

// write appends records, 10 ms apart, and returns their times.
func (s *sibling) write(count int) (times []int64) {
	for range count {
		s.in.now = s.in.now.Add(10 * time.Millisecond)
		at := s.in.now.UnixMilli()
		s.Append(at, [2]uint64{hash(at), hash(-at)}, []byte(textOf(at)))
		s.in.origins[at], times = s.name, append(times, at)
	}
	requireSuccess(s.in.t, s.Flush())
	return times
}

func (s *sibling) source(from *sibling) *Source {
	if s.sources[from] == nil {
		s.sources[from] = s.NewSource()
	}
	return s.sources[from]
}

func (s *sibling) serve(req *apiv1.LogRequest) *apiv1.LogResponse {
	resp, err := s.Serve(req)
	requireSuccess(s.in.t, err)
	return resp
}

func (s *sibling) ask(from *sibling) *apiv1.LogResponse { return from.serve(s.source(from).Request()) }

func (s *sibling) apply(from *sibling, resp *apiv1.LogResponse) Backlog {
	for _, part := range resp.Parts {
		s.fetched += len(part.Data)
	}
	backlog, err := s.source(from).Apply(resp)
	requireSuccess(s.in.t, err)
	return backlog
}

// catchUp fetches until nothing is left that fits.
func (s *sibling) catchUp(from *sibling) (backlog Backlog) {
	s.in.t.Helper()
	for range 100 {
		if backlog = s.apply(from, s.ask(from)); backlog.Bytes+backlog.OldBytes == 0 {
			return backlog
		}
	}
	s.in.t.Fatalf("%s does not catch up with %s: %+v", s.name, from.name, backlog)
	return backlog
}

// times returns the sorted times of the records that a scan finds.
func (s *sibling) times() (times []int64) {
	requireSuccess(s.in.t, s.Scan(s.in.t.Context(), 0, math.MaxInt64, func(origin string, at int64, data []byte) bool {
		if origin != s.in.origins[at] || string(data) != textOf(at) {
			s.in.t.Errorf("%s: record %d is %.20q from %q, want one from %q", s.name, at, data, origin, s.in.origins[at])
		}
		times = append(times, at)
		return true
	}))
	slices.Sort(times)
	return times
}

func requireTimes(t *testing.T, label string, got, want []int64) {
	t.Helper()
	if slices.Equal(got, want) {
		return
	}
	t.Fatalf("%s: got %d records, want %d; missing: %v; unexpected: %v", label, len(got), len(want), except(want, got), except(got, want))
}

func except(times, others []int64) []int64 {
	others = slices.Sorted(slices.Values(others))
	return slices.DeleteFunc(slices.Clone(times), func(at int64) bool {
		_, isFound := slices.BinarySearch(others, at)
		return isFound
	})
}

// requireExactly verifies that a scan, both keys and a new cursor each give these records once.
func (s *sibling) requireExactly(want []int64) {
	t := s.in.t
	t.Helper()
	requireTimes(t, s.name+" by scan", s.times(), want)
	byOrigin := map[string][]int64{}
	for _, at := range want {
		byOrigin[s.in.origins[at]] = append(byOrigin[s.in.origins[at]], at)
		requireRecords(t, s.name+" by key", find(t, s.Log, hash(at)), foundRecord{at, textOf(at)})
		if found, err := s.AppendPositions(t.Context(), nil, hash(-at), 0, 2); err != nil || len(found) != 1 {
			t.Fatalf("%s: the second key of record %d has the positions %x (%v), want one", s.name, at, found, err)
		}
	}
	s.sync()
	for origin, want := range byOrigin {
		r := &feedReader{origin: origin}
		r.readAll(s)
		requireTimes(t, s.name+" following "+origin, slices.Sorted(slices.Values(r.read)), want)
	}
}

// feedReader follows the records of one origin.
type feedReader struct {
	origin string
	cursor Cursor
	read   []int64
	gaps   []Gap
}

func (r *feedReader) readPage(at *sibling) (hasMore bool) {
	page, err := at.Follow(r.origin, r.cursor, 2000, func(timeMillis int64, _ []byte) error {
		r.read = append(r.read, timeMillis)
		return nil
	})
	requireSuccess(at.in.t, err)
	r.cursor, r.gaps = page.Cursor, append(r.gaps, page.Gaps...)
	return page.HasMore
}

func (r *feedReader) readAll(at *sibling) {
	for r.readPage(at) {
	}
}

func (s *sibling) filesWith(suffix string) []string {
	own, _ := filepath.Glob(filepath.Join(s.dir, "*"+suffix))
	copied, _ := filepath.Glob(filepath.Join(s.dir, copiesDir, "*"+suffix))
	return append(own, copied...)
}

func (s *sibling) fileSizes() map[string]int64 {
	sizes := map[string]int64{}
	for _, path := range s.filesWith(recordsSuffix) {
		info, err := os.Stat(path)
		requireSuccess(s.in.t, err)
		sizes[path] = info.Size()
	}
	return sizes
}

func (s *sibling) sync() {
	requireSuccess(s.in.t, s.Sync())
	s.synced = s.fileSizes()
}

// tearFiles cuts each file of a killed log somewhere after its synced part, as a power cut may.
func (s *sibling) tearFiles(rng *rand.Rand) {
	sizes := s.fileSizes()
	for _, path := range slices.Sorted(maps.Keys(sizes)) {
		if unsynced := sizes[path] - s.synced[path]; unsynced > 0 && rng.IntN(2) == 0 {
			requireSuccess(s.in.t, os.Truncate(path, s.synced[path]+rng.Int64N(unsynced)))
		}
	}
}

func (s *sibling) loseIndexes(rng *rand.Rand) {
	for _, path := range s.filesWith(indexSuffix) {
		if rng.IntN(3) == 0 {
			requireSuccess(s.in.t, os.Remove(path))
		}
	}
}

func (s *sibling) wipe() {
	requireSuccess(s.in.t, os.RemoveAll(s.dir))
	s.synced = nil
}

// backUp returns a function that restores the backup into a closed log.
func (s *sibling) backUp() (restore func(into *sibling)) {
	t, savedAt := s.in.t, s.in.now.UnixMilli()
	files, err := s.SegmentFiles()
	history, historyErr := s.SavedHistory()
	requireSuccess(t, err, historyErr)
	contents := map[string][]byte{SavedHistoryFile: history}
	for _, file := range files {
		data, err := os.ReadFile(file.Path)
		requireSuccess(t, err)
		contents[filepath.Base(file.Path)] = data[:file.Bytes]
	}
	return func(into *sibling) {
		saved := t.TempDir()
		for name, data := range contents {
			requireSuccess(t, os.WriteFile(filepath.Join(saved, name), data, 0o600))
		}
		requireSuccess(t, Restore(saved, into.dir, s.name, savedAt, into.opts))
	}
}

// simulation runs three siblings over a network that loses, delays and repeats messages.
type simulation struct {
	*institution
	rng      *rand.Rand
	inFlight []func()
	restores map[*sibling]func(*sibling)
	mayLack  []int64 // records whose only holder has lost power or its disk
}

func simulate(t *testing.T, run func(*simulation)) {
	for seed := range *siblingSeeds {
		t.Run(fmt.Sprint("seed ", seed), func(t *testing.T) {
			sim := &simulation{institution: newInstitution(t), rng: rand.New(rand.NewPCG(seed, 0)), restores: map[*sibling]func(*sibling){}}
			for _, name := range []string{"a", "b", "c"} {
				sim.add(name, smallSegments)
			}
			run(sim)
		})
	}
}

func (sim *simulation) pick() *sibling { return sim.members[sim.rng.IntN(len(sim.members))] }

// send delivers a message not at all, now, later, or both.
func (sim *simulation) send(deliver func()) {
	if sim.rng.IntN(4) == 0 {
		sim.inFlight = append(sim.inFlight, deliver)
	}
	if sim.rng.IntN(4) != 0 {
		deliver()
	}
}

func (sim *simulation) call(s, from *sibling) {
	source := s.source(from)
	req := source.Request()
	sim.send(func() {
		resp := from.serve(req)
		if i := sim.rng.IntN(3 * (len(resp.Parts) + 1)); i < len(resp.Parts) { // a full response ends anywhere
			part := resp.Parts[i]
			resp.Parts, part.Data = resp.Parts[:i+1], part.Data[:sim.rng.IntN(len(part.Data)+1)]
		}
		sim.send(func() {
			if s.sources[from] == source { // a call ends with its process
				s.apply(from, resp)
			}
		})
	})
}

// step does something that loses no record.
func (sim *simulation) step() {
	s, other := sim.pick(), sim.pick()
	switch n := sim.rng.IntN(100); {
	case n < 20:
		s.write(1 + sim.rng.IntN(15))
	case n < 80 && s != other:
		sim.call(s, other)
	case n < 93 && len(sim.inFlight) > 0:
		i := sim.rng.IntN(len(sim.inFlight))
		deliver := sim.inFlight[i]
		sim.inFlight = slices.Delete(sim.inFlight, i, i+1)
		deliver()
	case n == 93 || n == 94:
		s.sync()
	case n == 95:
		sim.now = sim.now.Add(2 * idleCopyAge)
		s.maintain()
	case n == 96:
		s.restart()
	case n > 96:
		before := s.times()
		s.kill()
		s.loseIndexes(sim.rng)
		s.start()
		requireTimes(sim.t, s.name+" after a kill", s.times(), before)
	}
}

// loseData lets a node lose power or its disk, and perhaps restores a backup.
func (sim *simulation) loseData(s *sibling) {
	onlyHere := s.times()
	for _, other := range sim.members {
		if other != s {
			onlyHere = except(onlyHere, other.times())
		}
	}
	s.kill()
	if sim.rng.IntN(3) == 0 {
		s.wipe()
	} else {
		s.tearFiles(sim.rng)
		s.loseIndexes(sim.rng)
	}
	if restore := sim.restores[s]; restore != nil && sim.rng.IntN(2) == 0 {
		restore(s)
	}
	s.start()
	sim.mayLack = append(sim.mayLack, except(onlyHere, s.times())...)
}

// heal lets each node catch up with each other one, and returns the records that any node had before.
func (sim *simulation) heal() (all []int64) {
	for _, s := range sim.members {
		all = append(all, s.times()...)
	}
	for range 2 {
		for _, s := range sim.members {
			for _, from := range sim.members {
				if from != s {
					s.catchUp(from)
				}
			}
		}
	}
	slices.Sort(all)
	return slices.Compact(all)
}

func TestSiblingsEndWithTheSameRecords(t *testing.T) {
	simulate(t, func(sim *simulation) {
		readers := []*feedReader{{origin: "a"}, {origin: "b"}, {origin: "c"}}
		for range 12 {
			for range 25 {
				sim.step()
			}
			for i, r := range readers {
				sim.members[i].sync()
				r.readAll(sim.members[i])
			}
			for range 10 {
				sim.step()
			}
			backedUp := sim.pick()
			sim.restores[backedUp] = backedUp.backUp()
			sim.loseData(sim.pick())
		}
		all := sim.heal()
		requireTimes(sim.t, "lost", except(except(slices.Sorted(maps.Keys(sim.origins)), all), sim.mayLack), nil)
		for _, s := range sim.members {
			s.requireExactly(all)
		}
		for i, r := range readers {
			r.readAll(sim.members[i])
			requireTimes(sim.t, "neither read nor in a gap of "+r.origin, slices.DeleteFunc(except(all, r.read), func(at int64) bool {
				return sim.origins[at] != r.origin || slices.ContainsFunc(r.gaps, func(gap Gap) bool { return gap.From <= at && at <= gap.To })
			}), nil)
		}
	})
}

// The readers move from node to node, like an exporter whose node is down.
func TestCursorGivesEachRecordOnceWhileCopiesArrive(t *testing.T) {
	simulate(t, func(sim *simulation) {
		readers := []*feedReader{{origin: "a"}, {origin: "b"}, {origin: "c"}}
		for range 300 {
			sim.step()
			readers[sim.rng.IntN(len(readers))].readPage(sim.pick())
		}
		all := sim.heal()
		requireTimes(sim.t, "all nodes", all, slices.Sorted(maps.Keys(sim.origins)))
		for _, r := range readers {
			last := sim.pick()
			last.sync()
			r.readAll(last)
			want := slices.DeleteFunc(slices.Clone(all), func(at int64) bool { return sim.origins[at] != r.origin })
			requireTimes(sim.t, "following "+r.origin, r.read, want)
			if slices.ContainsFunc(r.gaps, func(gap Gap) bool { return gap.Cause.IsCertain() }) {
				sim.t.Errorf("following %s: got the gaps %v, although no record is missing", r.origin, r.gaps)
			}
		}
	})
}
