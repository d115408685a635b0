package counters

import (
	"math/rand/v2"
	"testing"
	"unsafe"

	"github.com/risknet/risknet/internal/testkit/tier"
	"github.com/risknet/risknet/rules"
)

const startTime = int64(1_767_225_600_000)

func TestEntriesTakeTheStatedMemory(t *testing.T) {
	const head = 4
	if size := unsafe.Sizeof(busySubject{}) + unsafe.Sizeof(block{}); size > pageBytes {
		t.Errorf("a busy subject takes %d bytes", size)
	}
	for c := smallestClass; c <= largestClass; c++ {
		if size := pageBytes / c.perPage() / int(capacities[c-1]+1); size > 40 || c.perPage() > 1<<slotBits {
			t.Errorf("a payment in class %d takes up to %d bytes", c, size)
		}
	}
	if size := unsafe.Sizeof(habit{}) + head; size != BytesPerHabit {
		t.Errorf("a habit takes %d bytes", size)
	}
}

func TestCounterpartiesAreExactOrWithinAFifth(t *testing.T) {
	const subjects = 200
	rng := rand.New(rand.NewPCG(1, 2))
	sizes := []int64{1, 2, 5, 15, 16, 17, 18, 25, 50, 300, 900, 10_000, 100_000}
	misses := make([]int, len(sizes))
	for subject := range subjects {
		var c partyCounter
		parties := int64(0)
		for i, size := range sizes {
			if size > 10_000 && subject >= tier.Count(40, subjects) {
				break
			}
			for ; parties < size; parties++ {
				c.add(PartyOf(rng.Uint64()), startTime, startTime)
			}
			got := c.count(0, startTime-minute, startTime, 0, 0)
			if size <= exactParties && got != size {
				t.Fatalf("%d counterparties are counted as %d", size, got)
			}
			if got*10 < size*8 || got*10 > size*12 {
				misses[i]++
			}
		}
	}
	t.Logf("of %d readings each of %v counterparties, %v are off by more than 20%%", subjects, sizes, misses)
	for i, size := range sizes {
		readings := subjects
		if size > 10_000 {
			readings = tier.Count(40, subjects)
		}
		if misses[i]*100 > readings*5 {
			t.Errorf("%d counterparties: %d of %d readings are off by more than 20%%", size, misses[i], readings)
		}
	}
}

func TestTalliesAgreeWithTheCells(t *testing.T) {
	rng := rand.New(rand.NewPCG(1, 2))
	var c, other partyCounter
	now := startTime
	for i := range 20_000 {
		now += rng.Int64N(2 * second)
		if rng.IntN(2000) == 0 {
			now -= hour
		}
		at := now - rng.Int64N(2)*rng.Int64N(2)*rng.Int64N(hour)
		c.add(PartyOf(rng.Uint64()), at, now)
		other.add(PartyOf(rng.Uint64()), at, now)
		if rng.IntN(1000) == 0 {
			c.merge(&other)
		}
		window := rng.IntN(rules.Windows)
		first, last := toSeconds(at-windowLengths[window]), toSeconds(at+rng.Int64N(2)*maxLead)
		want := uint32(0)
		for _, stamp := range &c.cells {
			if first <= stamp && stamp <= last {
				want++
			}
		}
		if got := c.countCells(&c.tallies[window], first, last); got != want {
			t.Fatalf("payment %d: got %d cells, want %d", i, got, want)
		}
	}
}

func TestTablesTakeLittleMoreThanTheirEntries(t *testing.T) {
	const payments = 100_000
	s := New(16<<20, 1, 1, 1<<20)
	p := Payment{Now: startTime, At: startTime, IsUsual: true, Amount: 100}
	for n := range uint64(payments) {
		p.Subject = MixHashes(n, 1)
		s.Add(&p)
		if n%1000 == 0 {
			s.Grow()
		}
	}
	if got, entries := s.memoryInUse(), payments*(bytesPerSmallestBlock+BytesPerHabit); got > entries*5/4 {
		t.Errorf("entries of %d bytes take %d", entries, got)
	}
}

