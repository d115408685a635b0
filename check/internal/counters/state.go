package counters

import (
	"cmp"

	"github.com/risknet/risknet/check/countlog"
	"github.com/risknet/risknet/rules"
)

// State says what has happened to a payment, or what an event says about it. It is part of checkpoints and of the log.
type State uint16

// The parts of a state.
const (
	Qualifies State = 1 << iota // a check has met the counter's condition
	Passed                      // such a check had advice up to observe
	Stopped                     // such a check had stricter advice
	Released                    // the amount was refused or declined, or the fraud withdrawn
	Approved

	IsOutcome      // the event is no check; an entry has had no check
	IsRow          // it is a row of a file, which counts at its own time
	IsSettled      // it changes nothing for a subject that has the payment; an entry has had no other event
	IsFirst        // its node took it for the payment's first check
	IsFinding      // it outweighs all checks, and an approval
	IsOnlySighting // it adds only its distinct identifier

	Moves   // the payment counts at the time of this later check
	sighted // its distinct identifier was added
	Usual   // its amount belongs to the habit
	Sign    // it suggests a stolen card
	Names   // the distinct identifier is that of the party itself, and not of a device that stands for it

	// Only entries have these, so they share their bits with parts that only events have.
	tentative, refuted = IsRow, IsOnlySighting // see Event.IsTentative

	lasting = Qualifies | Passed | Stopped | Approved | Moves
	verdict = Released | Usual | Sign | IsFirst | IsFinding // an entry has these from its weightiest event
)

// Has reports whether s has one of the parts.
func (s State) Has(parts State) bool { return s&parts != 0 }

// countsIn reports whether a payment in this state belongs in a counter.
func (s State) countsIn(only rules.Only) bool {
	switch {
	case !s.Has(Qualifies) && (!s.Has(tentative) || s.Has(refuted)):
		return false
	case only == rules.Passed:
		return s.Has(Passed | Approved)
	case only == rules.Stopped:
		return s.Has(Stopped)
	case only == rules.Paid, only == rules.Fraudulent:
		return !s.Has(Released) || s.Has(Approved) && !s.Has(IsFinding)
	case only == rules.Usual:
		return s.Has(Usual)
	case only == rules.Suspicious:
		return s.Has(Sign)
	}
	return true
}

// weight decides between the verdicts of two events before their times do.
func (s State) weight(only rules.Only) int {
	switch {
	case s.Has(IsFinding):
		return 3
	case s.Has(Approved):
		return 2
	case s.Has(IsFirst) && (s.Has(Released) || only.IsAboutHabit() && !s.Has(Usual)):
		return 0 // two nodes have answered the same request, and the caller may have used the milder answer
	}
	return 1
}

// timeWeight decides whose time a payment has. Among equals, the earliest wins, but the latest of those that move it.
func (s State) timeWeight(only rules.Only) int {
	switch {
	case s.Has(IsOutcome):
		return 0
	case only == rules.Stopped && s.Has(Stopped):
		return 2
	case only != rules.Stopped && s.Has(Moves):
		return movedWeight
	}
	return 1
}

const movedWeight = 3

// Event is a check or an outcome of a payment, as one subject of one counter sees it. Times are in Unix milliseconds.
type Event struct {
	// Position is that of its record, unless the record is new.
	countlog.Position

	Subject uint64 // well mixed, and never 0
	Payment uint64 // the same in all events of the payment
	Now     int64  // when it happened
	Seen    int64  // about the same, but rises with each event of the payment
	At      int64  // when the payment counts
	Amount  int64  // with which the payment counts after this event

	Earlier Earlier

	State    State
	Currency uint16

	ReadsOnlyDistinct bool
	// IsTentative is set for a pre that meets the counter's condition while it lacks a field of it. That holds unless an in
	// with all those fields fails the condition, which Refutes says.
	IsTentative, Refutes bool
	// Party is the hash of the identifier for distinct, or 0. With Names, StandIn is the one that it may replace.
	Party, StandIn uint64
}

// Earlier is how a payment has counted since a time. It is used if the store may have forgotten that.
type Earlier struct {
	State             State // 0 if it has not counted
	Since, At, Amount int64
}

// entry is what a subject knows about a recent payment.
type entry struct {
	tag    uint64 // a hash of subject and payment above stateBits bits of state; 0 for a free entry
	seen   int64
	at     int64
	amount int64
}

const stateBits = 16

func entryID(subject, payment uint64) uint64 { return max(1, mix(subject^mix(payment))>>stateBits) }

func (e *Event) id() uint64 { return entryID(e.Subject, e.Payment) }

func (e *entry) id() uint64   { return e.tag >> stateBits }
func (e *entry) state() State { return State(e.tag) }

func (e *entry) setState(s State) { e.tag = e.id()<<stateBits | uint64(s) }

// isAbout reports whether an entry with the event's id is that of its payment. An id can come again after a day.
func (e *entry) isAbout(event *Event) bool {
	at := event.At
	if event.Earlier.State != 0 {
		at = event.Earlier.At
	}
	return event.Seen-e.seen <= day && max(at-e.at, e.at-at) <= day
}

// assumed returns the entry that the event's payment had before it was forgotten.
func (e *Event) assumed(only rules.Only) entry {
	state := e.Earlier.State
	if state.countsIn(only) {
		state |= sighted
	}
	return entry{tag: e.id()<<stateBits | uint64(state), seen: e.Earlier.Since, at: e.Earlier.At, amount: e.Earlier.Amount}
}

// after returns the entry after an event. Each field is a maximum over the events, so neither their order nor a
// repetition makes a difference. The node that has written an event has worked out all that depends on earlier ones.
func (old entry) after(e *Event, only rules.Only) entry {
	was, is := old.state(), e.State&(lasting|verdict|IsOutcome|IsSettled)
	if e.IsTentative {
		is = is&^Qualifies | tentative
	} else if e.Refutes {
		is |= refuted
	}
	const conditions = Qualifies | tentative | refuted
	next := entry{tag: e.id() << stateBits, seen: e.Seen, at: e.At, amount: e.Amount}
	switch {
	case old.tag == 0, was.Has(IsSettled) && !is.Has(IsSettled):
		next.setState(is | was&(conditions|sighted|Names))
		return next
	case is.Has(IsSettled) && !was.Has(IsSettled):
		old.setState(was | is&conditions)
		return old
	}
	state := (was|is)&(lasting|conditions|sighted|Names) | was&is&(IsOutcome|IsSettled) | is&verdict
	order := cmp.Or(cmp.Compare(is.weight(only), was.weight(only)), cmp.Compare(e.Seen, old.seen),
		cmp.Compare(was&verdict, is&verdict), cmp.Compare(e.Amount, old.amount))
	if order < 0 {
		next.seen, next.amount, state = old.seen, old.amount, state&^verdict|was&verdict
	}
	switch weight, oldWeight := is.timeWeight(only), was.timeWeight(only); {
	case weight < oldWeight:
		next.at = old.at
	case weight > oldWeight:
	case weight == movedWeight:
		next.at = max(old.at, e.At)
	default:
		next.at = min(old.at, e.At)
	}
	next.setState(state)
	return next
}

// mix is the finalizer of splitmix64.
func mix(h uint64) uint64 {
	h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
	h = (h ^ h>>27) * 0x94d049bb133111eb
	return h ^ h>>31
}

// Key combines two hashes into an [Event.Subject]. It is part of saved counters.
func Key(a, b uint64) uint64 { return max(1, mix(a^mix(b))) }
