package legacy

import (
	"cmp"
	"context"
	"math/bits"
	"slices"
	"sort"
	"sync"

	"github.com/risknet/risknet/check/internal/attempts"
	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/rules"
)

// An entry does not say whose facts it has, so it goes into every counter that could own it. The surplus is never read,
// and expires with the counter's window.

type target struct {
	*rules.Counter
	*counters.Store
}

type converter struct {
	targets     map[rules.Only][]target
	onAttempt   func(order uint64, a *attempts.Attempt)
	now, latest int64 // the present is between them
	lostUntil   int64
	isComplete  map[uint64]bool      // the subjects whose older records are part of one that was read
	seen        map[uint64]uint32    // for the hash of each entry that was read, its minute
	frauds      map[[2]uint64]uint32 // the number of frauds by subject and time, less the withdrawn ones
	sketches    []sketch
	covered     map[uint64]map[uint64]int64 // like counters.OldBounds; see isEvicted
}

// Convert returns the contents of built-in counters, by ID, and passes on the attempts of the last day.
func (f *Files) Convert(ctx context.Context, definitions []*rules.Counter, now, latest int64, onAttempt func(uint64, *attempts.Attempt)) (map[uint64]*counters.Store, error) {
	c, stores := newConverter(definitions, f.Until, now, latest, func(order uint64, a *attempts.Attempt) {
		f.HasAttempts = true
		onAttempt(order, a)
	})
	add := func(portion []byte, savedAt int64) bool { return ctx.Err() != nil || c.addPortion(portion, savedAt) }
	if err := cmp.Or(f.eachPortion(true, add), f.eachPortion(false, add)); err != nil {
		return nil, err
	}
	c.addFrauds()
	for _, d := range definitions {
		if !d.Only.IsAboutHabit() {
			stores[d.ID].SetLost(c.lostUntil, c.boundsFor(d))
		}
	}
	return stores, ctx.Err()
}

func newConverter(definitions []*rules.Counter, until, now, latest int64, onAttempt func(uint64, *attempts.Attempt)) (*converter, map[uint64]*counters.Store) {
	c := &converter{
		targets: map[rules.Only][]target{}, onAttempt: onAttempt, now: now, latest: latest,
		isComplete: map[uint64]bool{}, seen: map[uint64]uint32{}, frauds: map[[2]uint64]uint32{}, covered: map[uint64]map[uint64]int64{},
	}
	stores := map[uint64]*counters.Store{}
	for _, d := range definitions {
		stores[d.ID] = counters.NewConverted(d.CounterShape, until)
		c.targets[d.Only] = append(c.targets[d.Only], target{d, stores[d.ID]})
	}
	return c, stores
}

// isAhead reports whether a wrong clock has dated a record. The network's shared clock may be five minutes ahead.
func (c *converter) isAhead(at int64) bool { return at > c.latest+5*minute }

// isNew reports whether no newer record of an entry was read. The id of a payment can come again after a day.
func (c *converter) isNew(entry uint64, at int64) bool {
	for ; ; entry++ {
		minutes, isKnown := c.seen[entry]
		if !isKnown {
			c.seen[entry] = uint32(at / minute)
			return true
		}
		if difference := int64(minutes)*minute - at; max(difference, -difference) < day {
			return false
		}
	}
}

func (c *converter) addPortion(portion []byte, savedAt int64) (isValid bool) {
	in := &reader{data: portion}
	kind := in.byte()
	if kind == v03PaymentsPortion || kind == attemptsPortion && in.uvarint() != 0 {
		return true
	}
	for in.hasMore() {
		c.addRecord(in, kind, savedAt)
	}
	return !in.failed
}

