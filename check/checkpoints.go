package check

import (
	"errors"
	"io"

	"github.com/risknet/risknet/check/countlog"
	"github.com/risknet/risknet/risk/payment"
)

// A payment reaches a node's counters in three ways: its own record, a sibling's record, or a checkpoint.

// UseLog makes all checks and corrections go through a log. Call it before the first check.
func (d *VelocityCounters) UseLog(log *countlog.Log) {
	d.log = log
	d.uniques.Store(log.Own)
}

var errBadRecords = errors.New("the payments of the other node have an invalid format")

// Receive adds the frames of a sibling's log, and counts the new records. onAllowed gets a query for each payment
// that was allowed, with the first half of each token.
func (c *Checker) Receive(at countlog.Position, frames []byte, onAllowed func(*Query)) error {
	d, w, q := c.config.Dynamics, c.borrowWorkspace(), new(Query)
	defer w.giveBack()
	d.registry.Receiving.Lock()
	defer d.registry.Receiving.Unlock()
	now := max(c.config.Now().UnixMilli(), w.view.Time) // as in a check
	d.registry.Gate.RLock()
	if d.log.SkipTo(at, now) {
		for _, counter := range d.registry.All() {
			if s := counter.Store(); s != nil && s.Positions()[at.Run] < at.Offset {
				counter.HasGap.Store(true)
			}
		}
	}
	d.registry.Gate.RUnlock()
	for len(frames) > 0 {
		frame := countlog.NextFrame(frames)
		if frame == nil {
			return errBadRecords
		}
		d.registry.Gate.RLock()
		isNew := d.log.Receive(at, frame, now) && w.decodeRecord(q, at, frame, now)
		if isNew {
			d.payments.Warm(w.record.order, &w.counting.lines)
			w.applyDecoded(q)
			w.putAttempt()
		}
		if d.registry.Gate.RUnlock(); isNew && w.record.isAllowed {
			onAllowed(q)
		}
		at.Offset, frames = at.Offset+int64(len(frame)), frames[len(frame):]
	}
	return nil
}

func (w *workspace) applyDecoded(q *Query) {
	w.findParties(q)
	w.useCounters(q, nil)
	w.warmCounters()
	w.applyRecord(q)
}

func (d *VelocityCounters) pause(visit func(applied countlog.Positions)) {
	d.registry.Gate.Lock()
	defer d.registry.Gate.Unlock()
	visit(d.log.Ends())
}

// ErrReplaced is the error for the checkpoint of a store that has stopped counting, and so has missed records.
var ErrReplaced = errors.New("the counter was replaced or dropped meanwhile")

// WriteCounter writes the checkpoint of a counter while checks go on, and returns its positions. [LoadCounter] returns
// the note.
func (d *VelocityCounters) WriteCounter(w io.Writer, c *Counter, note any) (countlog.Positions, error) {
	s := c.Store()
	if s == nil {
		return nil, ErrReplaced
	}
	return s.Write(w, note, func(visit func(countlog.Positions)) error {
		if d.pause(visit); c.Store() != s || d.registry.Find(c.ID) != c {
			return ErrReplaced
		}
		return nil
	})
}

// WritePayments writes the checkpoint of the table of payments, and returns its positions.
func (d *VelocityCounters) WritePayments(w io.Writer) (positions countlog.Positions, _ error) {
	d.pause(func(applied countlog.Positions) { positions = applied })
	return positions, d.payments.Write(w, positions)
}

// SweepPayments deletes the payments that can no longer be repeated.
func (d *VelocityCounters) SweepPayments(now int64) { d.payments.Sweep(now) }

// AddPayments adds a sibling's checkpoint to the table of payments.
func (c *Checker) AddPayments(checkpoint io.Reader) error {
	_, err := c.config.Dynamics.payments.Load(checkpoint, c.config.Now().UnixMilli())
	return err
}

// LoadPayments fills the table of payments from a checkpoint, and from the log after it. If the checkpoint is nil or
// invalid, it takes the whole log.
func (c *Checker) LoadPayments(checkpoint io.Reader) (saved countlog.Positions, err error) {
	d, w, q, now := c.config.Dynamics, c.borrowWorkspace(), new(Query), c.config.Now().UnixMilli()
	defer w.giveBack()
	if checkpoint != nil {
		if saved, err = d.payments.Load(checkpoint, now); err != nil {
			saved = nil
		}
	}
	d.log.Replay(d.log.Starts(now-payment.PhaseWindowMillis).Advance(saved), func(countlog.Position) {}, func(at countlog.Position, frame countlog.Frame) bool {
		if w.decodeRecord(q, at, frame, now) {
			w.putAttempt()
		}
		return true
	})
	return saved, err
}
