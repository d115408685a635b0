package check

import (
	"math"

	"github.com/risknet/risknet/check/internal/counters"
	"github.com/risknet/risknet/rules"
)

// FileRows counts the rows of one file that have no transaction id. Such a row may repeat a live payment, so it must
// not use up a customer's limit. It sees the live counters and the earlier rows. The zero value is empty, and takes no
// memory. A FileRows is not safe for concurrent use.
type FileRows struct {
	stores map[uint64]*counters.Store // by the counter's ID
	events int                        // in all of them
}

// maxFileRowsEvents holds a million rows with two subjects in each of four counters.
const maxFileRowsEvents = 8 << 20

func (q *Query) isRowWithoutID() bool { return q.IsPast && q.Payment.TransactionID == "" }

// counter returns nil if f is nil.
func (f *FileRows) counter(c *rules.Counter) *counters.Store {
	if f == nil {
		return nil
	}
	if f.stores == nil {
		f.stores = map[uint64]*counters.Store{}
	}
	if f.stores[c.ID] == nil {
		f.stores[c.ID] = counters.NewStore(c.CounterShape)
		f.stores[c.ID].KeepAll() // a file need not be in the order of time
	}
	return f.stores[c.ID]
}

// isFull reports whether the counters take no more rows. f may be nil.
func (f *FileRows) isFull() bool { return f != nil && f.events >= maxFileRowsEvents }

// addEvent counts a row in a store of counter.
func (f *FileRows) addEvent(s *counters.Store, e *counters.Event) {
	if !f.isFull() {
		f.events++
		s.Apply(e)
	}
}

// addCapped adds two amounts that are not negative.
func addCapped(a, b int64) int64 { return a + min(b, math.MaxInt64-a) }
