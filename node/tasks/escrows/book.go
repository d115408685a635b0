package escrows

import (
	"cmp"
	"maps"
	"math/rand/v2"
	"slices"
	"sync"

	"google.golang.org/protobuf/proto"

	"github.com/risknet/risknet/api/escrow"
	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/shared"
)

// escrowBook is the in-memory state of escrows and their purchase orders. It is computed from the stored
// events and from the holds, which are other institutions' requests not to pay out an order. The
// states and views that the book returns are immutable, so a caller can keep using them after
// releasing the lock.
type escrowBook struct {
	holds     Holds
	mustPause func() bool // see Dependencies.IsPaused
	// Each change to an order gets a sequence number, called a cursor. The sequence starts at
	// firstCursor, which is random so that the book can detect cursors from another node or from
	// before a restart.
	firstCursor uint64

	mu                       sync.Mutex
	eventsByRecordID         map[string]*escrow.Event
	escrows                  map[string]*storedEscrow // by id
	orders                   map[string]*storedOrder  // by order number; each order is in at most one escrow
	staleOrders              map[string]bool          // orders whose state must be recomputed
	ordersWithUnsavedRefunds map[string]bool          // by order number; see saveRefundEvents
	uncheckedOrders          map[string]bool          // by order number; see reportConflicts
	lastHoldChange           uint64                   // most recently processed hold change
	isPaused                 bool                     // the orders were computed without to_do
	cursor                   uint64
	changed                  chan struct{} // closed when an order next changes
}

type storedEscrow struct {
	events      []*escrow.Event
	state       *escrow.State            // nil until the start event has arrived from another node
	orders      map[string]*escrow.Order // by number
	view        *apiv1.Escrow            // nil if it must be recomputed
	lastEventAt int64                    // time of the last event of the escrow or one of its orders
}

type storedOrder struct {
	events []*escrow.Event
	state  *escrow.Order // nil if the order is in no escrow
}

// cursorBits is the number of low bits of a cursor that count changes. The 20 bits above them are
// random. A cursor thus has 52 bits and fits in a float64, so every JSON parser reads it exactly.
const cursorBits = 32

func newBook(holds Holds) *escrowBook {
	first := (1 + rand.Uint64N(1<<20-1)) << cursorBits
	return &escrowBook{holds: holds, firstCursor: first, cursor: first, eventsByRecordID: map[string]*escrow.Event{}, escrows: map[string]*storedEscrow{}, orders: map[string]*storedOrder{},
		staleOrders: map[string]bool{}, ordersWithUnsavedRefunds: map[string]bool{},
		uncheckedOrders: map[string]bool{}, changed: make(chan struct{})}
}

// applyRecords updates the book with records that add or remove events. The records may come from
// another node, and in any order.
func (b *escrowBook) applyRecords(records []shared.Record) {
	b.mu.Lock()
	defer b.mu.Unlock()
	for i := range records {
		r := &records[i]
		e, isKnown := b.eventsByRecordID[r.ID]
		switch {
		case r.IsRemoved && isKnown:
			delete(b.eventsByRecordID, r.ID)
			b.changeEvents(e, func(list []*escrow.Event) []*escrow.Event {
				return slices.DeleteFunc(list, func(other *escrow.Event) bool { return other == e })
			})
		case !r.IsRemoved && !isKnown:
			if e = (&escrow.Event{}); e.UnmarshalVT([]byte(r.Value)) != nil {
				continue // written by a newer release
			}
			b.eventsByRecordID[r.ID] = e
			b.changeEvents(e, func(list []*escrow.Event) []*escrow.Event {
				pos, _ := slices.BinarySearchFunc(list, e, escrow.Compare)
				return slices.Insert(list, pos, e)
			})
		}
	}
	b.wakeReaders()
}

func (b *escrowBook) countEscrows() int {
	b.mu.Lock()
	defer b.mu.Unlock()
	return len(b.escrows)
}

func (b *escrowBook) wakeReaders() {
	close(b.changed)
	b.changed = make(chan struct{})
}

// changeEvents applies change to the event list of e's order or escrow.
func (b *escrowBook) changeEvents(e *escrow.Event, change func([]*escrow.Event) []*escrow.Event) {
	if e.Order != "" {
		if b.orders[e.Order] == nil {
			b.orders[e.Order] = &storedOrder{}
		}
		b.orders[e.Order].events, b.staleOrders[e.Order] = change(b.orders[e.Order].events), true
		return
	}
	stored := b.getOrCreateEscrow(e.Escrow)
	oldState := stored.state
	stored.events = change(stored.events)
	stored.state, stored.view = escrow.StateOf(stored.events), nil
	if stored.lastEventAt = max(stored.lastEventAt, e.AtMs); oldState == nil || stored.state == nil || oldState.End != stored.state.End {
		for number := range stored.orders {
			b.staleOrders[number] = true
		}
	}
	b.dropIfEmpty(e.Escrow)
}

func (b *escrowBook) getOrCreateEscrow(id string) *storedEscrow {
	if b.escrows[id] == nil {
		b.escrows[id] = &storedEscrow{orders: map[string]*escrow.Order{}}
	}
	return b.escrows[id]
}

