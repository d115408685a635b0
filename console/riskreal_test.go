//go:build guides

package console_test

import (
	"regexp"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

var listingLink = regexp.MustCompile(`listings/[0-9]+\.[0-9]+\?subject=[a-z0-9~.]+`)

func TestReportExtendAndWithdrawListing(t *testing.T) {
	member, _ := startRealNodes(t)
	web := openConsole(t, member, "")
	wantTexts(t, web.postReport(200, "bad.csv", csvWithTwoBadLines, "kind", "", "code", "12", "level", "1", "reference", "case 17", "origin", "authority", "source", "city police", "occurred_from", "2026-01-31", "legal_basis", "law 3"), "To be listed</dt><dd>2")
	page := web.post(200, "report/0")
	for strings.Contains(page, `id="live"`) {
		page = web.get(200, "report/0")
	}
	wantTexts(t, page, "The report was submitted", "Newly listed</dt><dd>2", "Lines with errors")

	wantTexts(t, web.get(200, "listings?view=ending"), "No matching listings", "All current listings: ", "listings?view=all")
	wantTexts(t, web.get(200, "listings?view=newest"), "case 17, ring", "/lift?subject=") // the CSV file has "ring" in its note column
	for page := web.post(200, "search", "q", "13800138001"); strings.Contains(page, `id="live"`); {
		page = web.get(200, "search/0")
	}
	wantTexts(t, web.get(200, "listings?view=all"), "<bdi>13800138001</bdi>")
	for number, reason := range map[string]string{"912.7": "The latest ledger entry is ", "0.7": "Ledger entry 0 has no listing with this number."} {
		page, _ = web.searchFor(number)
		if wantTexts(t, page, "No results for", reason); strings.Contains(page, "Payments that passed") || strings.Contains(page, "six months after they end") {
			t.Errorf("result for an unknown listing mentions payments or a deletion: %s", page)
		}
	}
	link := listingLink.FindString(web.post(200, "listings", "kind", "phone", "value", "13800138001"))
	wantTexts(t, web.get(200, link), "ring", "pending second") // the state: waiting for a second report
	id, subject, _ := strings.Cut(link, "?")
	until := time.Now().AddDate(0, 0, 90).Format(time.DateOnly)
	wantTexts(t, web.post(200, id+"/extend?"+subject, "until", until), `title="`+until+" 23:59:59", "ring")
	wantTexts(t, web.get(200, "listings?view=all"), id, until)
	if listings, err := member.Listings(t.Context(), risk.KindPhone, "13800138001", 0); err != nil || len(listings) != 1 || listings[0].Revisions != 0 {
		t.Errorf("Listings = %v, %v; want 1 unrevised listing", listings, err)
	}
	wantTexts(t, web.get(200, id+"/lift?"+subject), "the weight of your reports falls from 100% to about 98%.")
	wantTexts(t, web.post(200, id+"/lift?"+subject, "reason", "error", "note", "wrong number"), "lifted error", "wrong number", "Lifted as an error", "The weight of your reports is now 98%.")

	if page := web.post(400, "exceptions", "kind", "domain", "value", "com", "advice", "deny", "until", until, "comment", "our case 4"); strings.Contains(page, "--anybody") || !strings.Contains(page, "“Domain” is a suffix") {
		t.Errorf("want an error without command-line flags, got: %s", page)
	}
	wantTexts(t, web.post(200, "exceptions", "kind", "phone", "value", "13800138001", "advice", "deny", "until", until, "comment", "our case 4"), "our case 4", "the reporter has lifted: 1")
	wantTexts(t, web.get(200, "alerts"), "No alerts.")
}

var identityForm = regexp.MustCompile(`decisions/[0-9a-f]{32}/identified`)

func TestIdentityCheckIsNotRepeated(t *testing.T) {
	member, _ := startRealNodes(t)
	web := openConsole(t, member, "")
	web.postReport(200, "bad.csv", csvWithTwoBadLines, "kind", "", "code", "12", "level", "1")
	for page := web.post(200, "report/0"); strings.Contains(page, `id="live"`); {
		page = web.get(200, "report/0")
	}
	pay := func() string {
		return web.get(200, checkPayment(t, member,
			"transaction_id", "T-1", "payer.phone", "13900139000", "device", "a8f5f167f44f4964e6c998dee827110c", "payee.phone", "13800138001"))
	}
	form := identityForm.FindString(pay())
	if form == "" {
		t.Fatal("answer page has no identity check button")
	}
	wantTexts(t, web.post(200, form), "check the payment again")
	if page := pay(); identityForm.MatchString(page) || !strings.Contains(page, "the payer is already verified for this payment") {
		t.Error("an identified payer is asked to verify again")
	}
}
