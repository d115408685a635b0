package testnet

import (
	"context"
	"slices"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/days"
	"github.com/risknet/risknet/jobs/demostory"
	"github.com/risknet/risknet/risk/figures"
)

// closePastDays submits the daily payment totals ("closes the days") since the start of last month,
// so that last month's report is complete. It leaves the wallet provider's totals for yesterday as
// a task for the demo's user.
func (sim *simulation) closePastDays(ctx context.Context) error {
	group, groupCtx := errgroup.WithContext(ctx)
	for _, member := range storyMembers {
		if !sim.hasNode(member) {
			continue
		}
		end := time.Now()
		if member == wallet {
			end = end.AddDate(0, 0, -1)
		}
		group.Go(func() error { return sim.closeDaysBefore(groupCtx, member, end) })
	}
	return group.Wait()
}

// closeDaysBefore closes an institution's days from the start of last month until the day before
// end. Each submission is dated the day after the day it covers, so that the monthly report does
// not flag it as late.
func (sim *simulation) closeDaysBefore(ctx context.Context, institution string, end time.Time) error {
	c, err := sim.net.Client(institution, "") // a fresh client loads the newly added sealing key
	if err != nil {
		return err
	}
	defer c.Close()
	year, month, _ := time.Now().Date()
	first := time.Date(year, month-1, 1, 0, 0, 0, 0, time.Local)
	for day := first; !day.AddDate(0, 0, 1).After(end); day = day.AddDate(0, 0, 1) {
		if _, err := days.CloseDays(ctx, c, []figures.Day{sim.story.totalsOf(institution, day)}, false, day.AddDate(0, 0, 1)); err != nil {
			return err
		}
	}
	author, err := client.NewAuthor(ctx, c)
	if err == nil {
		_, err = days.CommitDays(ctx, c, author, first.Format(time.DateOnly), end.Format(time.DateOnly))
	}
	return err
}

// closedBy returns the one institution that counts a payment, so that the month's report has it once.
func closedBy(p demostory.Payment) string {
	if p.Channel == demostory.PrintedCodeChannel {
		return acquirer
	}
	return institutionOfPayer(p.Payer)
}

// totalsOf adds up an institution's payments of a day that were not refused.
func (s *story) totalsOf(institution string, midnight time.Time) figures.Day {
	day := figures.Day{Date: midnight.Format(time.DateOnly)}
	for _, channel := range demostory.Channels {
		day.Figures = append(day.Figures, figures.Figure{Dimensions: figures.Dimensions{Rail: "netsunion", Channel: channel, Scene: "domestic", Currency: "CNY"}})
	}
	number := midnight.Sub(s.start).Round(24*time.Hour) / (24 * time.Hour)
	for _, p := range demostory.Day(s.start, int(number)) {
		if closedBy(p) == institution && !s.refused[p.Order] {
			total := &day.Figures[slices.Index(demostory.Channels, p.Channel)]
			total.Count++
			total.Amount += p.Amount
		}
	}
	day.Figures = slices.DeleteFunc(day.Figures, func(f figures.Figure) bool { return f.Count == 0 })
	return day
}
