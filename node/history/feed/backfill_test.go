package feed

import (
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
)

func (n *testNode) readOutcomeIDs(cursor string) (ids []string, next string) {
	for hasMore := true; hasMore; {
		page := n.read(cursor)
		for _, o := range page.Outcomes {
			ids = append(ids, o.Id)
		}
		cursor, hasMore = page.Cursor, page.More
	}
	return ids, cursor
}

func TestFeedGivesAFindingAfterItsOutcomesWereDeleted(t *testing.T) {
	n := newNode(t, 1_000_000)
	slow := n.read("").Cursor
	for _, institution := range []string{"acme", "guest"} {
		fraud := &apiv1.PaymentOutcome{DecisionId: n.record(institution, "allow", &check.Query{}), Result: "confirmed_fraud"}
		if _, err := n.archive.Report(t.Context(), []*apiv1.PaymentOutcome{fraud}, institution); err != nil {
			t.Fatal(err)
		}
	}
	want, _ := n.readOutcomeIDs(slow)
	if len(want) != 1 {
		t.Fatalf("got the outcomes %v, want one", want)
	}
	for log := n.logs[outcomesLog]; n.archive.OutcomesSince() == 0; {
		log.Append(time.Now().UnixMilli(), [2]uint64{}, make([]byte, 200_000))
		if err := log.Flush(); err != nil {
			t.Fatal(err)
		}
	}
	for name, cursor := range map[string]string{"a new reader": "", "a slow reader": slow} {
		got, next := n.readOutcomeIDs(cursor)
		if len(got) != 1 || got[0] != want[0] || len(next) != len(slow) {
			t.Errorf("%s: got %v and the cursor %s, want %v and a cursor without a backfill", name, got, next, want)
		}
	}
}
