package decisions

import (
	"fmt"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// checkAtShops records a check of an order at each shop from 0 to shops-1.
func (node *testNode) checkAtShops(t testing.TB, order string, shops int) {
	t.Helper()
	q, _ := newAnsweredQuery(t)
	q.Payment.TransactionID, q.Payment.Time = order, node.now
	recorder := NewRecorder(node.idPart, node.logs, 1_000_000)
	for shop := range shops {
		atShop(shop)(q)
		node.recordAllowed(recorder, q)
		if shop%100 == 0 || shop == shops-1 {
			if err := node.logs.Allowed.Flush(); err != nil {
				t.Fatal(err)
			}
		}
	}
}

// countReads reports an outcome, and returns the number of records and index files that this has read.
func (n *sibling) countReads(o *apiv1.PaymentOutcome) int {
	n.t.Helper()
	ctx := &countingContext{Context: n.t.Context()}
	results, err := n.Report(ctx, []*apiv1.PaymentOutcome{o}, "acme")
	if err != nil || results[0] != (OutcomeResult{Decisions: 1}) {
		n.t.Errorf("%v: got %+v, %v; want it stored with one decision", o, results, err)
	}
	return ctx.calls
}

func TestOutcomeReadsAsManyRecordsHoweverManyShopsShareItsID(t *testing.T) {
	var want string
	for _, shops := range []int{10, 1000, 10_000} {
		n1, n2 := newSiblings(t)
		connect(t, n1.testNode, n2.testNode)
		n1.at(10).checkAtShops(t, "42", shops)
		named := n1.check(atShop(20_000))
		exchange(n1.at(20), n2.at(20))
		reads := map[string]int{
			"approval":       n1.countReads(of42("approved", 1)),
			"decline":        n1.countReads(of42("declined", 2)),
			"fraud":          n1.countReads(of42("confirmed_fraud", 1)),
			"by decision id": n1.countReads(&apiv1.PaymentOutcome{DecisionId: named, Result: "declined"}),
			"of a copy":      n2.countReads(of42("approved", 3)),
		}
		n1.check(atShop(20_001))
		reads["not copied yet"] = n2.countReads(of42("declined", 20_001))
		n1.at(12 * hourMillis).check(atShop(20_002))
		reads["late"] = n1.at(2*dayMillis + hourMillis).countReads(of42("approved", 20_002))
		got := fmt.Sprint(reads)
		t.Log(shops, "shops:", got)
		if want == "" {
			want = got
		} else if got != want {
			t.Errorf("%d shops: got the reads %s, want %s", shops, got, want)
		}
	}
}

func TestOutcomeWithAWidelySharedIDWaitsForASilentSibling(t *testing.T) {
	n1, n2 := newSiblings(t)
	n2.at(10).checkAtShops(t, "42", maxRecordsPerKey+1)
	id := n1.at(10).check(atShop(20_000))
	n2.at(20).mustWait(t, of42("declined", 20_000))
	n2.at(60_000).catchUp(n1)
	n2.expectResults(t, id, "declined")
}

func TestLateApprovalFindsItsShopAmongNewerPaymentsWithItsID(t *testing.T) {
	n := newSibling(t, "n1")
	id := n.at(10).check(atShop(20_000))
	n.at(3*dayMillis).checkAtShops(t, "42", maxRecordsPerKey+1)
	n.mustStore(of42("approved", 20_000), 1)
	n.expectResults(t, id, "approved")
}

func TestOutcomeWithASharedIDFindsACheckThatNamesItsPayeeOtherwise(t *testing.T) {
	n := newSibling(t, "n1")
	n.at(10).checkAtShops(t, "42", 20)
	id := n.check(func(q *check.Query) {
		q.Payment.Amount++
		q.Subjects[1].Kind, q.Subjects[1].Asked[0].Kind = risk.KindTerminal, risk.KindTerminal
	})
	o := of42("approved", 20_000)
	o.PaidFromMs = startTime
	n.at(20).mustStore(o, 1)
	n.expectResults(t, id, "approved")
}

func BenchmarkOutcomeWithSharedID(b *testing.B) {
	for _, shops := range []int{10, 1000, 10_000} {
		for _, result := range []string{"approved", "declined"} {
			b.Run(fmt.Sprint(result, "/", shops, "-shops"), func(b *testing.B) {
				node := openNode(b, b.TempDir(), Options{Bytes: 1 << 30})
				for order := 0; order*shops < b.N; order++ {
					node.checkAtShops(b, fmt.Sprint("T-", order), shops)
				}
				node.now += 10
				b.ResetTimer()
				for i := range b.N {
					o := of42(result, i%shops)
					o.TransactionId = fmt.Sprint("T-", i/shops)
					if results, err := node.Report(b.Context(), []*apiv1.PaymentOutcome{o}, "acme"); err != nil || results[0].Decisions != 1 {
						b.Fatal(results, err)
					}
				}
			})
		}
	}
}
