package counters

import (
	"math"
	"math/rand/v2"
	"slices"
	"sort"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/tier"
	"github.com/risknet/risknet/rules"
)

const monthWindow = 5

// checkTables compares each shard's chains, pages and totals.
func checkTables(t *testing.T, s *Store) {
	t.Helper()
	s.eachShard(func(sh *shard) {
		table, bytes, blocks := &sh.counts, 0, sh.counts.busyCount
		for c := smallestClass; c <= largestClass; c++ {
			free := len(table.pages[c]) * c.perPage()
			for _, page := range table.pages[c] {
				for r, b := range table.blocksIn(c, page) {
					if *table.linkTo(b)&^unsavedChain != r || classFor(b.length) != c {
						t.Fatalf("block %x is %+v", r, *b)
					}
					bytes, blocks, free = bytes+c.bytes(), blocks+1, free-1
				}
			}
			if free != int(table.free[c].count) || table.isSparse(c) {
				t.Fatalf("class %d has %d free blocks, and counts %d", c, free, table.free[c].count)
			}
		}
		if bytes != table.usedBytes || blocks != table.blocks || table.chargedBytes() > s.limits.bytes {
			t.Fatalf("%d blocks take %d bytes; counted %d and %d", blocks, bytes, table.blocks, table.usedBytes)
		}
	})
}

// Each day, the merchants swap their sizes, which range from a tenth of all payments to about one a day. Every payer is new.
// The memory is exactly that of the sizing formula.
func TestAWeekOfChangingMerchantsLosesNoCount(t *testing.T) {
	daily := tier.Count(20_000, 300_000)
	for _, exponent := range []float64{1, 0.5} {
		rng, merchants := rand.New(rand.NewPCG(1, 2)), daily/10
		if exponent < 1 { // many merchants of a middle size
			merchants = daily / 200
		}
		weights := make([]float64, merchants)
		for rank := range weights {
			weights[rank] = weights[max(0, rank-1)] + math.Pow(float64(rank+1), -exponent)
		}
		s := New(int64(60*2*daily), 1024, 0, 1)
		var facts rules.Velocity
		for d := range int64(7) {
			byRank, paid := rng.Perm(merchants), make([]int64, merchants)
			for n := range int64(daily) {
				now := startTime + d*day + n*day/int64(daily)
				merchant := byRank[sort.SearchFloat64s(weights, rng.Float64()*weights[merchants-1])]
				p := Payment{Subject: MixHashes(uint64(merchant), 1), Now: now, At: now, Amount: 1, ReadsToday: true}
				if s.Read(&p, &facts) || facts.PaidAmountToday != paid[merchant] {
					t.Fatalf("day %d: got %d of %d payments", d, facts.PaidAmountToday, paid[merchant])
				}
				paid[merchant]++
				s.Add(&p)
				p.Subject = rng.Uint64()
				s.Add(&p)
				if n%1000 == 0 && s.CountRetention(now) < 24*time.Hour {
					t.Fatalf("exponent %v, day %d: the counts reach back only %v", exponent, d, s.CountRetention(now))
				}
			}
			checkTables(t, s)
		}
	}
}

// A store that overflows many times keeps every payment after its oldest ones, also through incremental saves.
func TestFullStoreDropsTheOldestPayments(t *testing.T) {
	const bytes = 256 << 10
	for seed := range uint64(tier.Count(2, 12)) {
		rng, now := rand.New(rand.NewPCG(seed, 3)), startTime
		s, restored := New(bytes, 1024, 0, 1), New(bytes, 1024, 0, 1)
		s.TrackChanges()
		times := map[uint64][]int64{}
		var saved [][]byte
		var savedAt []int64
		for range 30 {
			subjects := 300 << rng.IntN(8)
			for range 1500 {
				now += second
				p := Payment{Subject: MixHashes(uint64(rng.IntN(1+rng.IntN(subjects))), 1), Now: now, At: now - rng.Int64N(2)*rng.Int64N(10*minute), Windows: AllWindows}
				times[p.Subject] = append(times[p.Subject], p.At)
				s.Add(&p)
			}
			for next := 0; next < s.GroupCount(); {
				var portion []byte
				if portion, next = s.AppendChanges(nil, next, s.GroupCount(), now); len(portion) > 0 {
					saved, savedAt = append(saved, portion), append(savedAt, now)
				}
			}
			s.Grow()
			checkTables(t, s)
		}
		r := restored.Restore(now)
		for i, portion := range slices.Backward(saved) {
			if err := r.Add(portion, savedAt[i]); err != nil {
				t.Fatal(err)
			}
		}
		r.Done()
		for _, store := range []*Store{s, restored} {
			wantNewestPayments(t, store, times, now)
			if kept := store.CountRetention(now); kept < bytes/70*time.Second {
				t.Errorf("seed %d: the counts reach back only %v", seed, kept)
			}
		}
	}
}

