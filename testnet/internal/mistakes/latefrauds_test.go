//go:build guides

package mistakes

import (
	"context"
	"fmt"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/frauds"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/internal/testkit/quicktests"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/testnet"
	"github.com/risknet/risknet/testnet/sim"
)

const historyDays = 90

// sale is a generated payment. Its days count from the start, and zero means no such finding.
type sale struct {
	id, merchant, phone, result string
	amount                      int
	day, fraudDay, goodDay      int
	paidAt                      time.Time
}

// generateSales returns the payments of four honest shops, and of a scam that opens every third day.
func generateSales(seed uint64) (sales []*sale) {
	random := rand.New(rand.NewPCG(seed, 0))
	sell := func(merchant string, day int, fraudShare float64, longestDelay int) {
		s := &sale{
			id: fmt.Sprint("T-", len(sales)), merchant: merchant, phone: fmt.Sprint(13912340000 + random.IntN(400)),
			result: "approved", amount: 5000, day: day,
		}
		if random.IntN(10) == 0 {
			s.amount = 80
		}
		if random.IntN(10) == 0 {
			s.result = "declined"
		} else if random.Float64() < fraudShare {
			s.fraudDay = day + 1 + random.IntN(longestDelay)
			if random.IntN(6) == 0 {
				s.goodDay = s.fraudDay + 1 + random.IntN(6)
			}
		}
		sales = append(sales, s)
	}
	for day := 1; day <= historyDays; day++ {
		for i := range 8 {
			sell(fmt.Sprint("0102/SHOP", i%4), day, 0.03, 60)
		}
		if day%3 == 0 {
			for range 2 + random.IntN(12) {
				sell(fmt.Sprint("0102/SCAM", day), day+random.IntN(3), 0.5, []int{4, 20, 60}[day/3%3])
			}
		}
	}
	return sales
}

// The smallest disk holds about 100,000 decisions, so the retention period stands in for a full disk.
func TestThreeDaysOfDecisionsAndAFileGiveTheSameReports(t *testing.T) {
	const seed = 122
	want := playHistory(t, generateSales(seed), true)
	got := playHistory(t, generateSales(seed), false)
	for day := range want {
		if got[day] != want[day] {
			t.Fatalf("seed %d, day %d: got\n%s\nwant\n%s", seed, day+1, got[day], want[day])
		}
	}
	all := strings.Join(want, "\n")
	for _, sort := range []string{"row 1 ", "row 2 ", "row 3 ", "downgrades"} {
		t.Logf("%s: %d reports", sort, strings.Count(all, sort))
		if !strings.Contains(all, sort) {
			t.Errorf("no report has %q", sort)
		}
	}
}

// playHistory returns each day's reports. A node that keeps everything gets no payers from the file.
func playHistory(t *testing.T, sales []*sale, keepsEverything bool) (reports []string) {
	dir := quicktests.Dir(t)
	synctest.Test(t, func(t *testing.T) {
		ctx, stop := context.WithCancel(context.Background())
		n := &network{wires: sim.NewSwitch(1)}
		defer n.close()
		defer stop()
		n.plan = must(testnet.NewPlan(testnet.Options{Dir: dir, Nodes: 1, Voters: 1, Now: time.Now(), Tune: func(c *config.Config) {
			tuneNode(c)
			if !keepsEverything {
				c.Decisions.KeepAllowed = 72 * time.Hour
			}
		}}))
		n.nodes = append(n.nodes, n.startNode(ctx, n.plan.Nodes[0]))
		n.waitUntilReady()
		bank := n.dial(ctx, "hub", 0)
		lateFindings := 0
		for day := 1; day <= historyDays; day++ {
			n.advanceClocks(24 * time.Hour)
			n.waitUntilReady()
			for _, s := range sales {
				lateFindings += s.play(ctx, bank, day)
			}
			time.Sleep(time.Second)
			reports = append(reports, reportFrauds(ctx, bank, sales, !keepsEverything))
		}
		t.Logf("%d payments, %d findings without a decision", len(sales), lateFindings)
		if keepsEverything != (lateFindings == 0) {
			t.Errorf("%d findings had no decision", lateFindings)
		}
	})
	return reports
}

// play sends the sale's events of one day, and returns the number of findings that had no stored decision.
func (s *sale) play(ctx context.Context, bank *party, day int) (lateFindings int) {
	result := map[int]string{s.day: s.result, s.fraudDay: "confirmed_fraud", s.goodDay: "confirmed_good"}[day]
	if result == "" {
		return 0
	}
	fields := [][2]string{{"transaction_id", s.id}, {"payer.phone", s.phone}, {"payee.merchant", s.merchant}}
	if day == s.day {
		s.paidAt = wallclock.Now()
		var q client.Question
		for _, f := range slices.Concat(fields, [][2]string{{"amount", fmt.Sprint(s.amount)}, {"currency", "CNY"}}) {
			mustSucceed(q.Set(f[0], f[1]))
		}
		must(bank.Check(ctx, &q))
	}
	o := &apiv1.PaymentOutcome{Result: result}
	for _, f := range append(fields, [2]string{"transaction_date", s.paidAt.Format(time.DateOnly)}) {
		mustSucceed(client.SetOutcome(o, f[0], f[1]))
	}
	recorded := must(bank.ReportOutcomes(ctx, []*apiv1.PaymentOutcome{o}))[0]
	if recorded.Error != "" {
		panic(s.id + ": " + recorded.Error)
	}
	if recorded.OnlyFinding {
		return 1
	}
	return 0
}

// reportFrauds does the work of "decision report". It returns each reported payee with its tier and its counts.
func reportFrauds(ctx context.Context, bank *party, sales []*sale, isComplete bool) string {
	lines := []string{"transaction_id,payee.merchant,payer.phone,amount,currency,result,time"}
	merchants := map[string]string{}
	for _, s := range sales {
		if !s.paidAt.IsZero() && (isComplete || s.fraudDay != 0) {
			merchants[s.id] = s.merchant
			lines = append(lines, fmt.Sprintf("%s,%s,%s,%d,CNY,%s,%s", s.id, s.merchant, s.phone, s.amount, s.result, s.paidAt.Format(time.RFC3339Nano)))
		}
	}
	now := wallclock.Now()
	template := client.NewReport(0, now.Add(-20*time.Minute)) // as if the file took that long to read
	finder := &frauds.FraudFinder{
		Client: bank.Client, Subjects: []string{"payee.merchant"}, Reporter: bank.author.Reporter, Template: &template, IsFileComplete: isComplete,
	}
	_, _, err := finder.Find(ctx, now.AddDate(0, 0, -180), now)
	mustSucceed(err)
	options := client.PaymentRowOptions(client.RowOptions{Format: client.FormatCSV})
	options.Fields = append(options.Fields, "result")
	var reports []string
	mustSucceed(finder.Choose(ctx, must(client.NewRowReader(strings.NewReader(strings.Join(lines, "\n")), options)), func(f frauds.Fraud) {
		if f.Left == "" {
			reports = append(reports, merchants[f.Transaction]+": "+f.Blame)
		}
	}))
	if len(reports) > 0 {
		importer := &client.Importer{Template: template, To: bank.author, Source: finder.Source()}
		importer.Reject = func(r client.Reject) error { return fmt.Errorf("rejected: %v", r) }
		mustSucceed(bank.PrepareImport(ctx, importer, bank.author.Reporter))
		must(importer.Run(ctx, must(template.OpenRows(finder.Rows(), now, client.RowOptions{Format: client.FormatNDJSON}))))
	}
	slices.Sort(reports)
	return strings.Join(reports, "\n")
}
