package lookback

import (
	"fmt"
	"slices"
	"strings"
	"testing"
)

func FuzzCursorKeepsThePartsOfOtherNodes(f *testing.F) {
	for _, seed := range []string{"", "17", "3fa2c4d1:17,9b0e7a55:4\n", "3fa2c4d1:9999999999999999999"} {
		f.Add(seed)
	}
	f.Fuzz(func(t *testing.T, cursor string) {
		after, others, err := splitCursor(cursor, "3fa2c4d1")
		if err != nil {
			return
		}
		again, same, err := splitCursor(fmt.Sprint("3fa2c4d1:", after, ",", strings.Join(others, ",")), "3fa2c4d1")
		if err != nil || again != after || !slices.Equal(same, others) {
			t.Errorf("%q: got %d %q, then %d %q; %v", cursor, after, others, again, same, err)
		}
	})
}

func TestCursorOfAnotherJournalSkipsNoAlert(t *testing.T) {
	const alert, microsPerSecond = "listed T-1 allow step_up", 1_000_000
	node := newTestNode(t)
	node.checkPayment("member", "T-1", phone)
	node.reportPhones(node.Members[0], 1, phone)
	node.searchListingChanges()
	cursor := node.wantAlerts(0, alert)
	node.wantAlerts(cursor)
	for _, foreign := range []uint64{cursor - microsPerSecond, cursor + microsPerSecond} {
		if got := node.alerts(foreign); len(got) != 1 || got[0].Cursor != cursor {
			t.Errorf("after %d: got %v, want the alert %d", foreign, got, cursor)
		}
	}
}