func wantNewestPayments(t *testing.T, s *Store, times map[uint64][]int64, now int64) {
	t.Helper()
	lostUntil := now - s.CountRetention(now).Milliseconds()
	for subject, all := range times {
		newer := slices.DeleteFunc(slices.Clone(all), func(at int64) bool { return at <= lostUntil })
		var facts rules.Velocity
		isNoted := s.Read(&Payment{Subject: subject, Now: now, At: now, Windows: AllWindows}, &facts)
		if got := int(facts.Count[monthWindow]); got < len(newer) || got > len(all) || !isNoted {
			t.Fatalf("got %d payments (noted: %t), want %d to %d", got, isNoted, len(newer), len(all))
		}
	}
}

func TestRestartWithMoreMemoryStillNotesTheLoss(t *testing.T) {
	s, larger := New(4096, 8, 0, 1), New(1<<20, 8, 0, 1)
	for n := range 1000 {
		s.Add(numberedPayment(n, startTime))
	}
	transfer(t, s, larger, startTime, false)
	for age, want := range map[int64]bool{hour: true, day: false} {
		p := numberedPayment(0, startTime+age)
		p.Windows = 1 << dayWindow
		if got := larger.Read(p, new(rules.Velocity)); got != want {
			t.Errorf("after %d ms: got %t", age, got)
		}
	}
}

func TestCopiedListReachesASubjectThatIsBusyHere(t *testing.T) {
	here, sibling := New(1<<20, 4096, 0, 1), New(1<<20, 4096, 0, 1)
	defer sibling.Restore(startTime).Done() // so that it keeps its list
	for n := range 300 {
		p := numberedPayment(n, startTime)
		p.Subject = 1
		sibling.Add(p)
		if n < 200 {
			here.Add(p)
		}
	}
	for range 2 {
		transfer(t, sibling, here, startTime, true)
		var facts rules.Velocity
		here.Read(&Payment{Subject: 1, Now: startTime, At: startTime, ReadsToday: true}, &facts)
		if busy := here.shards[0].counts.busyCount; facts.PaidCountToday != 300 || busy != 1 {
			t.Errorf("got %d payments and %d busy subjects, want 300 and 1", facts.PaidCountToday, busy)
		}
	}
}

// While portions are loaded, no subject gets buckets. So one list can be longer than any portion.
func TestLongListTakesSeveralPortions(t *testing.T) {
	const payments = 6000
	s := New(1<<20, 8, 0, 1)
	defer s.Restore(startTime).Done()
	p := Payment{Subject: 1, Now: startTime, At: startTime, Amount: 1 << 40, Windows: 1 << dayWindow}
	for n := range payments {
		s.Add(&p)
		s.Add(numberedPayment(n, startTime))
	}
	for _, isCopy := range []bool{true, false} {
		loaded := New(1<<20, 8, 0, 1)
		transfer(t, s, loaded, startTime, isCopy)
		var facts rules.Velocity
		if loaded.Read(&p, &facts); facts.Count[dayWindow] != payments || loaded.Subjects() != s.Subjects() {
			t.Errorf("copy: %t: got %d payments in %d blocks", isCopy, facts.Count[dayWindow], loaded.Subjects())
		}
	}
}

// BenchmarkFullStore adds payments of a million customers to a store that must evict for each of them.
func BenchmarkFullStore(b *testing.B) {
	s, rng := New(128<<20, 1024, 0, 1), rand.New(rand.NewPCG(1, 2))
	p := Payment{Now: startTime, Windows: 1 << dayWindow}
	var facts rules.Velocity
	pay := func() {
		p.Now += 10
		p.Subject, p.At = MixHashes(rng.Uint64N(1_000_000), 1), p.Now
		s.Read(&p, &facts)
		s.Add(&p)
	}
	for range 5_000_000 {
		pay()
	}
	b.ReportAllocs()
	for b.Loop() {
		pay()
	}
}
