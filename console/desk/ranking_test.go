//go:build guides && unix

package desk_test

import (
	"fmt"
	"slices"
	"syscall"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/jobs/ranking"
	"github.com/risknet/risknet/testnet/desktest"
)

func TestTodayNamesADisputedMerchantAndLinksToItsPage(t *testing.T) {
	t.Parallel()
	site := desktest.New(t)
	site.WriteMerchants(0)
	site.PlantRing()
	site.Note("charged_back", "R-3-0", "R-3-1", "R-3-2", "R-3-3", "M-20", "M-21", "M-22", "M-23", "M-24")
	officer, viewer := site.Start().SignIn("olga", "officers"), site.SignIn("vera", "viewers")

	today := officer.Await("inbox", `id="disputed"`)
	today.Find(`(?s)id="disputed".*?Lucky &lt;Star&gt; Trading.*?50\.00%.*?` + desktest.MarketName + `.*?1\.21%.*?(` + desktest.ShopName + `)`)
	link := today.Find(`(?s)id="disputed".*?/(about\?subject=[^"]*)"`)
	officer.Await(link, "4 of its 8 payments were confirmed as fraud or charged back").Want(200, desktest.ThirdName)
	viewer.Get("merchants").Want(200, desktest.ThirdName)
	wantNotStored(site, desktest.Third, desktest.ThirdName)
}

// fillWithDisputes spreads the checks over 20,011 merchants, or fewer at a small size. The first disputed merchants
// each get three chargebacks.
func fillWithDisputes(site *desktest.Site) (disputed int) {
	merchants := min(20_011, *checks/10)
	disputed = min(1000, merchants/10)
	for from := 0; from < *checks; from += 1000 {
		var batch []*apiv1.CheckRequest
		var chargebacks []string
		for i := from; i < from+1000; i++ {
			order := fmt.Sprint("L-", i)
			if i < 3*merchants && i%merchants < disputed {
				chargebacks = append(chargebacks, order)
			}
			batch = append(batch, desktest.Payment(order, fmt.Sprint("0102/", 1000000+i%merchants), i%(*checks/2+1)))
		}
		site.Pay(batch...)
		site.Note("charged_back", chargebacks...)
	}
	return disputed
}

func cpuTime(site *desktest.Site) time.Duration {
	var usage syscall.Rusage
	site.Must(syscall.Getrusage(syscall.RUSAGE_SELF, &usage))
	return time.Duration(usage.Utime.Nano() + usage.Stime.Nano())
}

// The log has the measured times.
func TestRankingOfManyDisputedMerchants(t *testing.T) {
	site := desktest.New(t)
	disputed := fillWithDisputes(site)
	node := site.Client("member-1")
	for range 3 {
		began, cpuBefore := time.Now(), cpuTime(site)
		table, err := ranking.Disputed(t.Context(), node, began)
		site.Must(err)
		flagged, err := ranking.Flagged(t.Context(), node, began)
		site.Must(err)
		t.Logf("a refresh takes %s, and %s of CPU time; %d flagged merchants; gaps %+v", time.Since(began), cpuTime(site)-cpuBefore, len(flagged.Rows), table.Gaps)
		if len(table.Rows) != disputed {
			t.Fatalf("got %d disputed merchants, want %d", len(table.Rows), disputed)
		}
	}

	officer := site.Start().SignIn("olga", "officers")
	medianLoadTime := func() time.Duration {
		var times []time.Duration
		for range 9 {
			began := time.Now()
			officer.Get("inbox").Want(200)
			times = append(times, time.Since(began))
		}
		slices.Sort(times)
		return times[len(times)/2]
	}
	t.Logf("from the start of the refresh, Today opens in %s", medianLoadTime())
	officer.Await("inbox", `id="disputed"`)
	t.Logf("with a cached ranking, Today opens in %s", medianLoadTime())
}
