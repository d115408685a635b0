package simulation

import (
	"slices"
)

// Payment is one labelled payment of a simulated world.
type Payment struct {
	At       int64  // milliseconds since the Unix epoch
	Customer uint32 // whose institution is this number modulo how many there are
	Terminal uint32
	Amount   int64 // minor units
	Fraud    bool
	Scenario uint8 // how the fraud was done; 0 for none

	isOnline    bool // Terminal is the number of an online merchant
	hasLongTail bool // was generated with Generator.LongTail
}

// The values of Payment.Scenario. The first three are those of the Fraud Detection Handbook.
const (
	scenarioLargeAmount uint8 = iota + 1
	scenarioTerminal
	scenarioStolenCard
	scenarioBurst
	scenarioCheatingMerchant
)

// hasLongTail reports whether large amounts may be good, so that [AmountRule] must not run.
func hasLongTail(payments []Payment) bool {
	return slices.ContainsFunc(payments, func(p Payment) bool { return p.hasLongTail })
}
