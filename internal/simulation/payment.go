package simulation

import (
	"strconv"

	"github.com/risknet/risknet/internal/history"
	"github.com/risknet/risknet/internal/scorecard"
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
}

// HistoryOf returns the history of simulated payments. It adds them to b, which may know identifiers already.
func HistoryOf(b *history.Builder, payments []Payment) *history.History {
	details := risk.Payment{Currency: history.DefaultCurrency, Phase: risk.PhaseIn, Purpose: risk.PurposeScreening}
	for i, p := range payments {
		label := scorecard.Good
		if p.Fraud {
			label = scorecard.Fraud
		}
		details.TransactionID = strconv.Itoa(i) // keeps the order of the payments of one moment
		b.Add(history.Payment{
			At: p.At, Amount: p.Amount, Label: label, Scenario: p.Scenario, IsAtPlace: true,
			Payer: b.Identify(risk.KindAccount, strconv.FormatUint(uint64(p.Customer), 10)),
			Payee: b.Identify(risk.KindTerminal, strconv.FormatUint(uint64(p.Terminal), 10)),
		}, details)
	}
	h := b.Build()
	h.IsSimulated = true
	return h
}
