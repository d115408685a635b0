// Package partner defines the messages that two institutions exchange about individual purchase
// orders. There are two kinds of exchange. In a hold, the payer's institution (the asker) asks the
// merchant's institution (the holder) not to pay out the money for an order. In a warning, one
// institution tells another about suspicious orders.
//
// The messages are signed, and both institutions keep them. The state of a hold or warning depends
// only on its messages and the current time; see [HoldState] and [WarningState]. So both
// institutions, and an auditor, compute the same state. A message that breaks the rules has no
// effect on the state.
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
	// MaxHoldHours is the longest hold, in hours, without a police or court order.
	MaxHoldHours = 72
	// MaxOfficialHoldDuration is the maximum duration of a hold that cites a police or court order. Bank
	// deposits can be frozen for the same period. The hold can be extended later.
	MaxOfficialHoldDuration = 366 * 24 * time.Hour
	// WarningAnswerPeriod is how long the receiver has to answer a warning.
	WarningAnswerPeriod = 30 * 24 * time.Hour
	// Retention is how long messages are kept after the end of their hold or warning.
	Retention = 180 * 24 * time.Hour
	// MaxMessages is the largest number of messages about one hold or warning; see [CanAddMessage].
	MaxMessages = 100
	// MaxOrders is the largest number of orders in one warning.
	MaxOrders = 10
	// MaxNoteBytes, MaxOrderNumberBytes and MaxBytes limit the sizes of a note, an order number and
	// an encoded message, respectively.
	MaxNoteBytes, MaxOrderNumberBytes, MaxBytes = 500, 64, 4 << 10
)

// Messages about a hold, each with its sender and its meaning. The asker is the payer's
// institution. The holder is the merchant's institution, which has the money.
const (
	Ask      = "ask"      // asker: please hold this money
	Withdraw = "withdraw" // asker: the hold is no longer needed
	Extend   = "extend"   // asker: a police or court order extends the hold
	Allow    = "allow"    // holder, to itself: the request is approved
	Held     = "held"     // holder: the money is held
	Refused  = "refused"  // holder: the hold, or its extension, is refused
	Released = "released" // holder: the merchant gets the money
	Returned = "returned" // holder: the payer gets the money back; also valid after the hold ends
)

// Messages about a warning.
const (
	Warn         = "warn"          // sender: these orders are suspicious
	Seen         = "seen"          // receiver: a person is reviewing the orders
	Confirmed    = "done"          // receiver: the suspicion was right
	NotConfirmed = "not_confirmed" // receiver: nothing suspicious was found
)

// AllowInAdvance approves a partner's future hold requests, up to a given amount and duration. It
// is an internal message, which the holder addresses to itself.
const AllowInAdvance = "accept"

// States of holds and warnings. Some of the message names above serve as states too.
const (
	Asked      = "asked"       // there is no answer yet
	PartlyHeld = "partly_held" // less than the requested amount is held
	Lapsed     = "lapsed"      // the request was not answered in time, or was withdrawn
	Expired    = "expired"     // the hold has reached its end
	Sent       = "sent"        // the receiver has not acknowledged the warning yet
	Delivered  = "delivered"   // the receiver has acknowledged the warning
	Granted    = "granted"     // the holder has accepted an extension
)

// Tasks for the settlement system of the holder; see apiv1.Hold.ToDo.
const (
	ToLookUpOrder = "look_up" // find the order; refuse if its money cannot be held
	ToHold        = "hold"
	ToExtend      = "extend"
	ToRelease     = "release"
)

// The valid reasons in a [Refused] message and in a [Released] message.
var (
	Refusals = []string{"already_settled", "no_balance", "unknown_order", "not_your_customer"}
	Releases = []string{"delivered", "refunded", "cleared", "court"}
)

// HoldStates and WarningStates list the possible states of a hold and of a warning.
var (
	HoldStates    = []string{Asked, Held, PartlyHeld, Refused, Lapsed, Released, Returned, Expired}
	WarningStates = []string{Sent, Delivered, Seen, Confirmed, NotConfirmed}
)

// Message is a decoded message together with its encoding. The bytes break ties when messages are
// sorted by time.
type Message struct {
	*apiv1.PartnerMessage
	Encoded []byte

	group string // see [NewMessage]
}

// NewMessage computes a request's group once, because every change to a hold reads all holds of its group.
func NewMessage(m *apiv1.PartnerMessage, encoded []byte) Message {
	return Message{m, encoded, GroupOf(m)}
}

// Compare compares messages by the order in which they are applied. The request or warning comes
// first, even if the clock of its sender was ahead. The others follow in timestamp order.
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

// IsClosing reports whether m refuses a hold, ends a hold or ends a warning.
func IsClosing(m *apiv1.PartnerMessage) bool {
	return slices.Contains([]string{Withdraw, Refused, Released, Returned, Confirmed, NotConfirmed}, m.What)
}

// CanAddMessage reports whether m can be added to a hold or warning that already has count
// messages. The limit is MaxMessages. It is doubled for a closing message, so that a hold or
// warning at the limit can still be ended.
func CanAddMessage(m *apiv1.PartnerMessage, count int) bool {
	return count < MaxMessages || IsClosing(m) && count < 2*MaxMessages
}

// WaitsForAnswer reports whether the partner expects an answer to e, an entry in the staff's
// inbox. Such an entry can be closed only by answering.
func WaitsForAnswer(e *apiv1.InboxEntry) bool {
	return slices.Contains([]string{"hold_asked", "hold_allowed", "hold_longer", "hold_withdrawn", "warning_received"}, e.GetWhat())
}

// HaveSameParties reports whether two messages are between the same two institutions, in either direction.
func HaveSameParties(a, b *apiv1.PartnerMessage) bool {
	return a.From == b.From && a.To == b.To || a.From == b.To && a.To == b.From
}
