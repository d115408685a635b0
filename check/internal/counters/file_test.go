package counters

import (
	"bytes"
	"hash/crc32"
	"math/rand/v2"
	"testing"

	"github.com/risknet/risknet/check/countlog"
	"github.com/risknet/risknet/check/internal/checkpoint"
	"github.com/risknet/risknet/rules"
)

const testTime = int64(1_800_000_000_000)

func newTestStore() *Store {
	s := NewStore(rules.CounterShape{Window: rules.Window{Millis: day}, HasDistinct: true})
	s.SetRecentBytes(1 << 20)
	return s
}

func testEvent(subject, payment uint64, at int64) *Event {
	return &Event{Subject: Key(subject, 0), Payment: payment, Now: at, Seen: at, At: at, Amount: 100, State: Qualifies | Passed, Party: Key(payment, 1)}
}

func TestDamagedFileIsRefused(t *testing.T) {
	s := newTestStore()
	for i := range uint64(500) {
		s.Apply(testEvent(i%50, i, testTime))
	}
	var file bytes.Buffer
	_, err := s.Write(&file, "note", func(visit func(countlog.Positions)) error {
		visit(countlog.Positions{})
		return nil
	})
	if _, loadErr := Load(bytes.NewReader(file.Bytes()), new(string)); err != nil || loadErr != nil {
		t.Fatal(err, loadErr)
	}
	rng := rand.New(rand.NewPCG(1, 2))
	for range 100 {
		damaged := bytes.Clone(file.Bytes())
		position := rng.IntN(len(damaged))
		damaged[position] ^= 1 << rng.IntN(8)
		for _, data := range [][]byte{damaged, file.Bytes()[:position]} {
			if _, err := Load(bytes.NewReader(data), new(string)); err == nil {
				t.Fatalf("a file with damage at byte %d was loaded", position)
			}
		}
	}
}

func TestManyDistinctIdentifiersAreWithinAFifth(t *testing.T) {
	s, wrong := newTestStore(), 0
	const subjects, each = 100, 3000
	for subject := range uint64(subjects) {
		for i := range int64(2 * each) { // the first half leaves the window
			s.Apply(testEvent(subject, subject<<32|uint64(i), testTime+i*day/each))
		}
		var got Values
		if s.Read(testEvent(subject, 1<<31, testTime+2*day), &got); got.Distinct < each*4/5 || got.Distinct > each*6/5 {
			wrong++
		}
	}
	if wrong > 5 {
		t.Errorf("%d of %d estimates are off by more than a fifth", wrong, subjects)
	}
}

func TestForecastIsNearTheMemoryThatIsTaken(t *testing.T) {
	s, rng := NewStore(rules.CounterShape{Only: rules.Paid, Window: rules.Window{Millis: 366 * day, Calendar: "year"}}), rand.New(rand.NewPCG(3, 4))
	const sample, factor = 10_000, 20
	var forecast int64
	for i := range uint64(sample * factor) {
		if s.Apply(testEvent(rng.Uint64N(60_000), i, testTime)); i == sample {
			forecast = s.Forecast(factor)
		}
	}
	if got := s.Bytes(); forecast < got*3/4 || forecast > got*3/2 {
		t.Errorf("the forecast is %d bytes, and the store takes %d", forecast, got)
	}
}

// A shard that loads must be safe to use.
func FuzzShard(f *testing.F) {
	s, e := newTestStore(), testEvent(1, 1, testTime)
	s.Apply(e)
	f.Add(s.shards[e.Subject%shards].append(checkpoint.Append(nil, []countlog.Position{})), byte(checkpoint.Version))
	f.Fuzz(func(_ *testing.T, data []byte, version byte) {
		s := newTestStore()
		if s.readShard(&s.shards[e.Subject%shards], data, nil, version) {
			s.Apply(testEvent(1, uint64(crc32.ChecksumIEEE(data)), testTime))
			s.Read(e, &Values{})
			s.Sweep(testTime)
		}
	})
}

// A restored node trusts no time until it has caught up, and sweeps its counters meanwhile.
func TestCalendarTotalsSurviveASweepWithoutTrustedTime(t *testing.T) {
	for _, calendar := range []string{"day", "month", "year"} {
		for _, hours := range []int64{-6, 0, 8} {
			window := rules.Window{Millis: 366 * day, Calendar: calendar, OffsetMillis: hours * day / 24}
			s := NewStore(rules.CounterShape{Only: rules.Paid, Window: window})
			s.SetRecentBytes(1 << 20)
			s.Apply(testEvent(1, 1, testTime))
			s.TrustUntil(0)
			s.Sweep(testTime)
			var got Values
			if s.Read(testEvent(1, 2, testTime), &got); got.Amount != 100 {
				t.Errorf("%s at UTC%+d: the total is %d, want 100", calendar, hours, got.Amount)
			}
		}
	}
}
