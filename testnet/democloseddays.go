package testnet

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/figures"
)

// closePastDays submits the daily payment totals ("closes the days") since the start of last month,
// so that last month's report is complete. It leaves the wallet provider's totals for yesterday as
// a task for the demo's user.
func (sim *simulation) closePastDays(ctx context.Context) error {
	now := time.Now()
	group, groupCtx := errgroup.WithContext(ctx)
	group.Go(func() error { return sim.closeDaysBefore(groupCtx, sim.acquirer, now, 24*paymentsPerHour) })
	if sim.wallet != hubName {
		group.Go(func() error {
			return sim.closeDaysBefore(groupCtx, sim.wallet, now.AddDate(0, 0, -1), 15*paymentsPerHour)
		})
	}
	return group.Wait()
}

// closeDaysBefore closes an institution's days from the start of last month until the day before
// end. Each submission is dated the day after the day it covers, so that the monthly report does
// not flag it as late.
func (sim *simulation) closeDaysBefore(ctx context.Context, institution string, end time.Time, paymentsPerDay int64) error {
	c, err := sim.net.Client(institution, "") // a fresh client loads the newly added sealing key
	if err != nil {
		return err
	}
	defer c.Close()
	year, month, _ := time.Now().Date()
	first := time.Date(year, month-1, 1, 0, 0, 0, 0, time.Local)
	for day := first; !day.AddDate(0, 0, 1).After(end); day = day.AddDate(0, 0, 1) {
		if _, err := client.CloseDays(ctx, c, []figures.Day{generateDay(day, paymentsPerDay)}, false, day.AddDate(0, 0, 1)); err != nil {
			return err
		}
	}
	author, err := client.NewAuthor(ctx, c)
	if err == nil {
		_, err = client.CommitDays(ctx, c, author, first.Format(time.DateOnly), end.Format(time.DateOnly))
	}
	return err
}

// generateDay returns figures for a day with roughly the given number of payments. It is
// deterministic, so closing a day again changes nothing.
func generateDay(date time.Time, payments int64) figures.Day {
	payments += payments * int64(date.YearDay()*7%11-5) / 100
	day := figures.Day{Date: date.Format(time.DateOnly)}
	for _, share := range []struct {
		channel string
		percent int64
	}{{"app", 40}, {"mini_program", 25}, {"qr_static", 25}, {"web", 10}} {
		count := payments * share.percent / 100
		// Words holds the dimensions by which payments are grouped.
		day.Figures = append(day.Figures, figures.Figure{Words: figures.Dimensions{Rail: "netsunion", Channel: share.channel, Scene: "domestic", Currency: "CNY"}, Count: count, Amount: 9100 * count})
	}
	return day
}
