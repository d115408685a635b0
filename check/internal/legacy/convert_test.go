package legacy

import (
	"encoding/json"
	"os"
	"slices"
	"testing"

	"github.com/risknet/risknet/check/internal/attempts"
	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// The recordings in testnet/frozen test the files of later releases.

// earlierRelease holds portions that v0.3.0 has saved, and the facts that it read at that time.
type earlierRelease struct {
	Now      int64
	Portions [][]byte // oldest first
	Facts    []rules.Velocity
}

func readEarlierRelease(t testing.TB) (saved earlierRelease) {
	data, err := os.ReadFile("testdata/counters-v0.3.0.json")
	if err == nil {
		err = json.Unmarshal(data, &saved)
	}
	if err != nil {
		t.Fatal(err)
	}
	return saved
}

// The ids of the counters of convert. Those of the windows follow.
const habitID, signsID, paidID, firstWindowID = 1, 2, 3, 4

func convert(portions [][]byte, now int64) map[uint64]*counters.Store {
	var definitions []*rules.Counter
	add := func(only rules.Only, window rules.Window, index int) {
		c := &rules.Counter{ID: uint64(1 + len(definitions)), WindowIndex: index}
		c.Only, c.Window, c.HasDistinct = only, window, only == rules.Attempts
		definitions = append(definitions, c)
	}
	add(rules.Usual, rules.Window{Millis: risk.RetentionMillis}, 0)
	add(rules.Suspicious, rules.Window{Millis: rules.SignDays * day}, 0)
	add(rules.Paid, rules.Window{Millis: day, Calendar: "day"}, 0)
	for i, millis := range rules.WindowMillis {
		add(rules.Attempts, rules.Window{Millis: millis}, i)
	}
	c, stores := newConverter(definitions, now, now, now, func(uint64, *attempts.Attempt) {})
	for _, portion := range slices.Backward(portions) {
		c.addPortion(portion, now)
	}
	return stores
}

func eventOf(phone int, now int64) *counters.Event {
	const yuan = ('C'-'A')<<10 | ('N'-'A')<<5 | ('Y' - 'A') + 1
	subject := attempts.MixHashes(uint64(phone), 3) ^ uint64(risk.KindPhone)<<56
	return &counters.Event{Subject: counters.Key(subject, 0), Payment: 1, Now: now, Seen: now, At: now, Currency: yuan, State: counters.Qualifies}
}

func read(s *counters.Store, phone int, now int64) (v counters.Values) {
	s.Read(eventOf(phone, now), &v)
	return v
}

func TestCountersOfV03Open(t *testing.T) {
	old := readEarlierRelease(t)
	stores := convert(old.Portions, old.Now)
	for i, want := range old.Facts {
		habit := read(stores[habitID], i, old.Now).Habit
		payments, mean, spread, _ := habit.Facts(0)
		isNear := max(mean-want.Mean, want.Mean-mean, spread-want.Spread, want.Spread-spread) <= 1
		if signs := read(stores[signsID], i, old.Now).Count; payments != want.Payments || !isNear || signs != want.StolenCardSigns {
			t.Errorf("subject %d has %+v and %d signs, want %+v", i, habit, signs, want)
		}
		for w := range rules.Windows { // a window was shorter than its name, so it may have gained payments
			got, most := read(stores[firstWindowID+uint64(w)], i, old.Now), want.Count[min(w+1, rules.Windows-1)]
			if got.Count < want.Count[w] || got.Count > most || got.Count == want.Count[w] && got.Amount != want.Amount[w] || got.Distinct < want.Parties[w] {
				t.Errorf("subject %d, %s:\ngot  %+v\nwant %+v", i, rules.WindowNames[w], got.Reading, want)
			}
		}
		month, known := stores[firstWindowID+rules.Windows-1], eventOf(i, old.Now)
		before := read(month, i, old.Now)
		known.Payment, known.Party = 2, 1
		if month.Apply(known); before.Distinct == 3 && read(month, i, old.Now).Distinct != 3 {
			t.Errorf("subject %d: a known counterparty counts twice", i)
		}
	}
}

// Damaged data must neither cause a panic nor break a later check.
func FuzzPortion(f *testing.F) {
	old := readEarlierRelease(f)
	for _, portion := range old.Portions {
		f.Add(portion[:min(len(portion), 2000)])
	}
	for kind := range byte(boundsPortion) {
		f.Add(append([]byte{kind + 1}, slices.Repeat([]byte{1}, 2000)...))
	}
	f.Fuzz(func(t *testing.T, portion []byte) {
		for _, s := range convert([][]byte{portion}, old.Now) {
			s.Apply(eventOf(0, old.Now))
			if s.Sweep(old.Now); read(s, 0, old.Now).Count < 0 {
				t.Error("a count is negative")
			}
		}
	})
}
