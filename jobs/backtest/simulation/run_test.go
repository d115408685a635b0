package simulation

import (
	"context"
	"errors"
	"strconv"
	"testing"
	"time"

	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/jobs/scorecard"
	"github.com/risknet/risknet/risk"
)

func defaultOptions() Options {
	return Options{Institutions: 10, Delay: 168 * time.Hour, Life: 28 * 24 * time.Hour}
}

// numberedHistory returns a history in which the ID of a terminal is its number.
func numberedHistory(payments []Payment) *history.History {
	b := history.NewBuilder()
	for terminal := range DefaultWorld().Terminals {
		b.Identify(risk.KindTerminal, strconv.Itoa(terminal))
	}
	return historyOfPayments(b, payments)
}

func mustPlan(t *testing.T, payments []Payment, o Options) *plan {
	t.Helper()
	p, err := newPlan(numberedHistory(payments), o)
	if err != nil {
		t.Fatal(err)
	}
	return p
}

// The institution's payments have odd indexes, and a pass looks at its context only at even ones. So the
// test fails if skipping a payment also skips that look.
func TestReplayStopsSoonAfterCancellation(t *testing.T) {
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	payments := make([]Payment, 20_000)
	for i := range payments {
		payments[i] = Payment{At: 1_767_225_600_000 + int64(i), Customer: uint32(i % 2), Terminal: 1, Amount: 100}
	}
	checked := 0
	sim := newPass(mustPlan(t, payments, defaultOptions()))
	sim.onVerdict = func(*network, *history.Payment, *risk.Verdict) error {
		cancel()
		checked++
		return nil
	}
	if err := sim.run(ctx, []uint32{1}, &progress{}); !errors.Is(err, context.Canceled) || checked > 1000 {
		t.Errorf("the replay checked %d payments and returned %v, want context.Canceled within 1000 payments", checked, err)
	}
}

// historyOfPayments returns the history of simulated payments. It adds them to b, which may know identifiers already.
// Payments with a long tail do not count as simulated, so they are replayed like real ones.
func historyOfPayments(b *history.Builder, payments []Payment) *history.History {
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
