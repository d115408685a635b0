package listfile

import (
	"testing"
	"time"
)

// Each case expects a time, "error" if the row is invalid, or "refused" if the whole table is
// invalid.
func TestTimeZoneOfTableIsUsed(t *testing.T) {
	const timestamp = "2026-12-21 18:00:00"
	for table, want := range map[string]string{
		"ip,时间(UTC)\n192.0.2.1," + timestamp:                       "2026-12-21T18:00:00Z",
		"ip,交易时间（北京时间）\n192.0.2.1," + timestamp:                    "2026-12-21T18:00:00+08:00",
		"ip,Time (GMT+09:30)\n192.0.2.1," + timestamp:              "2026-12-21T18:00:00+09:30",
		"ip,时间(东八区)\n192.0.2.1," + timestamp:                       "2026-12-21T18:00:00+08:00",
		"ip,时间(西五区)\n192.0.2.1," + timestamp:                       "2026-12-21T18:00:00-05:00",
		"时间均为UTC\nip,时间\n192.0.2.1," + timestamp:                   "2026-12-21T18:00:00Z",
		"Times are in Asia/Tokyo\nip,time\n192.0.2.1," + timestamp: "2026-12-21T18:00:00+09:00",
		"ip,时间,时区\n192.0.2.1," + timestamp + ",UTC":                "2026-12-21T18:00:00Z",
		"ip,时间,时区\n192.0.2.1," + timestamp + ",+8":                 "2026-12-21T18:00:00+08:00",
		"ip,时间,time zone\n192.0.2.1," + timestamp + ",Asia/Seoul":  "2026-12-21T18:00:00+09:00",
		"ip,时间(UTC)\n192.0.2.1,2026-12-21T18:00:00+08:00":          "2026-12-21T18:00:00+08:00",
		"ip,时间,时区\n192.0.2.1," + timestamp + ",CST":                "error",
		"ip,时间,时区\n192.0.2.1," + timestamp + ",本地":                 "error",
		"ip,时间(UTC),时区\n192.0.2.1," + timestamp + ",+8":            "error",
		"ip,时间(CST)\n192.0.2.1," + timestamp:                       "refused",
		"时间为UTC\nip,时间(北京时间)\n192.0.2.1," + timestamp:              "refused",
	} {
		r, err := openTable(table+"\n", RowOptions{Fields: []string{"ip", "time"}})
		if err != nil {
			if want != "refused" {
				t.Errorf("%q: got %v", table, err)
			}
			continue
		}
		row, err := r.Next()
		if err != nil {
			t.Fatalf("%q: %v", table, err)
		}
		got := "error"
		if row.Fault == "" {
			got = row.Cells[1]
		}
		if got != want || r.AssumedZone() != nil {
			t.Errorf("%q: got %q (%s), want %q; assumed zone: %v", table, got, row.Fault, want, r.AssumedZone())
		}
	}
	o := RowOptions{Fields: []string{"ip", "time"}, Zone: time.FixedZone("", 8*60*60)}
	if _, err := openTable("ip,时间(UTC)\n192.0.2.1,"+timestamp+"\n", o); err == nil {
		t.Error("--zone is accepted although it contradicts the column heading")
	}
	if _, err := openTable("ip,时间(北京时间)\n192.0.2.1,"+timestamp+"\n", o); err != nil {
		t.Error(err)
	}
}
