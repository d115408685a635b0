package declared

import "github.com/risknet/risknet/check/internal/counters"

// Siblings exchange events through the feed of the built-in counters. An event has these fields, by offset:
//
//	 0  counters.DeclaredEvent
//	 1  State, and above it 1<<15 for a guest's payment
//	 3  Earlier
//	 4  Currency, and the counter's ID
//	12  Subject, Payment and Party
//	32  EarlierSeen, in seconds
//	36  Seen, At and Amount
const (
	ofGuest      = 1 << 15
	currencyBits = 16
)

// Encode returns an event for the feed.
func (e *Event) Encode(counter uint64, isOfGuest bool) (encoded counters.EncodedEvent) {
	state := e.State
	if isOfGuest {
		state |= ofGuest
	}
	encoded[0], encoded[3] = counters.DeclaredEvent, byte(e.Earlier)
	byteOrder.PutUint16(encoded[1:], uint16(state))
	byteOrder.PutUint64(encoded[4:], counter<<currencyBits|uint64(e.Currency))
	byteOrder.PutUint64(encoded[12:], e.Subject)
	byteOrder.PutUint64(encoded[20:], e.Payment)
	byteOrder.PutUint32(encoded[28:], e.Party)
	byteOrder.PutUint32(encoded[32:], uint32(e.EarlierSeen/second))
	byteOrder.PutUint64(encoded[36:], uint64(e.Seen))
	byteOrder.PutUint64(encoded[44:], uint64(e.At))
	byteOrder.PutUint64(encoded[52:], uint64(e.Amount))
	return encoded
}

// ApplyEvent counts a sibling's event, never later than now. It skips a counter that this node does not count yet,
// whose fill will find the payment. Unless followedSince is 0, the sibling's earlier checks are replayed too.
func (r *Registry) ApplyEvent(encoded *counters.EncodedEvent, now, followedSince int64) {
	c := r.Find(byteOrder.Uint64(encoded[4:]) >> currencyBits)
	if c == nil || c.CountingSince() == 0 {
		return
	}
	state := State(byteOrder.Uint16(encoded[1:]))
	e := Event{
		State: state &^ ofGuest, Earlier: State(encoded[3]), Currency: byteOrder.Uint16(encoded[4:]),
		Subject: byteOrder.Uint64(encoded[12:]), Payment: byteOrder.Uint64(encoded[20:]), Party: byteOrder.Uint32(encoded[28:]),
		EarlierSeen: int64(byteOrder.Uint32(encoded[32:])) * second,
		Seen:        min(now+maxLead, int64(byteOrder.Uint64(encoded[36:]))),
		At:          min(now, int64(byteOrder.Uint64(encoded[44:]))),
		Amount:      int64(byteOrder.Uint64(encoded[52:])),
	}
	if e.Subject == 0 || e.At < 0 || e.Seen < e.At || e.Amount < 0 {
		return
	}
	if followedSince != 0 && IsLeftToReplay(e.Seen, now, max(followedSince, c.CountingSince())) {
		return
	}
	if c.Store().Apply(&e) && !state.has(ofGuest) {
		c.Store().NotePayment(0, e.At)
	}
}
