//go:build guides

package console_test

import (
	"strings"
	"testing"
	"time"
)

func TestPassedInspectionEndsWatchListing(t *testing.T) {
	member, _ := startRealNodes(t)
	web := openConsole(t, member, "inspections")
	wantTexts(t, web.postFile(400, "inspections", "", nil, "result", "failed"), "“File with the columns merchant, result, next and note” is required")
	wantTexts(t, web.postFile(400, "inspections", "", nil, "merchant", "0102/4711", "result", "failed"), "“Next inspection (if the merchant failed)” is required; enter the next inspection date")
	wantTexts(t, web.postFile(400, "inspections", "", nil, "merchant", "0102/4711", "result", "failed", "next", "2099-01-15"), "“Next inspection (if the merchant failed)”: the date is more than five years away")
	next := dateInAMonth()
	wantTexts(t, web.postFile(200, "inspections", "", nil, "merchant", "0102/4711", "result", "failed", "next", next), "Added to the watch list: 1.")
	wantTexts(t, web.postFile(400, "inspections", "r.csv", []byte("merchant,when\n0102/4711,today\n")), "headers merchant, result, next and note")
	inspectionsCSV := func(passedDate, failedDate string) []byte {
		return []byte("商户号,巡检结果,下次巡检日期,巡检日期\n0102/4712,合格,," + passedDate + "\n0102/4711,合格,," + passedDate + "\n0102/4712,不合格," + next + "," + failedDate + "\n")
	}
	wantTexts(t, web.postFile(200, "inspections", "r.csv", inspectionsCSV("2025-10-15", "2025-10-14")), "Lifted: 0. Rejected: 2.", "line 2 has a later result", "has failed a later inspection")
	today := time.Now().Format(time.DateOnly)
	wantTexts(t, web.postFile(200, "inspections", "r.csv", inspectionsCSV(today, "2025-10-14")), "Added to the watch list: 0. Changed: 0. Lifted: 1. Rejected: 1.", "line 2 has a later result")
	wantTexts(t, web.postFile(200, "inspections", "r.csv", []byte("merchant,result\n0102/4711,passed\n")), "Results without a date (1)")
}

// The page shows only the first errors of a bad file, and explains how the file was parsed.
func TestFirstErrorsOfInspectionFileAreShown(t *testing.T) {
	web := openConsole(t, &fakeNode{}, "inspections")
	page := web.postFile(200, "inspections", "r.csv", []byte("店铺,merchant,result\n"+strings.Repeat("1,0102/1,better\n", 5000)))
	wantTexts(t, page, "Rejected: 5000.", "More lines with errors: 4900", "Unused columns: 店铺")
	if shown := strings.Count(page, "is not a result"); shown != 100 {
		t.Errorf("got %d errors on the page, want 100", shown)
	}
	page = web.postFile(200, "inspections", "r.csv", []byte("店铺,结论,备注\n0102/4711,better,x\n"), "columns", "店铺=merchant; 结论=result")
	wantTexts(t, page, "were read as: line 2: merchant 0102/4711, result better, note x.", `value="店铺=merchant; 结论=result"`)
	wantTexts(t, web.postFile(400, "inspections", "r.csv", []byte("店铺,备注\n0102/4711,x\n")), "select one with NAME=merchant under “Columns”", "has the headers merchant, result, next and note")
}
