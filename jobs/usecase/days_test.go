package usecase_test

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/days"
	"github.com/risknet/risknet/jobs/usecase"
)

func daysTotals(files usecase.DayFiles, table string) (*usecase.DayTotals, error) {
	totals, err := usecase.NewDayTotals(files)
	if err != nil || table == "" {
		return totals, err
	}
	options := days.SettlementRowOptions(client.RowOptions{Format: client.FormatCSV, Zone: time.UTC})
	rows, err := client.NewRowReader(strings.NewReader(table), options)
	if err != nil {
		return nil, err
	}
	return totals, totals.AddPayments("settled.csv", rows)
}

func TestDaysAreClosed(t *testing.T) {
	n := startNetwork(t, 1)
	hub := n.connect("hub")
	_, publication, err := hub.Profile().AddSealingKey(n.Plan.Profiles["hub"], nil)
	must(t, err)
	_, err = n.author(hub).Do(t.Context(), publication, nil, nil)
	must(t, err)
	findAuthor := func() (*client.Author, error) { return hub.Author(t.Context()) }

	day := time.Now().AddDate(0, 0, -9).Format(time.DateOnly)
	emptyDay := time.Now().AddDate(0, 0, -5).Format(time.DateOnly)
	table := func(title, clock, amount string) string {
		return fmt.Sprintf("time,%s\n%sT%s,%s\n", title, day, clock, amount)
	}
	for _, c := range []struct { // each case begins where the one before has ended
		name, table, currency string
		emptyDays             []string
		correct               bool
		want                  string // the states, or a part of the error
		warning               usecase.WarningKind
	}{
		{name: "nothing to close", want: "no payments were found"},
		{name: "unknown currency", currency: "gold", want: `currency: "gold" is not known`},
		{name: "the file has another currency", table: table("amount (USD)", "10:00:00", "5"), currency: "人民币", want: "says USD"},
		{name: "unreadable row", table: table("amount", "10:00:00", "much"), want: "1 row cannot be read"},
		{name: "empty day is no date", emptyDays: []string{"yesterday"}, want: "is not a date"},
		{name: "empty day has payments", table: table("amount", "10:00:00", "5"), emptyDays: []string{day}, want: "contain payments for " + day},
		{name: "人民币, and an empty day", table: table("amount", "10:00:00", "5"), currency: "人民币", emptyDays: []string{emptyDay}, want: "[closed closed]"},
		{name: "time with a zone", table: table("amount", "10:00:00Z", "5"), currency: " cny", want: "[unchanged]", warning: usecase.DaysZone},
		{name: "another day for the rules", table: table("amount", "20:00:00Z", "5"), want: "[unchanged]", warning: usecase.DaysOtherZone},
		{name: "other totals", table: table("amount", "10:00:00", "6"), want: usecase.ErrDaysDiffer.Error()},
		{name: "correction", table: table("amount", "10:00:00", "6"), correct: true, want: "[corrected]"},
	} {
		closeDays := func() (states []string, err error) {
			totals, err := daysTotals(usecase.DayFiles{Currency: c.currency, Amounts: "yuan"}, c.table)
			if err != nil {
				return nil, err
			}
			request := usecase.CloseDays{Totals: totals, EmptyDays: c.emptyDays, Correct: c.correct, Now: time.Now()}
			plan, err := request.Plan(t.Context(), hub)
			if err != nil {
				return nil, err
			}
			if c.warning != "" && !plan.Warnings.Has(c.warning) || c.warning == "" && len(plan.Warnings) > 0 {
				t.Errorf("%s: got the warnings %v, want %q", c.name, plan.Warnings, c.warning)
			}
			days, err := plan.Apply(t.Context(), findAuthor)
			for _, day := range days {
				states = append(states, day.State)
			}
			return states, err
		}
		states, err := closeDays()
		if got := fmt.Sprint(states, err); !strings.Contains(got, c.want) {
			t.Errorf("%s: got %s, want %s", c.name, got, c.want)
		}
	}
	hashes, err := hub.DayCommitments(t.Context(), day, emptyDay)
	must(t, err)
	if len(hashes) < 2 {
		t.Errorf("the ledger has %d hashes for two days", len(hashes))
	}
}
