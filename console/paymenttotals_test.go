package console_test

import (
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestDecisionsPageShowsStoppedTotals(t *testing.T) {
	now := time.Now()
	midnight := time.Date(now.Year(), now.Month(), now.Day(), 0, 0, 0, 0, time.Local)
	month := midnight.AddDate(0, 0, 1-midnight.Day())
	node := busyNode(now)
	node.counts = &apiv1.CountPaymentsResponse{SinceMs: month.AddDate(0, -2, 0).UnixMilli(), Hours: []*apiv1.PaymentHour{
		{AtMs: month.AddDate(0, -1, 0).UnixMilli(), Allow: 7000, Deny: 1234}, {AtMs: midnight.AddDate(0, 0, -1).UnixMilli(), Allow: 50, Deny: 7}, {AtMs: midnight.UnixMilli(), Deny: 3}}}
	web := openConsole(t, node, "inbox")
	wantTexts(t, web.getWhenLoaded("inbox"), `/decisions">Totals for yesterday and by month</a>`)
	page := web.get(200, "decisions")
	wantInOrder(t, page, "Checks stopped or sent for verification yesterday</dt><dd>7</dd>", "; 57 checks in total", "In "+month.Format("January")+" so far", "In "+month.AddDate(0, -1, 0).Format("January"))
	if midnight.Day() > 1 {
		wantInOrder(t, page, " so far</dt><dd>10</dd>", "<dd>1,234</dd>", "; 8,234 checks in total")
	}
	wantTexts(t, web.get(200, "decisions?lang=zh-CN"), "昨日拦截或远程核身", month.Format("1 月")+"截至目前")
	if strings.Contains(web.get(200, "decisions?advice=deny"), "昨日拦截或远程核身") {
		t.Error("filtered list shows the unfiltered totals")
	}
}

// A month before counting began must show as "not counted" rather than as zero.
func TestUncountedMonthHasNoTotal(t *testing.T) {
	now := time.Now()
	node := busyNode(now)
	node.counts = &apiv1.CountPaymentsResponse{SinceMs: now.Add(-time.Minute).UnixMilli(), Hours: []*apiv1.PaymentHour{{AtMs: now.Truncate(time.Hour).UnixMilli(), Deny: 3}}}
	page := openConsole(t, node, "").get(200, "decisions")
	wantInOrder(t, page, "Checks stopped or sent for verification yesterday</dt><dd>–</dd>", "not counted; counting began", " so far</dt><dd>3</dd>", "<dd>–</dd>", "not counted")
}
