package listfile

import (
	"fmt"
	"strings"
	"testing"
)

func TestEmptyColumnsTakeLinearWork(t *testing.T) {
	allocations := func(columns int) float64 {
		var text strings.Builder
		text.WriteString("merchant,amount")
		for i := range columns {
			fmt.Fprint(&text, ",V", i)
		}
		text.WriteString(strings.Repeat("\n0102/A,100"+strings.Repeat(",", columns), 20))
		return testing.AllocsPerRun(1, func() {
			if _, err := NewRowReader(strings.NewReader(text.String()), RowOptions{Format: FormatCSV, Fields: []string{"merchant", "amount"}}); err != nil {
				t.Fatal(err)
			}
		})
	}
	if small, large := allocations(100), allocations(1000); large > 11*small {
		t.Errorf("100 columns take %.0f allocations, and 1,000 take %.0f", small, large)
	}
}
