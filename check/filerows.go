package check

import (
	"math"

	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/check/internal/declared"
	"github.com/risknet/risknet/rules"
)

// FileRows counts the rows of one file that have no transaction id. Such a row may repeat a live payment, so it must
// not use up a customer's limit. It sees the live counters and the earlier rows. The zero value is empty, and takes no
// memory. A FileRows is not safe for concurrent use.
type FileRows struct {
	store    *counters.Store
	declared map[uint64]*declared.Store // by the counter's ID
	events   int                        // in all of declared
}

const (
	// maxFileRowsBytes holds about a million rows with two subjects each. It is taken as the rows arrive.
	maxFileRowsBytes  = 128 << 20
	maxFileRowsHabits = 1 << 20
	maxFileRowsEvents = 2 << 20
)

func (q *Query) isRowWithoutID() bool { return q.IsPast && q.Payment.TransactionID == "" }

// counters returns nil if f is nil.
func (f *FileRows) counters() *counters.Store {
	if f == nil {
		return nil
	}
	if f.store == nil {
		f.store = counters.New(maxFileRowsBytes, 1, 1, maxFileRowsHabits) // no row is a repetition
	}
	return f.store
}

// declaredCounter returns nil if f is nil.
func (f *FileRows) declaredCounter(c *rules.Counter) *declared.Store {
	if f == nil {
		return nil
	}
	if f.declared == nil {
		f.declared = map[uint64]*declared.Store{}
	}
	if f.declared[c.ID] == nil {
		f.declared[c.ID] = declared.NewStore(c.CounterShape)
		f.declared[c.ID].KeepAll() // a file need not be in the order of time
	}
	return f.declared[c.ID]
}

// isFull reports whether declared counters take no more rows. f may be nil.
func (f *FileRows) isFull() bool { return f != nil && f.events >= maxFileRowsEvents }

// addEvent counts a row in a store of declaredCounter.
func (f *FileRows) addEvent(s *declared.Store, e *declared.Event) {
	if !f.isFull() {
		f.events++
		s.Apply(e)
	}
}

// addFileRows adds the file's earlier rows to a subject's live facts. A counterparty in both counts twice.
func (w *workspace) addFileRows(s *countedSubject, live *rules.Velocity) (mayLackPayments bool) {
	var rows rules.Velocity
	mayLackPayments = w.readCounters(w.store, s, &rows)
	for i := range rules.Windows {
		live.Count[i] += rows.Count[i]
		live.Parties[i] += rows.Parties[i]
		live.Amount[i] = addCapped(live.Amount[i], rows.Amount[i])
		live.Setbacks.RefundCount[i] += rows.Setbacks.RefundCount[i]
		live.Setbacks.RefundAmount[i] = addCapped(live.Setbacks.RefundAmount[i], rows.Setbacks.RefundAmount[i])
	}
	live.PaidCountToday += rows.PaidCountToday
	live.PaidAmountToday = addCapped(live.PaidAmountToday, rows.PaidAmountToday)
	live.StolenCardSigns += rows.StolenCardSigns
	mergeHabit(live, &rows)
	return mayLackPayments
}

// addCapped adds two amounts that are not negative.
func addCapped(a, b int64) int64 { return a + min(b, math.MaxInt64-a) }
