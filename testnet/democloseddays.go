package testnet

import (
	"context"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/figures"
)

// closePastDays closes the days since the beginning of last month, so that last month has a whole
// report. The wallet still has to close yesterday.
func (l *simulation) closePastDays(ctx context.Context) error {
	now := time.Now()
	group, groupCtx := errgroup.WithContext(ctx)
	group.Go(func() error { return l.closeDaysBefore(groupCtx, l.acquirer, now, 24*paymentsPerHour) })
	if l.wallet != hubName {
		group.Go(func() error { return l.closeDaysBefore(groupCtx, l.wallet, now.AddDate(0, 0, -1), 15*paymentsPerHour) })
	}
	return group.Wait()
}

// closeDaysBefore closes the days of an institution from the beginning of last month to the day
// before end. Each day is closed as of the next day, because the report names days that were closed
// late.
func (l *simulation) closeDaysBefore(ctx context.Context, institution string, end time.Time, paymentsPerDay int64) error {
	c, err := l.net.Client(institution, "") // this client has the new sealing key
	if err != nil {
		return err
	}
	defer c.Close()
	year, month, _ := time.Now().Date()
	first := time.Date(year, month-1, 1, 0, 0, 0, 0, time.Local)
	for day := first; !day.AddDate(0, 0, 1).After(end); day = day.AddDate(0, 0, 1) {
		if _, err := client.CloseDays(ctx, c, []figures.Day{madeUpDay(day, paymentsPerDay)}, false, day.AddDate(0, 0, 1)); err != nil {
			return err
		}
	}
	author, err := client.NewAuthor(ctx, c)
	if err == nil {
		_, err = client.CommitDays(ctx, c, author, first.Format(time.DateOnly), end.Format(time.DateOnly))
	}
	return err
}

// madeUpDay returns the figures of a day, whose number of payments is near the given one. The same
// day always has the same figures, so closing it again changes nothing.
func madeUpDay(date time.Time, payments int64) figures.Day {
	payments += payments * int64(date.YearDay()*7%11-5) / 100
	day := figures.Day{Date: date.Format(time.DateOnly)}
	for _, share := range []struct {
		channel string
		percent int64
	}{{"app", 40}, {"mini_program", 25}, {"qr_static", 25}, {"web", 10}} {
		count := payments * share.percent / 100
		day.Figures = append(day.Figures, figures.Figure{Words: figures.Words{Rail: "netsunion", Channel: share.channel, Scene: "domestic", Currency: "CNY"}, Count: count, Amount: 9100 * count})
	}
	return day
}