func TestOldestEntriesOfPaymentsAreReplaced(t *testing.T) {
	s := New(1<<20, 1024, 1024, 1)
	payment := func(i int, now int64) *Payment { return &Payment{Key: MixHashes(uint64(i), 1), Now: now} }
	countRemembered := func(from, to int, now int64) (n int) {
		for i := from; i < to; i++ {
			if s.findPayment(payment(i, now)).isCounted {
				n++
			}
		}
		return n
	}
	for i := range 3000 {
		p := payment(i, startTime+int64(i)*tickMillis)
		s.addPayment(p, 0)
	}
	end := startTime + 3000*tickMillis
	if newest, oldest := countRemembered(2500, 3000, end), countRemembered(0, 1000, end); newest < 480 || oldest > 10 {
		t.Errorf("got %d of the newest 500 and %d of the oldest 1000, want at least 480 and at most 10", newest, oldest)
	}
	if n := countRemembered(0, 3000, end+day); n != 0 {
		t.Errorf("after a day: got %d remembered payments, want 0", n)
	}
}

// memoryInUse returns the bytes of all tables.
func (s *Store) memoryInUse() int {
	bytes := 8 * s.MaxPayments()
	s.eachShard(func(sh *shard) {
		bytes += headBytes * len(sh.counts.heads)
		bytes += sh.habits.capacity()*int(unsafe.Sizeof(habit{})) + 4*len(sh.habits.heads)
	})
	for _, pool := range s.pools {
		bytes += int(pool.memory.chunks) * pageBytes
	}
	return bytes
}

// A million payers pay three times a day. 256 MB hold their counts and their habits, and the second day's
// payments replace those of the first. Without the tag guides, everything is a fiftieth of that.
func TestManyPayersFitIntoTheMemory(t *testing.T) {
	const windowOfADay = 3
	scale := tier.Count(50, 1)
	payers, limit := 1_000_000/scale, 256_000_000/scale
	s := New(int64(200_000_000/scale), 1<<20/scale, 0, payers)
	p := Payment{Windows: 1 << windowOfADay, IsUsual: true, Amount: 100}
	for n := range 2 * 3 * payers {
		p.Subject = MixHashes(uint64(n%payers), 1)
		p.Key = MixHashes(uint64(n), 2)
		p.Now = startTime + int64(n)*day/int64(3*payers)
		p.At = p.Now
		s.Add(&p)
	}
	right := 0
	for payer := range payers {
		var facts rules.Velocity
		p.Subject, p.Key = MixHashes(uint64(payer), 1), 0
		s.Read(&p, &facts)
		if facts.Count[windowOfADay] == 3 {
			right++
		}
	}
	t.Logf("count_24h is right for %d of %d payers, in %d bytes", right, payers, s.memoryInUse())
	if right*1000 < payers*999 || s.memoryInUse() > limit {
		t.Errorf("want 999 of 1,000 in %d bytes", limit)
	}
	if got := s.Subjects(); got < payers*9/10 || got > payers*11/10 {
		t.Errorf("the number of subjects is estimated as %d", got)
	}
}

// With more busy subjects than buckets, the others stay in their lists and keep their counts.
func TestBusySubjectWithoutBucketsIsCounted(t *testing.T) {
	const subjects, payments = 5, 200
	s := New(48<<10, 1<<12, 0, 100)
	p := Payment{Windows: AllWindows, Now: startTime, At: startTime}
	for n := range subjects * payments {
		p.Subject, p.Party = uint64(1+n%subjects), PartyOf(uint64(1+n))
		s.Add(&p)
	}
	for subject := range uint64(subjects) {
		var facts rules.Velocity
		p.Subject = 1 + subject
		s.Read(&p, &facts)
		if facts.Count[0] != payments || facts.Parties[0] < payments*3/4 || facts.Parties[0] > payments*5/4 {
			t.Errorf("subject %d: %+v", p.Subject, facts)
		}
	}
}
