package check

import (
	"encoding/binary"
	"slices"
	"unsafe"

	"github.com/risknet/risknet/check/countlog"
	"github.com/risknet/risknet/check/internal/attempts"
	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// record is what a check or a correction means for the counters. In the count log, the payment, the subjects and the
// own facts follow it. None of that depends on the rules, so it serves every counter at every node.
type record struct {
	kinds      kinds
	event      counters.Event // without a subject
	salt       uint64         // see institutionSalt
	wasCounted uint32         // the subjects with which Query.FindEarlier has found the payment
	isAllowed  bool           // it is a payment that got allow
	isRepeat   bool           // it has passed like the payment's last check, with the same subjects and amount

	keptFrom   int64 // see History
	isUnstored bool
	isCovered  bool // a counter of this node has skipped it; not in the log

	order   uint64 // 0 unless attempt goes into the table of payments
	attempt attempts.Attempt
}

// kinds has a bit for each rules.Only that a record can change.
type kinds uint16

const ofPayments kinds = 1<<rules.Declined - 1

func (k kinds) has(only rules.Only) bool { return k>>only&1 != 0 }

// canChange reports whether the record matters to a counter.
func (r *record) canChange(c *rules.Counter) bool {
	switch {
	case c.Only == rules.Suspicious && !(r.event.State | r.event.Earlier.State).Has(counters.Sign):
		return false
	case r.isRepeat: // it may meet a condition for the first time, or follow a decline that its node did not know of
		return c.Condition != nil && r.kinds.has(c.Only) || c.Only == rules.Paid
	}
	return r.kinds.has(c.Only)
}

// maxRecordedText is more than any word that a rule can name.
const maxRecordedText = risk.MaxNameBytes

// coder writes the fields of a record, or reads them. So the format is written down once. A number is a varint, a hash
// is eight bytes, and a text follows its length.
type coder struct {
	data                 []byte
	isReading, hasFailed bool
}

func number[T ~uint8 | ~uint16 | ~uint32 | ~uint64 | ~int | ~int64](c *coder, n *T) {
	if !c.isReading {
		c.data = binary.AppendUvarint(c.data, uint64(*n))
		return
	}
	value, size := binary.Uvarint(c.data)
	*n, c.data, c.hasFailed = T(value), c.data[max(0, size):], c.hasFailed || size <= 0
}

// offset codes a time or an amount that is usually close to another.
func (c *coder) offset(n *int64, base int64) {
	zigzag := uint64((*n-base)<<1 ^ (*n-base)>>63)
	if number(c, &zigzag); c.isReading {
		*n = base + (int64(zigzag>>1) ^ -int64(zigzag&1))
	}
}

func (c *coder) take(length int) (taken []byte) {
	if c.hasFailed = c.hasFailed || length < 0 || length > len(c.data); !c.hasFailed {
		taken, c.data = c.data[:length], c.data[length:]
	}
	return taken
}

func (c *coder) hash(n *uint64) {
	if !c.isReading {
		c.data = binary.LittleEndian.AppendUint64(c.data, *n)
	} else if taken := c.take(8); taken != nil {
		*n = binary.LittleEndian.Uint64(taken)
	}
}

// text reads a text that points into the record.
func (c *coder) text(s *string) {
	length := min(len(*s), maxRecordedText)
	if number(c, &length); c.isReading {
		taken := c.take(length)
		*s = unsafe.String(unsafe.SliceData(taken), len(taken))
	} else {
		c.data = append(c.data, (*s)[:length]...)
	}
}

func (c *coder) flags(flags ...*bool) {
	bits := uint8(0)
	for i, flag := range flags {
		if *flag {
			bits |= 1 << i
		}
	}
	number(c, &bits)
	for i, flag := range flags {
		*flag = bits>>i&1 != 0
	}
}

// code leaves out the time, which the log has, and the currency, which the payment has.
func (r *record) code(c *coder, p *risk.Payment) {
	e, hasAttempt := &r.event, r.order != 0
	number(c, &r.kinds)
	hasKeptFrom := r.keptFrom != 0
	if c.flags(&r.isAllowed, &hasAttempt, &p.IsRefund, &r.isRepeat, &r.isUnstored, &hasKeptFrom); hasKeptFrom {
		c.offset(&r.keptFrom, e.Now)
	}
	c.hash(&e.Payment)
	c.offset(&e.Seen, e.Now)
	c.offset(&e.At, e.Now)
	number(c, &e.Amount)
	number(c, &e.State)
	if number(c, &e.Earlier.State); e.Earlier.State != 0 {
		c.offset(&e.Earlier.Since, e.Now)
		c.offset(&e.Earlier.At, e.Now)
		c.offset(&e.Earlier.Amount, e.Amount)
		number(c, &r.wasCounted)
	}
	if number(c, &r.salt); hasAttempt {
		c.hash(&r.order)
		codeAttempt(c, &r.attempt, e)
	}
	c.offset(&p.Time, e.Now)
	c.offset(&p.Amount, e.Amount)
	number(c, &p.Phase)
	number(c, &p.Purpose)
	for _, text := range [...]*string{&p.Currency, &p.MCC, &p.Channel, &p.Scene, &p.Country, &p.PayerCountry} {
		c.text(text)
	}
}

func codeAttempt(c *coder, a *attempts.Attempt, e *counters.Event) {
	stamp, second := int64(a.Stamp), int64(a.Second)
	c.offset(&stamp, e.Now<<16)
	c.offset(&second, e.Now/1000)
	number(c, &a.Age)
	a.Hash, a.Stamp, a.Second = e.Payment, uint64(stamp), uint32(second)
	c.offset(&a.Amounts[0], e.Amount)
	c.offset(&a.Amounts[1], e.Amount)
	for i := range a.Parties {
		if number(c, &a.Parties[i]); a.Parties[i] == 0 {
			break
		}
	}
}

// encodeRecord returns the record of the workspace, which is valid until the next call.
func (w *workspace) encodeRecord(q *Query) []byte {
	c, p := &w.counting.coder, w.facts.Payment
	*c = coder{data: c.data[:0]}
	p.Channel, p.Scene = w.counting.texts.Text(p.Channel), w.counting.texts.Text(p.Scene)
	w.record.code(c, &p)
	c.data = append(c.data, byte(len(q.Subjects)))
	for i := range q.Subjects {
		w.encodeSubject(q, i)
	}
	if w.isReplay { // a stored decision has the facts as they were read
		for _, fact := range q.OwnFacts {
			c.fact(fact, slices.Contains(q.ClampedFacts, fact.Name))
		}
	} else if facts := q.ReadOwnFacts(); facts != nil {
		for i, declaration := range facts.Declared() {
			w.counting.value = facts.AppendValue(w.counting.value[:0], i)
			value := unsafe.String(unsafe.SliceData(w.counting.value), len(w.counting.value))
			c.fact(risk.Fact{Name: declaration.Name, Value: value}, facts.OutOfRange>>i&1 == 1)
		}
	}
	return c.data
}

// fact writes an own fact. A clamped one follows an entry without a name, which names it.
func (c *coder) fact(f risk.Fact, isClamped bool) {
	if isClamped {
		c.fact(risk.Fact{Value: f.Name}, false)
	}
	c.text(&f.Name)
	c.text(&f.Value)
}

// encodeSubject writes half of each token, newest first. An epoch of 0 ends them.
func (w *workspace) encodeSubject(q *Query, i int) {
	c, s := &w.counting.coder, &q.Subjects[i]
	isCounted := w.countedHash(q, i) != 0
	c.data = append(c.data, byte(s.Kind), byte(s.Role))
	c.flags(&isCounted)
	if newest := countedToken(s); newest != nil {
		add := func(epoch risk.Epoch, hash uint64) {
			c.data = binary.AppendUvarint(c.data, uint64(epoch)+1)
			c.hash(&hash)
		}
		add(newest.Epoch, subjectHash(s))
		for _, epoch := range w.counting.generations {
			if hash := olderHash(q, i, epoch); hash != 0 {
				add(epoch, hash)
			}
		}
	}
	c.data = append(c.data, 0)
}

// decodeRecord fills the workspace and the query from the log, and reports whether the record is valid. It dates nothing
// far beyond now, because the clock of the record's node may have been wrong.
func (w *workspace) decodeRecord(q *Query, at countlog.Position, frame countlog.Frame, now int64) bool {
	c := &w.counting.coder
	*c = coder{data: frame.Record(), isReading: true}
	w.record, q.Payment = record{event: counters.Event{Position: at, Now: frame.Time()}}, risk.Payment{}
	w.record.code(c, &q.Payment)
	subjects := uint8(0)
	number(c, &subjects)
	q.Subjects = slices.Grow(q.Subjects[:0], risk.MaxSubjects)[:min(int(subjects), risk.MaxSubjects)]
	for i := range q.Subjects {
		w.hashes[i] = decodeSubject(c, &q.Subjects[i])
	}
	for q.OwnFacts, q.ClampedFacts = q.OwnFacts[:0], q.ClampedFacts[:0]; len(c.data) > 0 && !c.hasFailed; {
		var f risk.Fact
		c.text(&f.Name)
		if c.text(&f.Value); f.Name == "" {
			q.ClampedFacts = append(q.ClampedFacts, f.Value)
		} else {
			q.OwnFacts = append(q.OwnFacts, f)
		}
	}
	const maxClockLead = 30_000
	e := &w.record.event
	e.Now, e.At, e.Currency = min(e.Now, now+maxClockLead), min(e.At, now+maxClockLead), currencyOf(q.Payment.Currency)
	w.knownHashes, w.facts.Payment, w.isReplay = 1<<len(q.Subjects)-1, q.Payment, true
	c.data = nil
	return !c.hasFailed && e.Amount >= 0 && e.At >= 0 && q.validate() == nil
}

// decodeSubject returns the result of countedHash.
func decodeSubject(c *coder, s *Subject) (counted uint64) {
	var isCounted bool
	var epoch, hash uint64
	number(c, &s.Kind)
	number(c, &s.Role)
	c.flags(&isCounted)
	s.Asked = s.Asked[:0]
	for number(c, &epoch); epoch != 0 && !c.hasFailed; number(c, &epoch) {
		c.hash(&hash)
		s.Asked = append(s.Asked, risk.TokenLookup{Kind: s.Kind, Epoch: risk.Epoch(epoch - 1)})
		binary.BigEndian.PutUint64(s.Asked[len(s.Asked)-1].Token[:], hash^uint64(s.Kind)<<56) // see hashToken
	}
	if isCounted {
		return subjectHash(s)
	}
	return 0
}