func (b *escrowBook) dropIfEmpty(id string) {
	if stored := b.escrows[id]; len(stored.events) == 0 && len(stored.orders) == 0 {
		delete(b.escrows, id)
	}
}

// lock acquires b.mu and brings the book up to date.
func (b *escrowBook) lock() {
	b.mu.Lock()
	if len(b.orders) == 0 {
		return
	}
	if isPaused := b.mustPause != nil && b.mustPause(); isPaused != b.isPaused {
		b.isPaused = isPaused
		for number := range b.orders {
			b.staleOrders[number] = true
		}
	}
	var numbers []string
	numbers, b.lastHoldChange = b.holds.OrdersWithChangedHolds(b.lastHoldChange)
	for _, number := range numbers {
		if b.orders[number] != nil {
			b.staleOrders[number] = true
		}
	}
	oldCursor := b.cursor
	for _, number := range slices.Sorted(maps.Keys(b.staleOrders)) {
		b.computeOrder(number)
	}
	if len(b.staleOrders) > 0 {
		b.staleOrders = map[string]bool{}
	}
	if b.cursor != oldCursor {
		b.wakeReaders()
	}
}

// update recomputes the orders whose holds have changed, and wakes waiting readers.
func (b *escrowBook) update() {
	b.lock()
	defer b.mu.Unlock()
}

func (b *escrowBook) computeOrder(number string) {
	order := b.orders[number]
	b.uncheckedOrders[number] = true
	oldState := order.state
	if oldState != nil {
		delete(b.escrows[oldState.Escrow].orders, number)
		b.escrows[oldState.Escrow].view = nil
		b.dropIfEmpty(oldState.Escrow)
	}
	order.state = nil
	delete(b.ordersWithUnsavedRefunds, number)
	if len(order.events) == 0 {
		delete(b.orders, number)
	}
	addEvent, _ := escrow.FindAddEvent(order.events)
	if addEvent == nil {
		return
	}
	stored, endEvent := b.getOrCreateEscrow(addEvent.Escrow), (*escrow.Event)(nil)
	if stored.state != nil {
		endEvent = stored.state.End
	}
	o := escrow.OrderOf(order.events, endEvent, b.holds.ReceivedHolds(number))
	if b.isPaused {
		o.ToDo = ""
	}
	if oldState != nil {
		o.Cursor = oldState.Cursor
	}
	if oldState == nil || !proto.Equal(oldState.EscrowOrder, o.EscrowOrder) {
		b.cursor++
		o.Cursor = b.cursor
	}
	order.state, stored.orders[number], stored.view, stored.lastEventAt = o, o, nil, max(stored.lastEventAt, o.LastAt)
	if len(o.Unsaved) > 0 {
		b.ordersWithUnsavedRefunds[number] = true
	}
}

// The following methods require the book to be locked.

// latestEventTime returns the time of the latest event that concerns the same escrow or order as e.
// A new event must get a later time.
func (b *escrowBook) latestEventTime(e *escrow.Event) (latest int64) {
	if stored := b.escrows[e.Escrow]; stored != nil && e.Order == "" {
		latest = stored.lastEventAt
	} else if stored != nil && stored.state != nil {
		latest = stored.state.LastAt
	}
	if order := b.orders[e.Order]; order != nil && len(order.events) > 0 {
		latest = max(latest, order.events[len(order.events)-1].AtMs)
	}
	return latest
}

func (b *escrowBook) findEscrow(id string) (*storedEscrow, error) {
	if stored := b.escrows[id]; stored != nil && stored.state != nil {
		return stored, nil
	}
	return nil, rpcerror.Errorf(problem.NotFound, "id: escrow %.40q was not found on this node; see risknet escrow list", id)
}

// order returns an order, or nil if it is in no escrow.
func (b *escrowBook) order(number string) *escrow.Order {
	if order := b.orders[number]; order != nil {
		return order.state
	}
	return nil
}

func unknownOrderError(number string) error {
	return rpcerror.Errorf(problem.NotFound, "orders: %s is not in any escrow on this node; see risknet escrow orders", number)
}

// list returns the escrows, the newest first.
func (b *escrowBook) list() (list []*storedEscrow) {
	for _, stored := range b.escrows {
		if stored.state != nil {
			list = append(list, stored)
		}
	}
	slices.SortFunc(list, func(x, y *storedEscrow) int { return escrow.Compare(y.state.Start, x.state.Start) })
	return list
}

// ordersAfter returns the orders that have changed after cursor and satisfy isWanted, in cursor
// order.
func (b *escrowBook) ordersAfter(cursor uint64, isWanted func(*escrow.Order) bool) (list []*apiv1.EscrowOrder) {
	if cursor < b.firstCursor || cursor > b.cursor {
		cursor = 0
	}
	for _, order := range b.orders {
		if o := order.state; o != nil && o.Cursor > cursor && isWanted(o) {
			list = append(list, o.EscrowOrder)
		}
	}
	slices.SortFunc(list, func(x, y *apiv1.EscrowOrder) int { return cmp.Compare(x.Cursor, y.Cursor) })
	return list
}

// cachedView returns the escrow in its API form, with the totals of its orders.
func (stored *storedEscrow) cachedView() *apiv1.Escrow {
	if stored.view == nil {
		stored.view = stored.state.View(slices.Collect(maps.Values(stored.orders)))
	}
	return stored.view
}
