package usual

import (
	"sync"
	"testing"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// A Keeper counts a node's payments to detect when the node stops more of them than usual.

// Concurrent checks update the counter while the node drains it. Counting must neither lose a
// payment nor allocate.
func TestCountingDoesNotAllocate(t *testing.T) {
	c := &counter{}
	c.sample.Store(&sample{})
	k := &Keeper{counters: map[string]*counter{"member": c}}
	answers := &[risk.Deny + 1]uint32{risk.Allow: 2, risk.Deny: 1}
	q := &check.Query{Institution: "member", Subjects: []check.Subject{{Kind: risk.KindPhone, Role: risk.RolePayer}, {Kind: risk.KindMerchant, Role: risk.RolePayee, Asked: []risk.TokenLookup{{Kind: risk.KindMerchant, Token: risk.Token{7}}}}}}
	v := &risk.Verdict{Reasons: []risk.Reason{{Listing: risk.ListingID{Leaf: 3}}, {Listing: risk.ListingID{Leaf: 9, Item: 1}}, {Listing: risk.ListingID{Leaf: 5}}}}
	pay := func() {
		k.Count("member", answers, &[risk.Deny + 1]uint32{})
		k.RecordStoppedPayment(q, v)
	}
	if n := testing.AllocsPerRun(100, pay); n != 0 {
		t.Errorf("got %v allocations per check, want 0", n)
	}
	c.takeCounts()

	const goroutines, runs = 8, 1_000
	var total answersAndStops
	var group sync.WaitGroup
	for range goroutines {
		group.Go(func() {
			for range runs {
				pay()
			}
		})
	}
	for range 100 {
		total.add(c.takeCounts())
	}
	group.Wait()
	total.add(c.takeCounts())
	var want answerCounts
	want.add(risk.Allow, risk.Allow, 2*goroutines*runs)
	want.add(risk.Deny, risk.Deny, goroutines*runs)
	if total.answers != want {
		t.Errorf("got counts %v, want every payment counted once", total.answers)
	}
	if len(total.stops) == 0 {
		t.Fatal("no stopped payment was recorded")
	}
	for _, s := range total.stops {
		if s != (stoppedPayment{Payee: 7, Listing: risk.ListingID{Leaf: 9, Item: 1}}) {
			t.Fatalf("got stopped payment %+v, want payee 7 and the newest listing", s)
		}
	}
}

type answersAndStops struct {
	answers answerCounts
	stops   []stoppedPayment
}

func (a *answersAndStops) add(other answerCounts, stops []stoppedPayment) {
	for advice, n := range other {
		a.answers[advice] += n
	}
	a.stops = append(a.stops, stops...)
}
