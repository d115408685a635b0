package store

import "time"

// Notes and alerts are removed in the order in which they were written. So a note that was written
// while the clock was ahead would keep all later notes from expiring, until its date has passed.

// dateLimit says that all notes and alerts with lower numbers were written before At, whatever their
// dates are.
type dateLimit struct {
	NextNote, NextAlert uint64
	At                  int64 // Unix milliseconds
}

// maxFutureMillis is how far in the future a date may be without a dateLimit.
const maxFutureMillis = int64(time.Hour / time.Millisecond)

func (l *dateLimit) noteTime(id uint64, at int64) int64 {
	if id < l.NextNote {
		return min(at, l.At)
	}
	return at
}

func (l *dateLimit) alertTime(number uint64, at int64) int64 {
	if number < l.NextAlert {
		return min(at, l.At)
	}
	return at
}

// LimitDates makes notes and alerts that are dated in the future expire as if they were written now.
// now is in Unix milliseconds, and must come from a clock that is known to be right.
func (j *Journal) LimitDates(now int64) error {
	if j.counts.Load().Newest <= now+maxFutureMillis {
		return nil
	}
	return j.update(func(t *journalTxn) error {
		t.counts.DateLimit = dateLimit{t.counts.NextNote, t.counts.NextAlert, now}
		t.counts.Newest, t.oldest = now, min(t.oldest, now)
		return nil
	})
}