func (c *converter) addRecord(in *reader, kind byte, savedAt int64) {
	switch kind {
	case attemptsPortion:
		order, a := in.attempt(savedAt)
		if at := a.FirstAt(); !in.failed && c.now-at < 2*day && !c.isAhead(at) && c.isNew(a.Hash, at) {
			c.onAttempt(order, &a)
		}
	case listsPortion:
		if p := in.payment(savedAt); !in.failed && !c.isAhead(p.at) {
			c.addPayment(&p)
		}
	case busyPortion:
		if b := in.busy(); !in.failed && !c.isAhead(b.last) && !c.isComplete[b.subject] {
			c.isComplete[b.subject] = true
			c.addBusy(b)
		}
	case habitsPortion:
		if subject, last, h := in.habit(); !in.failed {
			c.addHabit(subject, last, h)
		}
	case boundsPortion:
		c.addSketch(in)
	case v03SubjectsPortion:
		c.addLegacySubject(in, savedAt)
	case v03HabitsPortion:
		c.addLegacyHabit(in)
	default:
		in.failed = true
	}
}

func (c *converter) addPayment(p *payment) {
	if p.subject == lossMarker {
		c.lostUntil = max(c.lostUntil, p.at)
		return
	}
	key := counters.Key(p.subject, 0)
	if c.isComplete[p.subject] || c.isEvicted(p) || !c.isNew(counters.Key(key, uint64(p.id)), p.at) {
		return
	}
	kinds := []rules.Only{rules.Attempts, rules.Paid}
	switch {
	case p.isPaid:
	case p.currency != 0 || p.party != 0:
		kinds[1] = rules.Refunded
	case p.amount == 1 || p.amount == -1:
		c.frauds[[2]uint64{key, uint64(p.at)}] += uint32(p.amount)
		fallthrough
	default:
		kinds = []rules.Only{rules.Attempts, rules.Declined, rules.Refunded}
	}
	for _, only := range kinds {
		for _, t := range c.targets[only] {
			t.AddPayments(key, counters.Payments{First: p.at, Last: p.at, Sum: p.amount, Count: 1, Currency: p.currency}, c.now)
		}
	}
	const fullHash = 1 << 31 // v0.4.0 has kept the short ones of v0.3.0
	c.addParty(key, p.party, p.party&fullHash != 0, p.at)
}

func (c *converter) addParty(key uint64, party uint32, isNamed bool, at int64) {
	for _, t := range c.targets[rules.Attempts] {
		if t.HasDistinct && party != 0 {
			t.AddParty(key, party, isNamed, at, c.now)
		}
	}
}

func (c *converter) addFrauds() {
	for fraud, count := range c.frauds {
		for _, t := range c.targets[rules.Fraudulent] {
			t.AddPayments(fraud[0], counters.Payments{First: int64(fraud[1]), Last: int64(fraud[1]), Count: uint32(max(0, int32(count)))}, c.now)
		}
	}
}

func (c *converter) addHabit(subject uint64, last int64, h counters.Habit) {
	key := counters.Key(subject, 0)
	if c.isAhead(last) || !c.isNew(counters.Key(^key, uint64(h.Currency)), 0) {
		return
	}
	if h.Day = uint16(last / day); h.Currency != signsCurrency {
		for _, t := range c.targets[rules.Usual] {
			t.AddHabit(key, h, c.now)
		}
		return
	}
	for age := range int64(rules.SignDays) {
		for _, t := range c.targets[rules.Suspicious] {
			t.AddPayments(key, counters.Payments{Last: last - age*day, Count: h.Count>>age&1 + h.Count>>(age+rules.SignDays)&1}, c.now)
		}
	}
}

func (c *converter) addBusy(b *busy) {
	key := counters.Key(b.subject, 0)
	for _, t := range c.targets[rules.Paid] {
		b.spread(t, key, counters.Payments{Last: b.paidNoon, Count: uint32(b.paidCount)}, func(s *currencySums) int64 { return s.paid }, c.now)
	}
	for _, t := range slices.Concat(c.targets[rules.Attempts], c.targets[rules.Declined], c.targets[rules.Fraudulent], c.targets[rules.Refunded]) {
		width := t.Window.Millis / bucketsPerWindow
		for i := t.WindowIndex * bucketSlots; i < (t.WindowIndex+1)*bucketSlots; i++ {
			p := counters.Payments{First: b.numbers[i] * width, Last: min(b.last, (b.numbers[i]+1)*width-1), Count: uint32(b.counts[i])}
			if t.Only != rules.Fraudulent {
				b.spread(t, key, p, func(s *currencySums) int64 { return s.amounts[i] }, c.now)
			} else if len(b.sums) == 1 && b.sums[0].currency == 0 {
				p.Count = uint32(max(0, b.sums[0].amounts[i]))
				t.AddPayments(key, p, c.now)
			}
		}
	}
	c.addBusyParties(key, b)
}

