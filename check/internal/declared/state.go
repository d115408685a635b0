package declared

import "github.com/risknet/risknet/rules"

// State says what has happened to a payment, or what an event says about it. It is part of saved counters and of events.
type State uint16

// The parts of a state.
const (
	Qualifies State = 1 << iota // a check has met the counter's condition
	Passed                      // such a check had advice up to observe
	Stopped                     // such a check had stricter advice
	Released                    // the amount was refused or declined
	Approved

	IsOutcome      // the event is an outcome, not a check
	IsRow          // it is a row of a file, which counts at its own time
	IsSettled      // it changes nothing for a subject that has the payment
	IsFirst        // its node took it for the payment's first check
	IsOtherAmount  // it has only refused another amount than the one that counts
	IsOnlySighting // it adds only its distinct identifier

	moved   // the payment counts at the time of a later check
	sighted // its distinct identifier was added

	lasting = Qualifies | Passed | Stopped | Approved
	verdict = Released | IsOutcome // an entry has these from its newest event
)

func (s State) has(parts State) bool { return s&parts != 0 }

// countsIn reports whether a payment in this state belongs in a counter.
func (s State) countsIn(only rules.Only) bool {
	switch {
	case !s.has(Qualifies):
		return false
	case only == rules.Passed:
		return s.has(Passed | Approved)
	case only == rules.Stopped:
		return s.has(Stopped)
	case only == rules.Paid:
		return s.has(Approved) || !s.has(Released)
	}
	return true
}

// Event is a check or an outcome of a payment, as one subject of one counter sees it. Times are in Unix milliseconds.
type Event struct {
	Subject uint64 // well mixed, and never 0
	Payment uint64 // the same in all events of the payment
	Seen    int64  // when it happened; a later event overrides an earlier one
	At      int64  // when the payment counts
	Amount  int64  // with which the payment counts after this event

	// Earlier is the state that the payment had at EarlierSeen, or 0. It is used if the store may have forgotten that.
	EarlierSeen int64
	Earlier     State

	State    State
	Currency uint16
	Party    uint32 // hash of the identifier for distinct; 0 for none
}

// clock returns the time from which the event looks back.
func (e *Event) clock() int64 {
	if e.State.has(IsRow) {
		return e.At
	}
	return e.Seen
}

// entry is what a subject knows about a recent payment.
type entry struct {
	tag    uint64 // a hash of subject and payment above stateBits bits of state; 0 for a free entry
	seen   int64
	at     int64
	amount int64
}

const stateBits = 16

func (e *Event) id() uint64 { return max(1, mix(e.Subject^mix(e.Payment))>>stateBits) }

func (e *entry) id() uint64   { return e.tag >> stateBits }
func (e *entry) state() State { return State(e.tag) }

func (e *entry) setState(s State) { e.tag = e.id()<<stateBits | uint64(s) }

// assumed returns the entry that the event's payment had before it was forgotten.
func (e *Event) assumed() entry {
	at := e.At
	if !e.State.has(IsOutcome | IsRow) {
		at = min(at, e.EarlierSeen)
	}
	return entry{tag: e.id()<<stateBits | uint64(e.Earlier|sighted), seen: e.EarlierSeen, at: at, amount: e.Amount}
}

// after returns the entry after an event. Applying the event again changes nothing.
func (old entry) after(e *Event, only rules.Only) entry {
	was, next := old.state(), old
	switch {
	case old.tag == 0:
		return entry{tag: e.id()<<stateBits | uint64(e.State&(lasting|verdict)), seen: e.Seen, at: e.At, amount: e.Amount}
	case e.State.has(IsSettled):
		return old
	}
	state, passes := was|e.State&lasting, !e.State.has(Released)
	hadPassed := was.has(Passed) && !was.has(Released)
	precedesOutcome := e.State.has(IsFirst) && was.has(IsOutcome) // even within one millisecond
	switch isNewer := e.Seen > old.seen || e.Seen == old.seen && !precedesOutcome; {
	case was.has(Approved), e.State.has(IsOtherAmount):
	case !isNewer && e.State.has(IsOutcome):
	case !isNewer: // the check has come late from another node
		if passes && e.State.has(Passed) && !was.has(moved) && only != rules.Stopped {
			next.at = min(old.at, e.At)
		}
		isSameRequest := e.State.has(IsFirst) && old.seen-e.Seen < raceMillis && !was.has(IsOutcome)
		if passes && isSameRequest && was.has(Stopped) {
			state &^= Released
		}
	case e.State.has(IsFirst) && !passes && e.Seen != old.seen:
		// Two nodes have answered the same request. The caller may have used the milder answer.
	default:
		state = state&^verdict | e.State&verdict
		// A payment uses up the windows in which it passes.
		passesAgain := hadPassed && !e.State.has(Stopped)
		if passes && !passesAgain && !e.State.has(IsOutcome|IsRow) && only != rules.Stopped && e.At > old.at {
			next.at, state = e.At, state|moved
		}
		if was.has(Released) {
			next.amount = e.Amount
		}
	}
	if only == rules.Stopped && e.State.has(Stopped) && !e.State.has(IsOutcome) && (!was.has(Stopped) || e.At < old.at) {
		next.at = e.At
	}
	if passes && (e.Seen >= old.seen || !was.has(moved|Released)) {
		next.amount = max(next.amount, e.Amount)
	}
	next.seen = max(old.seen, e.Seen)
	next.setState(state)
	return next
}

// raceMillis is how far apart two nodes can answer a request that was sent to both.
const raceMillis = 1000

// mix is the finalizer of splitmix64.
func mix(h uint64) uint64 {
	h = (h ^ h>>30) * 0xbf58476d1ce4e5b9
	h = (h ^ h>>27) * 0x94d049bb133111eb
	return h ^ h>>31
}

// Key combines two hashes into an [Event.Subject]. It is part of saved counters.
func Key(a, b uint64) uint64 { return max(1, mix(a^mix(b))) }
