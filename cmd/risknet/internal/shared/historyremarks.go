package shared

import (
	"io"
	"maps"
	"slices"
	"strings"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/backtest/history"
)

// PrintHistoryRemarks says how past payments were read, and what in them was not as expected.
func PrintHistoryRemarks(w io.Writer, input *history.Remarks) {
	if slices.Contains(input.Units, history.MajorUnits) {
		cli.Printf(w, "amounts: in major units, such as yuan\n")
	}
	if slices.Contains(input.Units, history.MinorUnits) {
		cli.Printf(w, "amounts: in minor units, such as fen\n")
	}
	if len(input.Zones) == 0 {
		cli.Printf(w, "times: in the time zone specified in the file, or in UTC for Unix timestamps\n")
	} else {
		cli.Printf(w, "times: in %s, unless they include a time zone\n", strings.Join(input.Zones, ", "))
	}
	rows := func(count int) i18n.Counted { return i18n.Count(count, "row") }
	if input.AssumedCurrency != "" {
		cli.Printf(w, "payments without a currency are assumed to be in %s; set their currency with --currency\n", input.AssumedCurrency)
	}
	if input.Rounded > 0 {
		cli.Printf(w, "rounded to the currency's decimal places: %s\n", rows(input.Rounded))
	}
	if input.Refunds > 0 {
		cli.Printf(w, "counted as refunds, not as payments: %s\n", rows(input.Refunds))
	}
	if input.RefundsLeftOut > 0 {
		cli.Printf(w, "warning: skipped refunds without an amount or a valid time: %s\n", rows(input.RefundsLeftOut))
	}
	if input.Repetitions > 0 {
		cli.Printf(w, "merged with another row of the same payment: %s\n", rows(input.Repetitions))
	}
	if input.ReportedTooEarly > 0 {
		cli.Printf(w, "warning: report time is before payment time, so the fraud counts as known immediately, which inflates the results: %s\n", rows(input.ReportedTooEarly))
	}
	if input.WithoutAmount > 0 {
		cli.Printf(w, "without an amount, so rules read 0: %s\n", rows(input.WithoutAmount))
	}
	for _, field := range slices.Sorted(maps.Keys(input.NotOfKind)) {
		cli.Printf(w, "%s: not a valid identifier of this kind, so treated as plain text: %s\n", field, rows(input.NotOfKind[field]))
	}
	for _, field := range slices.Sorted(maps.Keys(input.Unreadable)) {
		cli.Printf(w, "%s: not a valid code, so treated as empty: %s\n", field, rows(input.Unreadable[field]))
	}
	if input.UnmatchedOutcomes > 0 {
		cli.Printf(w, "warning: outcomes that belong to a refund, or to no payment: %s\n", cli.FormatCount(input.UnmatchedOutcomes))
	}
	if input.SharedOutcomes > 0 {
		cli.Printf(w, "warning: outcomes that label several payments with the same transaction id: %s\n", cli.FormatCount(input.SharedOutcomes))
	}
}
