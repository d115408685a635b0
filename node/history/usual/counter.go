package usual

import (
	"encoding/binary"
	"slices"
	"sync/atomic"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// answerCounts holds payment counts in three sections, each indexed by advice.
//
// The first two sections count the network's advice for certain and for uncertain answers. An answer
// is uncertain if it is strict only because the node's data was stale or damaged, or because a field
// was unreadable. Such answers are shown to users, but they say nothing about listings and rules, so
// they are ignored when looking for an unusual share of stopped payments.
//
// The third section counts the same answers again, by their final advice. It reveals the
// institution's own rules, so nothing that reaches the hub may read it.
//
// Earlier releases ignore the sections that they do not know, and drop them when they rewrite a record.
type answerCounts [3 * uncertainOffset]uint64

const (
	uncertainOffset = risk.Deny + 1
	finalOffset     = 2 * uncertainOffset
)

// stopped returns the number of answers stricter than "observe", excluding uncertain answers.
func (a *answerCounts) stopped() (n uint64) {
	for _, count := range a[risk.Observe+1 : uncertainOffset] {
		n += count
	}
	return n
}

// certainTotal returns the number of answers, without the uncertain ones.
func (a *answerCounts) certainTotal() (n uint64) {
	for _, count := range a[:uncertainOffset] {
		n += count
	}
	return n
}

// add counts n answers. index is the position of the network's advice in the first two sections.
func (a *answerCounts) add(index, final risk.Advice, n uint64) {
	a[index] += n
	a[finalOffset+final] += n
}

// counter counts the payments of one institution. Checks update it without locking.
type counter struct {
	// answers is indexed by the first two arguments of [answerCounts.add]. Each answer changes only one
	// number, so its two counts cannot end up in different hours.
	answers [finalOffset][uncertainOffset]atomic.Uint64
	sample  atomic.Pointer[sample]
}

// addTo adds the counter's values to a. read returns a value, and may reset it.
func (c *counter) addTo(a *answerCounts, read func(*atomic.Uint64) uint64) {
	for index := range finalOffset {
		for final := range uncertainOffset {
			a.add(index, final, read(&c.answers[index][final]))
		}
	}
}

// stoppedPayment records why a payment was stopped.
type stoppedPayment struct {
	Payee     uint64         `json:"payee"` // see payeeKey
	Listing   risk.ListingID `json:"listing,omitzero"`
	Exception bool           `json:"exception,omitempty"` // an exception (local override) was among the reasons
	At        int64          `json:"at"`                  // time of collection, in Unix seconds
}

// maxSample is the maximum number of stopped payments in a sample.
const maxSample = 256

// sample holds the first payments stopped since the last call to takeCounts.
type sample struct {
	next  atomic.Uint32
	stops [maxSample]struct {
		written atomic.Bool
		stoppedPayment
	}
}

// takeCounts returns the counts and the sampled stopped payments, and resets both.
func (c *counter) takeCounts() (a answerCounts, stops []stoppedPayment) {
	c.addTo(&a, func(n *atomic.Uint64) uint64 { return n.Swap(0) })
	if c.sample.Load().next.Load() == 0 {
		return a, nil
	}
	// A concurrent check may still be writing to the old sample. Its payment is then dropped.
	oldSample := c.sample.Swap(&sample{})
	for i := range oldSample.stops {
		if slot := &oldSample.stops[i]; slot.written.Load() {
			stops = append(stops, slot.stoppedPayment)
		}
	}
	return a, stops
}

func (c *counter) addStop(payee uint64, v *risk.Verdict) {
	s := c.sample.Load()
	if s.next.Load() >= maxSample {
		return
	}
	i := s.next.Add(1) - 1
	if i >= maxSample {
		return
	}
	slot := &s.stops[i]
	slot.stoppedPayment = newStoppedPayment(payee, v)
	slot.written.Store(true)
}

// newStoppedPayment summarizes a verdict. If several listings are among the reasons, it records the
// newest, which is the most likely to have changed the outcome.
func newStoppedPayment(payee uint64, v *risk.Verdict) stoppedPayment {
	s := stoppedPayment{Payee: payee}
	for i := range v.Reasons {
		switch r := &v.Reasons[i]; r.Rule {
		case "":
			if s.Listing == (risk.ListingID{}) || r.Listing.Leaf > s.Listing.Leaf {
				s.Listing = r.Listing
			}
		case risk.ReasonOverride:
			s.Exception = true
		}
	}
	return s
}

// payeeKey returns the first 8 bytes of the payee's token (the keyed hash of its identifier). If
// the query has no payee, it uses the first subject instead.
func payeeKey(q *check.Query) uint64 {
	i := max(0, slices.IndexFunc(q.Subjects, func(s check.Subject) bool { return s.Role == risk.RolePayee }))
	if i >= len(q.Subjects) || len(q.Subjects[i].Asked) == 0 {
		return 0
	}
	token := risk.PrimaryToken(q.Subjects[i].Kind, q.Subjects[i].Asked).Token // the subject's main token, under the newest key
	return binary.LittleEndian.Uint64(token[:])
}

// lookupCounter returns the institution's counter. It returns nil if k is nil or the node does not
// serve the institution.
func (k *Keeper) lookupCounter(institution string) *counter {
	if k == nil {
		return nil
	}
	return k.counters[institution]
}

// Count adds one request's answer counts, which are indexed by advice. Uncertain answers are ignored
// when looking for an unusual share of stopped payments.
func (k *Keeper) Count(institution string, certain, uncertain *[risk.Deny + 1]uint32) {
	c := k.lookupCounter(institution)
	if c == nil {
		return
	}
	for advice := range uncertainOffset {
		if n := certain[advice]; n > 0 {
			c.answers[advice][advice].Add(uint64(n))
		}
		if n := uncertain[advice]; n > 0 {
			c.answers[uncertainOffset+advice][advice].Add(uint64(n))
		}
	}
}

// CountChanged counts one answer whose final advice differs from the network's. Such an answer must
// not also be passed to Count.
func (k *Keeper) CountChanged(institution string, network, final risk.Advice, isUncertain bool) {
	c := k.lookupCounter(institution)
	if c == nil {
		return
	}
	index := network
	if isUncertain {
		index += uncertainOffset
	}
	c.answers[index][final].Add(1)
}

// RecordStoppedPayment adds a stopped payment to the sample. If unusually many payments are stopped,
// the sample is used to find the cause.
func (k *Keeper) RecordStoppedPayment(q *check.Query, v *risk.Verdict) {
	if c := k.lookupCounter(q.Institution); c != nil {
		c.addStop(payeeKey(q), v)
	}
}