// spread adds the payments of a bucket, which has one count for all currencies. Each but the first gets one payment.
func (b *busy) spread(t target, key uint64, all counters.Payments, sumOf func(*currencySums) int64, now int64) {
	sums := slices.DeleteFunc(slices.Clone(b.sums), func(s currencySums) bool { return sumOf(&s) <= 0 })
	if len(sums) == 0 {
		t.AddPayments(key, all, now)
	}
	for i := len(sums) - 1; i >= 0 && all.Count > 0; i-- {
		p := all
		if p.Currency, p.Sum = sums[i].currency, sumOf(&sums[i]); i > 0 {
			p.Count = 1
		}
		t.AddPayments(key, p, now)
		all.Count -= p.Count
	}
}

// estimates has the counterparties for each number of stamped cells.
var estimates = sync.OnceValue(func() (all []int) {
	const maxEstimate = 1 << 22
	for stamped := range sketchRows*sketchColumns + 1 {
		all = append(all, sort.Search(maxEstimate, func(n int) bool { return expectedCells(n) >= float64(stamped) }))
	}
	return all
})

// addBusyParties adds the newest counterparties, and as many unnamed ones as the sketch estimates for each time.
func (c *converter) addBusyParties(key uint64, b *busy) {
	if !slices.ContainsFunc(c.targets[rules.Attempts], func(t target) bool { return t.HasDistinct }) {
		return
	}
	listed := 0
	for _, n := range b.newest {
		c.addParty(key, uint32(n.party), true, n.last*second)
		listed += int(min(1, n.last))
	}
	slices.Sort(b.cells[:])
	for stamped, parties := 1, 0; listed >= newestParties-1 && stamped <= len(b.cells) && b.cells[len(b.cells)-stamped] > 0; stamped++ {
		estimate := estimates()[stamped]
		for _, t := range c.targets[rules.Attempts] {
			if at := b.cells[len(b.cells)-stamped] * second; t.HasDistinct {
				t.AddPayments(key^counters.UnnamedParties, counters.Payments{First: at, Last: at, Count: uint32(estimate - parties)}, c.now)
			}
		}
		parties = estimate
	}
}

func (c *converter) addSketch(in *reader) {
	k := in.sketch()
	if id := counters.Key(counters.Key(k.parts, k.index), uint64(k.expires)<<2|uint64(k.measure)); !in.failed && !c.isAhead(k.Last) && c.isNew(id, 0) {
		c.sketches, c.lostUntil = append(c.sketches, k), max(c.lostUntil, k.Last)
		if c.covered[k.parts] == nil {
			c.covered[k.parts] = map[uint64]int64{}
		}
		c.covered[k.parts][k.index] = max(c.covered[k.parts][k.index], k.coveredUntil)
	}
}

// isEvicted reports whether a payment was saved before it went into a sketch.
func (c *converter) isEvicted(p *payment) bool {
	for parts, until := range c.covered {
		if index, _ := bits.Mul64(attempts.MixBits(p.subject), parts); p.at <= until[index] {
			return true
		}
	}
	return false
}

func (c *converter) boundsFor(d *rules.Counter) counters.OldBounds {
	bounds, hasAmounts := counters.OldBounds{}, d.Only == rules.Attempts && !d.HasDistinct || d.Only == rules.Refunded
	for _, k := range c.sketches {
		if k.Last < d.Window.Start(c.now) || k.measure == lostAmount && !hasAmounts || k.measure != lostAmount && d.Only != rules.Paid {
			continue
		}
		if bounds[k.parts] == nil {
			bounds[k.parts] = map[uint64][]counters.OldSketch{}
		}
		bounds[k.parts][k.index] = append(bounds[k.parts][k.index], k.OldSketch)
	}
	return bounds
}
