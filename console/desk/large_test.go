//go:build guides

package desk_test

import (
	"flag"
	"fmt"
	"slices"
	"sync/atomic"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/testnet/desktest"
)

var checks = flag.Int("checks", 12_000, "how many checks the node has recorded before the pages are opened")

const large, small = "0102/LARGE", "0102/SMALL"

// fill gives the large merchant every 50th payment, or more at a small size. Each payer pays about ten times.
func fill(site *desktest.Site) {
	everyNth := max(2, min(50, *checks/100_000))
	for from := 0; from < *checks; from += 1000 {
		var batch []*apiv1.CheckRequest
		var approved []string
		for i := from; i < from+1000; i++ {
			order, merchant := fmt.Sprint("L-", i), fmt.Sprint("0102/", 1000000+i*7%20_011)
			if i%everyNth == 0 {
				merchant, approved = large, append(approved, order)
			}
			if i%(*checks/5) == 1 {
				merchant = small
			}
			batch = append(batch, desktest.Payment(order, merchant, i*31%(*checks/10+1)))
		}
		site.Pay(batch...)
		site.Note("approved", approved...)
	}
}

// checkTimes returns the median and the 99th percentile of single checks, a millisecond apart.
func checkTimes(site *desktest.Site, count int) (median, tail time.Duration) {
	var times []time.Duration
	for i := range count {
		began := time.Now()
		site.Pay(desktest.Payment(fmt.Sprint("P-", began.UnixNano()), desktest.Market, i))
		times = append(times, time.Since(began))
		time.Sleep(time.Millisecond) // the pace of the load
	}
	slices.Sort(times)
	return times[count/2], times[count*99/100]
}

// The log has the measured times.
func TestPagesOfALargeAndASmallMerchant(t *testing.T) {
	site := desktest.New(t)
	fill(site)
	officer := site.Start().SignIn("olga", "officers")
	for merchant, want := range map[string]string{large: "Only the latest 5,000 checks were read", small: "institution</dt><dd>5</dd>"} {
		for range 3 {
			began := time.Now()
			openMerchant(officer, merchant).Want(200, want, "Other payees with the same")
			t.Logf("the search for %s and its page take %s", merchant, time.Since(began).Round(time.Millisecond))
		}
	}
	count := min(max(*checks/1000, 100), 3000)
	for range 3 {
		median, tail := checkTimes(site, count)
		t.Logf("at rest, a check takes %s, and %s at p99", median, tail)
		var isMeasured atomic.Bool
		go func() {
			defer isMeasured.Store(true)
			median, tail = checkTimes(site, count)
		}()
		pages := 0
		for ; !isMeasured.Load(); pages++ {
			openMerchant(officer, large)
		}
		t.Logf("during %d pages in a row, a check takes %s, and %s at p99", pages, median, tail)
	}
}
