package listfile

import (
	"maps"
	"strings"
	"testing"
)

// The reason is a key in the JSON output of an import, so scripts depend on its exact text.
func TestSkipReasonOfRemarksKeepsItsText(t *testing.T) {
	table := "ip,金额\n203.0.113.7,5\n203.0.113.8,5\n合计,10\n"
	rows, err := NewRowReader(strings.NewReader(table), RowOptions{Format: FormatCSV, Fields: []string{"ip", "amount"}})
	for err == nil {
		_, err = rows.Next()
	}
	want := map[string]int{"sums, remarks and signatures beside the rows of the table": 1}
	if rows == nil || !maps.Equal(rows.SkippedByReason(), want) {
		t.Errorf("the row with the total was not skipped with the reason %v (error %v)", want, err)
	}
}
