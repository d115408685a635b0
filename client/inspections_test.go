package client

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

// The tables hold the results of merchant inspections. A failure lists the merchant, and a pass ends
// its listing.
func TestInspectionTablesAreRead(t *testing.T) {
	now := time.Date(2026, 12, 22, 12, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct{ text, want string }{
		"English titles":                       {"merchant,result,next,note\n0102/1,failed,2027-01-15,no shop\n0102/2,passed,,\n", "2 read, 1 listed, 1 ended"},
		"Chinese titles":                       {"商户号\t巡检结果\t下次巡检日期\n0102/1\t不合格\t2027年1月15日\n0102/2\t合格\t\n", "2 read, 1 listed, 1 ended"},
		"the same result twice":                {"merchant,result,next\n0102/1,failed,2027-01-15\n0102/1,failed,2027-01-15\n", "2 read, 1 listed, 0 ended"},
		"an unknown result":                    {"merchant,result,next\n0102/1,soso,2027-01-15\n", `1 read, 0 listed, 0 ended; line 2: result: "soso" is not a result; use passed or failed (合格 or 不合格)`},
		"no result":                            {"merchant,result,next\n0102/1,,2027-01-15\n", "1 read, 0 listed, 0 ended; line 2: result: required; use passed or failed"},
		"no next inspection":                   {"merchant,result\n0102/1,failed\n", "1 read, 0 listed, 0 ended; line 2: next: required; enter the next inspection date, such as 2027-01-15"},
		"a next inspection that was yesterday": {"merchant,result,next\n0102/1,failed,2026-12-21\n", "1 read, 0 listed, 0 ended; line 2: next: the date is in the past; enter the date of the next inspection"},
		"a next inspection today":              {"merchant,result,next\n0102/1,failed,2026-12-22\n", "1 read, 1 listed, 0 ended"},
		"a next inspection in the year 2207":   {"merchant,result,next\n0102/1,failed,2207-01-15\n", "1 read, 0 listed, 0 ended; line 2: next: the date is more than five years away; check for a typo"},
		"failed, then passed":                  {"merchant,result,next\n0102/1,failed,2027-01-15\n0102/1,passed,\n", "2 read, 1 listed, 0 ended; line 3: result: line 2 has the opposite result for the same merchant; remove the older result"},
		"passed, then failed":                  {"merchant,result,next\n0102/1,passed,\n0102/1,failed,2027-01-15\n", "2 read, 0 listed, 1 ended; line 3: result: line 2 has the opposite result for the same merchant; remove the older result"},
		"a column of blacklist files":          {"merchant,result,next,advice\n0102/1,failed,2027-01-15,deny\n", "1 read, 1 listed, 0 ended"},
	} {
		rows, err := OpenInspections(strings.NewReader(c.text), RowOptions{Format: FormatCSV})
		if err != nil {
			t.Errorf("%s: got %v", name, err)
			continue
		}
		rejects := ""
		im := &Importer{Template: NewInspectionReport(now, ""), Reject: func(r Reject) error {
			rejects += fmt.Sprintf("; line %d: %s", r.Line, r.Reason)
			return nil
		}}
		r, err := im.Run(t.Context(), rows)
		if got := fmt.Sprintf("%d read, %d listed, %d ended%s", r.Read, r.Accepted, r.Ended, rejects); err != nil || got != c.want {
			t.Errorf("%s: got %s (%v), want %s", name, got, err, c.want)
		}
	}
	if _, err := OpenInspections(strings.NewReader("merchant,next\n"), RowOptions{Format: FormatCSV}); err == nil || !strings.Contains(err.Error(), "no column contains the result") {
		t.Error(err)
	}
	if _, isStandardCode := risk.RiskTypeOf(InspectionCode); isStandardCode {
		t.Error("InspectionCode collides with a standard risk code")
	}
}

// A table may be sorted either way, so only the dates show which result is the latest.
func TestLatestInspectionWinsInAnyRowOrder(t *testing.T) {
	now := time.Date(2026, 12, 22, 12, 0, 0, 0, time.UTC)
	for name, c := range map[string]struct{ text, want string }{
		"newest first":              {"巡检日期,商户号,巡检结果,下次巡检日期\n2026-12-20,0102/1,合格,\n2026-11-01,0102/1,不合格,2028-01-15\n", "0 listed, 1 ended; line 3: merchant: line 2 has a later result"},
		"oldest first":              {"商户号,巡检结果,下次巡检日期,巡检日期\n0102/1,合格,,2026-11-01\n0102/1,不合格,2028-01-15,2026-12-20\n", "1 listed, 0 ended; line 2: merchant: line 3 has a later result"},
		"without dates":             {"merchant,result,next\n0102/1,passed,\n0102/2,passed,\n0102/1,failed,2028-01-15\n", "0 listed, 1 ended; line 2: result: lines 2 and 4 contradict; line 4: result: lines 2 and 4 contradict"},
		"two results on one day":    {"merchant,result,next,time\n0102/1,passed,,2026-12-20\n0102/1,failed,2028-01-15,2026-12-20\n", "0 listed, 0 ended; line 2: result: lines 2 and 3 contradict; line 3: result: lines 2 and 3 contradict"},
		"one result without a date": {"merchant,result,next,time\n0102/1,passed,,\n0102/1,failed,2028-01-15,2026-12-20\n", "0 listed, 0 ended; line 2: result: lines 2 and 3 contradict; line 3: result: lines 2 and 3 contradict"},
		"the same result with a later next inspection": {"merchant,result,next\n0102/1,failed,2028-02-15\n0102/1,failed,2028-01-15\n", "1 listed, 0 ended; line 3: merchant: line 2 has a later result"},
		"one result that is unknown":                   {"merchant,result,next\n0102/1,passed,\n0102/1,soso,\n", `0 listed, 1 ended; line 3: result: "soso" is not a result`},
		"an inspection in the future":                  {"merchant,result,next,time\n0102/1,failed,2028-01-15,2027-12-20\n", `0 listed, 0 ended; line 2: time: 2027-12-20 is in the future`},
	} {
		template := NewInspectionReport(now, "")
		var rows *RowReader
		for range 2 { // open once for ScanLatestInspections and once for the import
			var err error
			if rows, err = OpenInspections(strings.NewReader(c.text), RowOptions{Format: FormatCSV}); err != nil {
				t.Fatal(name, err)
			}
			if template.inspections.latest == nil {
				if err := template.ScanLatestInspections(rows); err != nil {
					t.Fatal(name, err)
				}
			}
		}
		rejects := ""
		im := &Importer{Template: template, Reject: func(r Reject) error {
			rejects += fmt.Sprintf("; line %d: %s", r.Line, r.Reason)
			return nil
		}}
		r, err := im.Run(t.Context(), rows)
		got := fmt.Sprintf("%d listed, %d ended%s", r.Accepted, r.Ended, rejects)
		for _, part := range strings.Split(c.want, "; ") {
			if !strings.Contains(got, part) || strings.Count(got, "; line") != strings.Count(c.want, "; line") {
				t.Errorf("%s: got %s (%v), want %s", name, got, err, c.want)
				break
			}
		}
	}
}
