package simulation

import (
	"slices"
	"strconv"

	"github.com/risknet/risknet/internal/backtest/history"
	"github.com/risknet/risknet/internal/payment/scorecard"
	"github.com/risknet/risknet/risk"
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

// HistoryOf returns the history of simulated payments. It adds them to b, which may know identifiers already.
// Payments with a long tail do not count as simulated, so they are replayed like real ones.
func HistoryOf(b *history.Builder, payments []Payment) *history.History {
	details := risk.Payment{Currency: history.DefaultCurrency, Phase: risk.PhaseIn, Purpose: risk.PurposeScreening}
	for i, p := range payments {
		label := scorecard.Good
		if p.Fraud {
			label = scorecard.Fraud
		}
		payeeKind := risk.KindTerminal
		if p.isOnline {
			payeeKind = risk.KindMerchant
		}
		details.TransactionID = strconv.Itoa(i) // keeps the order of the payments of one moment
		b.Add(history.Payment{
			At: p.At, Amount: p.Amount, Label: label, Scenario: p.Scenario, IsAtPlace: !p.isOnline,
			Payer: b.Identify(risk.KindAccount, strconv.FormatUint(uint64(p.Customer), 10)),
			Payee: b.Identify(payeeKind, strconv.FormatUint(uint64(p.Terminal), 10)),
		}, details)
	}
	h := b.Build()
	h.IsSimulated = !hasLongTail(payments)
	return h
}
