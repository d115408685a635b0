package check

import (
	"encoding/binary"
	"math/rand/v2"
	"strings"
	"sync"
	"testing"
	"time"

	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// savedPortions holds the portions of data returned by AppendChanges, oldest first.
type savedPortions struct {
	portions [][]byte
	savedAt  []int64
}

// save saves the changes since the last call, or everything if isFull is true.
func (s *savedPortions) save(d *VelocityCounters, now int64, isFull bool) {
	// A group is a range of table entries that are saved together.
	for group := 0; isFull && group < d.GroupCount(); group++ {
		d.MarkGroupChanged(group)
	}
	for next, end := 0, d.GroupCount(); next < end; {
		var portion []byte
		if portion, next = d.AppendChanges(nil, next, end, now); len(portion) > 0 {
			s.portions, s.savedAt = append(s.portions, portion), append(s.savedAt, now)
		}
	}
}

// restart loads the saved portions into a new VelocityCounters.
func (s *savedPortions) restart(t *testing.T, now int64, subjects int) (*VelocityCounters, *Restorer) {
	t.Helper()
	d := NewVelocityCounters(subjects, 0, 0)
	return d, s.load(t, d, now)
}

func (s *savedPortions) load(t *testing.T, d *VelocityCounters, now int64) *Restorer {
	t.Helper()
	r := d.Restore(now)
	for _, wantPayments := range []bool{true, false} {
		for i := len(s.portions) - 1; i >= 0; i-- {
			if IsPaymentsPortion(s.portions[i]) != wantPayments {
				continue
			}
			if err := r.Add(s.portions[i], s.savedAt[i]); err != nil {
				t.Fatal(err)
			}
		}
	}
	r.Done()
	return r
}

// newPhoneKey returns a phone key with a uniformly distributed token.
func newPhoneKey(i int) Key {
	k := Key{Kind: risk.KindPhone}
	binary.BigEndian.PutUint64(k.Token[:], counters.MixHashes(uint64(i), 3))
	return k
}

// After a restart, rules see the same counts as if the node had kept running, and no payment is
// counted twice.
func TestRestartKeepsTheCounts(t *testing.T) {
	for seed := range uint64(20) {
		rng := rand.New(rand.NewPCG(seed, 7))
		now, d, saved := startTime, NewVelocityCounters(2000, 0, 0), &savedPortions{}
		d.TrackChanges()
		paymentOf := func(payer int, amount int64) *counters.Payment {
			p := paymentAt(newPhoneKey(payer), now, amount)
			p.Currency, p.ReadsToday = counters.CurrencyOf([]string{"CNY", "EUR"}[payer%2]), true
			return p
		}
		countPayment := func(d *VelocityCounters, id int) {
			p := withID(paymentOf(id%40*(id%3/2), int64(1+id%977)), id) // payer 0 is busy
			p.Party, p.IsUsual, p.IsDenied = counters.PartyOf(uint64(1+id%13)), id%5 != 0, id%10 == 0
			d.store.Add(p)
		}
		firstRecentID := 0
		for id := range 600 {
			countPayment(d, id)
			if now += rng.Int64N(90_000); rng.IntN(40) == 0 {
				now += rng.Int64N(5 * 24 * 3_600_000) // an idle period
				firstRecentID = id + 1
				saved.save(d, now, true)
			} else {
				saved.save(d, now, rng.IntN(50) == 0)
			}
		}
		if rng.IntN(2) == 0 {
			now += rng.Int64N(24 * 3_600_000)
		}
		restarted, _ := saved.restart(t, now, 2000)
		for range 2 {
			for payer := range 40 {
				want, got := readFacts(d, paymentOf(payer, 500)), readFacts(restarted, paymentOf(payer, 500))
				if got != want {
					t.Fatalf("seed %d, payer %d:\ngot  %+v\nwant %+v", seed, payer, got, want)
				}
			}
			for id := max(firstRecentID, 560); id < 600; id++ { // the same payments are checked again after the restart
				countPayment(d, id)
				countPayment(restarted, id)
			}
		}
	}
}

// Payments that arrive during a restore are added to the restored counts.
func TestPaymentsDuringRestoreAreCounted(t *testing.T) {
	d, saved := NewVelocityCounters(100, 0, 0), &savedPortions{}
	d.TrackChanges()
	for i := range int64(12) {
		countAllowedPayment(d, keyNumber(1), startTime+i*1000, 100+i)
	}
	saved.save(d, startTime+12_000, false)
	restarted := NewVelocityCounters(100, 0, 0)
	r := restarted.Restore(startTime + 15_000)
	for i := int64(12); i < 20; i++ {
		countAllowedPayment(d, keyNumber(1), startTime+20_000+i, 100+i)
		countAllowedPayment(restarted, keyNumber(1), startTime+20_000+i, 100+i)
	}
	for i := range saved.portions {
		for range 2 { // the duplicate must be ignored
			if err := r.Add(saved.portions[i], saved.savedAt[i]); err != nil {
				t.Fatal(err)
			}
		}
	}
	want, got := velocityAt(d, keyNumber(1), startTime+30_000, 200), velocityAt(restarted, keyNumber(1), startTime+30_000, 200)
	if got != want || got.Count[2] != 20 || restarted.Subjects() != 1 {
		t.Errorf("got  %+v\nwant %+v", got, want)
	}
}

func TestRestoredCountsExpireWithTime(t *testing.T) {
	d, saved := NewVelocityCounters(100, 0, 0), &savedPortions{}
	d.TrackChanges()
	countAllowedPayment(d, keyNumber(1), startTime, 100)
	d.store.Add(withID(paymentAt(keyNumber(2), startTime, 1), 77))
	saved.save(d, startTime, false)
	hour, day := int64(3_600_000), int64(24*3_600_000)
	for name, c := range map[string]struct {
		now           int64
		count         [rules.Windows]int64
		futureRecords int
	}{
		"an immediate restart":              {startTime + 1, [rules.Windows]int64{1, 1, 1, 1, 1, 1}, 0},
		"a restart after two hours":         {startTime + 2*hour, [rules.Windows]int64{0, 0, 0, 1, 1, 1}, 0},
		"a restart after ten days":          {startTime + 10*day, [rules.Windows]int64{0, 0, 0, 0, 0, 1}, 0},
		"a restart after a year":            {startTime + 365*day, [rules.Windows]int64{}, 0},
		"a clock that was set back an hour": {startTime - hour, [rules.Windows]int64{}, 4},
	} {
		t.Run(name, func(t *testing.T) {
			restarted, r := saved.restart(t, c.now, 100)
			if velocity := velocityAt(restarted, keyNumber(1), c.now, 1); velocity.Count != c.count || r.Ahead != c.futureRecords {
				t.Errorf("got counts %v and %d future records, want %v and %d", velocity.Count, r.Ahead, c.count, c.futureRecords)
			}
			if isCounted := r.Payments > 0; isCounted != (c.now >= startTime && c.now < startTime+day) {
				t.Errorf("got isCounted = %v, want the opposite", isCounted)
			}
		})
	}
}

// A subject's counters and usual amounts are deleted half a year after the last payment, in memory
// and on disk.
func TestIdleSubjectsAreDeleted(t *testing.T) {
	d, saved := NewVelocityCounters(100, 0, 0), &savedPortions{}
	d.TrackChanges()
	for i := range int64(3) {
		countAllowedPayment(d, keyNumber(1), startTime+i, 100)
		countAllowedPayment(d, keyNumber(2), startTime+i, 100)
	}
	saved.save(d, startTime+3, true)
	last := startTime + time.Minute.Milliseconds() - 1 + IdleMillis // a habit knows only the minute
	if velocity := velocityAt(d, keyNumber(1), last, 100); velocity.Payments != 3 {
		t.Errorf("just before expiry: got %d payments, want 3", velocity.Payments)
	}
	countAllowedPayment(d, keyNumber(2), last+1, 500)
	for i, want := range []int64{0, 1} {
		if velocity := velocityAt(d, keyNumber(i+1), last+1, 100); velocity.Payments != want {
			t.Errorf("after expiry: got %d payments for subject %d, want %d", velocity.Payments, i+1, want)
		}
	}
	if restarted, _ := saved.restart(t, last+1, 100); restarted.Subjects() != 0 {
		t.Errorf("got %d subjects after a restart, want 0", restarted.Subjects())
	}
	saved = &savedPortions{}
	if saved.save(d, last+1, true); d.Subjects() != 1 {
		t.Errorf("%d subjects are in memory, want 1", d.Subjects())
	}
	if restarted, r := saved.restart(t, last+1, 100); restarted.Subjects() != 1 || r.Subjects != 1 {
		t.Errorf("%d subjects are on disk, want 1", r.Subjects)
	}
}

func TestRetryAfterARestartIsNotCounted(t *testing.T) {
	d, saved := NewVelocityCounters(100, 0, 0), &savedPortions{}
	d.TrackChanges()
	payment := func(now int64) *counters.Payment { return withID(paymentAt(keyNumber(1), now, 1), 7) }
	d.store.Add(payment(startTime))
	saved.save(d, startTime, false)
	for elapsed, isCounted := range map[int64]bool{1000: true, 120_000: true, dayMillis + 60_000: false} {
		now := startTime + elapsed
		restarted, _ := saved.restart(t, now, 100)
		restarted.store.Add(payment(now))
		if got := velocityAt(restarted, keyNumber(1), now, 1).Count[4] == 1; got != isCounted {
			t.Errorf("after %d ms: got isCounted = %v, want %v", elapsed, got, isCounted)
		}
	}
}

// With less memory than before, the subjects that have been idle longest are dropped.
func TestRestartWithLessMemoryKeepsTheNewestSubjects(t *testing.T) {
	d, saved := NewVelocityCounters(4000, 0, 0), &savedPortions{}
	d.TrackChanges()
	for i := range 400 {
		d.store.Add(withID(paymentAt(newPhoneKey(i), startTime+int64(i), 1), i))
	}
	saved.save(d, startTime+400, false)
	restarted, r := saved.restart(t, startTime+500, 4)
	if r.Resized || r.Payments < 120 || restarted.Subjects() < 90 {
		t.Errorf("restored %d subjects and %d payments, want at least 90 and 120", restarted.Subjects(), r.Payments)
	}
	newest := 0
	for i := 300; i < 400; i++ {
		newest += int(velocityAt(restarted, newPhoneKey(i), startTime+500, 1).Count[0])
	}
	if newest < 90 {
		t.Errorf("%d of the newest subjects are restored, want at least 90", newest)
	}
}

// Until the restore is done, answers must warn that the counts may be too low.
func TestAnswersWarnDuringRestore(t *testing.T) {
	test := newPayerTest(t, countingRules)
	restorer := test.c.config.Dynamics.Restore(startTime)
	hasNote := func() bool {
		v := mustCheck(t, test.c, test.q)
		return len(v.Reasons) == 1 && v.Reasons[0].Rule == risk.ReasonStale && strings.Contains(v.Reasons[0].Text, "too few payments")
	}
	test.check(risk.Payment{TransactionID: "1", Amount: 100, Currency: "CNY", Phase: risk.PhaseIn}, 1)
	if !hasNote() {
		t.Error("an answer has no note, although counts may be too low")
	}
	if restorer.Done(); hasNote() {
		t.Error("an answer still has the note after the restore")
	}
}

// Damaged data must neither cause a panic nor break a later check.
func FuzzRestore(f *testing.F) {
	d, saved := NewVelocityCounters(100, 0, 0), &savedPortions{}
	d.TrackChanges()
	for i := range 300 {
		p := withID(paymentAt(keyNumber(i%7*(i%10/9)), startTime+int64(i)*10_000, int64(i)), i) // subject 0 is busy
		p.Party = counters.PartyOf(uint64(i))
		d.store.Add(p)
	}
	saved.save(d, startTime+4_000_000, true)
	for _, portion := range saved.portions {
		f.Add(portion, startTime+4_000_000)
	}
	for _, portion := range readEarlierRelease(f).Portions {
		f.Add(portion[:min(len(portion), 2000)], startTime)
	}
	f.Fuzz(func(t *testing.T, portion []byte, savedAt int64) {
		d := NewVelocityCounters(16, 0, 0)
		d.TrackChanges()
		r := d.Restore(startTime)
		_ = r.Add(portion, savedAt)
		r.Done()
		for i := range 7 {
			countAllowedPayment(d, keyNumber(i), startTime, 1)
			velocity := velocityAt(d, keyNumber(i), startTime, 1)
			for w := range velocity.Count {
				if velocity.Count[w] < 0 || velocity.Parties[w] < 0 {
					t.Errorf("got a negative count in %+v", velocity)
				}
			}
		}
		(&savedPortions{}).save(d, startTime, true)
	})
}

func TestConcurrentCheckSaveAndRestore(t *testing.T) {
	d, saved := NewVelocityCounters(640, 0, 0), &savedPortions{}
	d.TrackChanges()
	for i := range 200 {
		d.store.Add(withID(paymentAt(keyNumber(i%10), startTime, 1), i))
	}
	saved.save(d, startTime, true)
	restarted := NewVelocityCounters(640, 0, 0)
	restarted.TrackChanges()
	r := restarted.Restore(startTime)
	var wg sync.WaitGroup
	for writer := range 3 {
		wg.Go(func() {
			for i := range 2000 {
				restarted.store.Add(withID(paymentAt(keyNumber(i%10), startTime, 1), 1000+3*i+writer))
			}
		})
	}
	wg.Go(func() {
		for range 20 {
			(&savedPortions{}).save(restarted, startTime, true)
		}
	})
	for _, portion := range saved.portions {
		if err := r.Add(portion, startTime); err != nil {
			t.Error(err)
		}
	}
	wg.Wait()
	payments := int64(0)
	for i := range 10 {
		payments += velocityAt(restarted, keyNumber(i), startTime, 1).Count[5]
	}
	if payments != 200+3*2000 {
		t.Errorf("%d payments are counted, want %d", payments, 200+3*2000)
	}
}
