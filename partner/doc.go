// Package partner defines the messages that two institutions can send each other about single orders, and what these
// messages change. With a hold, the payer's institution asks the merchant's institution not to pay out the money of
// an order. With a warning, an institution informs another one about suspicious orders.
//
// The messages are signed, and both institutions keep them. The state of a hold or warning depends
// only on its messages and the time ([HoldState], [WarningState]). So both institutions and an auditor
// compute the same state. A message that breaks the rules has no effect on this state.
package partner

import (
	"cmp"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

const (
	// AnswerWithin is how long the holder has to answer a request for a hold. After that, the request lapses.
	AnswerWithin = 2 * time.Hour
	// MaxHours is the longest hold, in hours, without an order of the police or a court.
	MaxHours = 72
	// MaxReference is the longest hold by order of the police or a court. They can extend it later.
	// For example, a bank's deposits are frozen for a year at a time.
	MaxReference = 366 * 24 * time.Hour
	// WarningAnswerPeriod is how long a warning can be answered.
	WarningAnswerPeriod = 30 * 24 * time.Hour
	// Retention is how long messages are kept after the end of their hold or warning.
	Retention = 180 * 24 * time.Hour
	// MaxMessages is the largest number of messages about one hold or warning; see [CanAddMessage].
	MaxMessages = 100
	// MaxOrders is the largest number of orders in one warning.
	MaxOrders = 10
	// MaxNoteBytes, MaxOrderNumberBytes and MaxBytes are the maximum sizes, in bytes, of a note, an order number and an encoded
	// message.
	MaxNoteBytes, MaxOrderNumberBytes, MaxBytes = 500, 64, 4 << 10
)

// Messages about a hold. The asker is the payer's institution. The holder is the merchant's
// institution, which has the money.
const (
	Ask      = "ask"      // asker: please hold this money
	Withdraw = "withdraw" // asker: the hold is no longer needed
	Extend   = "extend"   // asker: police or a court want the hold to end later
	Allow    = "allow"    // holder, to itself: the money may be held
	Held     = "held"     // holder: the money is held
	Refused  = "refused"  // holder: the money is not held, or a later end is refused
	Released = "released" // holder: the merchant gets the money
	Returned = "returned" // holder: the payer gets the money back, also after the end
)

// Messages about a warning.
const (
	Warn         = "warn"          // sender: these orders are suspicious
	Seen         = "seen"          // receiver: a person looks at the orders
	Done         = "done"          // receiver: the warning was right
	NotConfirmed = "not_confirmed" // receiver: nothing suspicious was found
)

// Accept is a message that an institution sends to itself. It allows a partner's holds in advance, up to an amount
// and a number of hours.
const Accept = "accept"

// Further states of holds and warnings.
const (
	Asked      = "asked"       // there is no answer yet
	PartlyHeld = "partly_held" // less than the requested amount is held
	Lapsed     = "lapsed"      // the request was not answered in time, or was withdrawn
	Expired    = "expired"     // the hold has reached its end
	Sent       = "sent"        // the warning has no receipt yet
	Delivered  = "delivered"   // the warning has a receipt
	Granted    = "granted"     // police or a court wanted a later end, and it was accepted
)

// Tasks for the settlement system of the holder; see apiv1.Hold.ToDo.
const (
	ToLookUp  = "look_up"
	ToHold    = "hold"
	ToExtend  = "extend"
	ToRelease = "release"
)

// Reasons for refusing a hold, and for releasing the money.
var (
	Refusals = []string{"already_settled", "no_balance", "unknown_order", "not_your_customer"}
	Releases = []string{"delivered", "refunded", "cleared", "court"}
)

// HoldStates and WarningStates are all states of a hold and of a warning.
var (
	HoldStates    = []string{Asked, Held, PartlyHeld, Refused, Lapsed, Released, Returned, Expired}
	WarningStates = []string{Sent, Delivered, Seen, Done, NotConfirmed}
)

// Message is a message with its encoded bytes. The bytes are needed to sort messages with the same
// time.
type Message struct {
	*apiv1.PartnerMessage
	Encoded []byte
}

// Sort puts messages in the order in which they are applied.
func Sort(list []Message) { slices.SortStableFunc(list, Compare) }

// Compare compares messages by the order in which they are applied. The request or warning comes
// first, even if the clock of its sender was ahead. The others follow in the order of their times.
func Compare(a, b Message) int {
	switch {
	case IsOpening(a.PartnerMessage) && !IsOpening(b.PartnerMessage):
		return -1
	case IsOpening(b.PartnerMessage) && !IsOpening(a.PartnerMessage):
		return 1
	}
	return cmp.Or(cmp.Compare(a.AtMs, b.AtMs), slices.Compare(a.Encoded, b.Encoded))
}

// IsOpening reports whether the message begins a hold or a warning.
func IsOpening(m *apiv1.PartnerMessage) bool { return m.What == Ask || m.What == Warn }

// IsClosing reports whether a message ends a hold or warning, or refuses it.
func IsClosing(m *apiv1.PartnerMessage) bool {
	return slices.Contains([]string{Withdraw, Refused, Released, Returned, Done, NotConfirmed}, m.What)
}

// CanAddMessage reports whether m can be added to a hold or warning that already has count messages. The limit is
// MaxMessages. It is doubled if m ends the hold or warning.
func CanAddMessage(m *apiv1.PartnerMessage, count int) bool {
	return count < MaxMessages || IsClosing(m) && count < 2*MaxMessages
}

// WaitsForAnswer reports whether an entry of the inbox is about a hold or warning that needs an
// answer to the partner. Such an entry is settled only by the answer.
func WaitsForAnswer(e *apiv1.InboxEntry) bool {
	return slices.Contains([]string{"hold_asked", "hold_allowed", "hold_longer", "hold_withdrawn", "warning_received"}, e.GetWhat())
}

// HaveSameParties reports whether two messages are between the same two institutions, in either direction.
func HaveSameParties(a, b *apiv1.PartnerMessage) bool {
	return a.From == b.From && a.To == b.To || a.From == b.To && a.To == b.From
}
