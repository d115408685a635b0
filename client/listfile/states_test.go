package listfile

import "testing"

func TestAColumnTitledStateMayBePartOfAnAddress(t *testing.T) {
	for table, want := range map[string]string{
		"merchant,City,State\n0102/A,Austin,TX":                   "listed",
		"merchant,State,Zip Code\n0102/A,New York,10001":          "listed",
		"merchant,City,State\n0102/A,Tulsa,OK":                    "listed",
		"merchant,State\n0102/A,CA":                               "listed",
		"merchant,State\n0102/A,active":                           "listed",
		"merchant,State\n0102/A,California":                       "rejected",
		"merchant,Status\n0102/A,CA":                              "rejected",
		"merchant,Country,State\n0102/A,US,pending":               "rejected",
		"merchant,Country,State\n0102/A,US,inactive":              "skipped",
		"merchant,City,State,case_status\n0102/A,Reno,NV,cleared": "skipped",
	} {
		got := "skipped"
		if r, rows := openBlacklist(t, table+"\n", RowOptions{}); len(rows) > 0 && r.Doubts(&rows[0]).Listing != nil {
			got = "rejected"
		} else if len(rows) > 0 {
			got = "listed"
		}
		if got != want {
			t.Errorf("%q: the row is %s, want %s", table, got, want)
		}
	}
}
