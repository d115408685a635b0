package listfile

import (
	"strings"
	"testing"
)

func TestBestRankedColumnIsUsed(t *testing.T) {
	rank := func(title string) int {
		switch title {
		case "备注":
			return 0
		case "说明", "描述":
			return 1
		}
		return 2
	}
	for _, header := range []string{"ip,说明,备注,描述", "描述,ip,备注,说明"} {
		r, err := openTable(header+"\n", RowOptions{Rank: rank})
		if err != nil || !r.hasField("note") || len(r.Outranked) != 2 || len(r.Unused) != 0 {
			t.Errorf("%s: got %+v, %v", header, r, err)
			continue
		}
		for _, c := range r.Columns {
			if c.Field == "note" && c.Name != "备注" {
				t.Errorf("%s: the note is in %s", header, c.Name)
			}
		}
	}
	if _, err := openTable("ip,说明,描述\n", RowOptions{Rank: rank}); err == nil || !strings.Contains(err.Error(), "--column '说明=note' or --column '描述=note'") {
		t.Errorf("two columns of the same rank: %v", err)
	}
	r, err := openTable("ip,说明,描述\n", RowOptions{Rank: rank, Columns: []Column{{Name: "描述", Field: "note"}}})
	if err != nil || len(r.Outranked) != 0 || r.Columns[0].Name != "描述" || len(r.Columns) != 2 {
		t.Errorf("one of two columns mapped explicitly: got %+v, %v", r, err)
	}
	if _, err := openTable("ip,备注,备注\n", RowOptions{Rank: rank}); err == nil || !strings.Contains(err.Error(), "remove or rename one of them") {
		t.Errorf("two columns with the same title: %v", err)
	}
}
