package risk

import (
	"fmt"
	"slices"
	"testing"

	"pgregory.net/rapid"
)

// rulingTest is a network in which the acquirer reports one merchant again and again.
type rulingTest struct {
	*testNetwork
	id ListingID // the merchant's listing from the last report
}

func newRulingTest(t rapid.TB, protocol uint32) *rulingTest {
	n := &rulingTest{testNetwork: newTestNetwork(t)}
	n.raiseProtocol(protocol)
	n.report(nil)
	return n
}

// report reports the merchant with its original evidence, as modified by change.
func (n *rulingTest) report(change func(*report), others ...Kind) {
	reports := newCaseReports(n.testNetwork, func(r *report) {
		r.body.Reference, r.body.OccurredFrom = "first", foundingTime-10*day
		if change != nil {
			change(r)
		}
	}, append([]Kind{KindMerchant}, others...)...)
	switch out := n.publish(acquirer, 1, reports...).Outcomes[0]; out.Status {
	case Refused:
		n.t.Fatalf("the report was refused: %s", out.Refusal)
	case Created, CreatedAdditional:
		n.id = ListingID{Leaf: uint64(len(n.log) - 1)}
	default:
		n.id = out.Target
	}
}

func withReference(reference string) func(*report) {
	return func(r *report) { r.body.Reference = reference }
}

func (n *rulingTest) decide(name string, act ComplaintAct, atMost Advice) {
	answer := ComplaintAnswer{Complaint: idNamed(name), Act: act, AtMost: atMost}
	if got := n.sendAnswers(n.command(hub, 1, &AnswerComplaints{Answers: []ComplaintAnswer{answer}})); got != "noted" {
		n.t.Fatalf("the decision is %s", got)
	}
}

func (n *rulingTest) rule(atMost Advice) {
	name := fmt.Sprint(len(n.log))
	n.fileComplaint(wallet, n.id, name, WrongFacts)
	n.answerComplaint(acquirer, name, ConfirmListing)
	n.decide(name, Amend, atMost)
}

func (n *rulingTest) withdraw() { n.lift(acquirer, n.id, LiftWithdrawn) }

// undo runs changes, and undoes them.
func (n *rulingTest) undo(changes func()) {
	from, id := len(n.log), n.id
	changes()
	n.sendUndo(n.undoCommand(from))
	n.id = id
}

func (n *rulingTest) raiseFrom(protocol uint32) {
	if protocol < FirstProtocolWithRulings {
		n.mustAccept(n.command(hub, 2, &RaiseProtocol{Version: FirstProtocolWithRulings}), nil)
	}
}

// requireCap verifies the cap on each listing in the case of id. An atMost of zero stands for a victim.
func (n *rulingTest) requireCap(id ListingID, isCapped bool, atMost Advice) {
	n.t.Helper()
	var want Dispute
	if isCapped {
		want.AtMost, want.Victim = atMost, atMost == 0
	}
	for _, m := range n.listing(id).members() {
		l := n.listing(m.Listing)
		if !l.ActiveAt(n.now) || l.Dispute.AtMost != want.AtMost || l.Dispute.Victim != want.Victim {
			n.t.Fatalf("listing %s is %s with %+v; capped should be %t", l.ID, l.StateAt(n.now), l.Dispute, isCapped)
		}
	}
}

func (n *rulingTest) requireSameReplay() {
	n.replay(n.t, true, func(int, ItemID) bool { return true })
	n.replay(n.t, true, func(int, ItemID) bool { return false })
	n.replay(n.t, true, func(_ int, id ItemID) bool { return n.state.bodies[id].Data != nil })
}

func TestRulingHoldsUntilNewEvidence(t *testing.T) {
	reportWith := func(change func(*report)) func(*rulingTest) { return func(n *rulingTest) { n.report(change) } }
	for name, c := range map[string]struct {
		isCapped bool
		change   func(*rulingTest)
	}{
		"a missed night":      {true, func(n *rulingTest) { n.withdraw(); n.report(nil) }},
		"an expiry":           {true, func(n *rulingTest) { n.now += 100 * day; n.report(nil) }},
		"an undone report":    {true, func(n *rulingTest) { n.sendUndo(n.undoCommand(int(n.id.Leaf))); n.report(nil) }},
		"a renamed file":      {true, reportWith(func(r *report) { r.item.Origin = OriginNamed(OriginOwn, "b") })},
		"another code":        {true, reportWith(func(r *report) { r.item.Code = 9 })},
		"another list":        {true, reportWith(func(r *report) { r.item.List = ListHint })},
		"an earlier fraud":    {true, reportWith(func(r *report) { r.body.OccurredFrom -= day })},
		"a new case":          {true, func(n *rulingTest) { n.withdraw(); n.report(nil, KindPhone) }},
		"a further phone":     {true, func(n *rulingTest) { n.report(nil, KindPhone) }},
		"a dropped reference": {true, func(n *rulingTest) { n.report(withReference("")); n.report(nil) }},
		"undone evidence":     {true, func(n *rulingTest) { n.undo(func() { n.report(withReference("new")) }) }},
		"withdrawn evidence":  {true, func(n *rulingTest) { n.withdraw(); n.report(withReference("new")); n.report(nil) }},
		"a new reference":     {false, reportWith(withReference("new"))},
		"a later fraud":       {false, reportWith(func(r *report) { r.body.OccurredFrom += day })},
		"another merchant":    {false, reportWith(func(r *report) { r.body.Token[1]++ })},
		"another reporter": {false, func(n *rulingTest) {
			n.id = ListingID{Leaf: uint64(len(n.log))}
			n.publish(wallet, 1, reportOn(KindMerchant, 1, n.now))
		}},
		"another merchant with the same phone": {false, func(n *rulingTest) {
			n.report(nil, KindPhone)
			n.report(func(r *report) {
				if r.item.Kind == KindMerchant {
					r.body.Token[1]++
				}
			}, KindPhone)
		}},
	} {
		t.Run(name, func(t *testing.T) {
			for _, protocol := range []uint32{10, 11} {
				n := newRulingTest(t, protocol)
				n.rule(Observe)
				n.raiseFrom(protocol)
				c.change(n)
				n.requireCap(n.id, c.isCapped, Observe)
				n.requireSameReplay()
			}
		})
	}
}

func TestUndoKeepsALaterRuling(t *testing.T) {
	for name, change := range map[string]func(*rulingTest){
		"on the revision":         func(n *rulingTest) { n.report(withReference("new"), KindPhone) },
		"on the successor":        func(n *rulingTest) { n.withdraw(); n.report(nil, KindPhone) },
		"on the rest of the case": func(n *rulingTest) { n.lift(acquirer, n.listing(n.id).others()[0].Listing, LiftKeepingCase) },
	} {
		t.Run(name, func(t *testing.T) {
			n := newRulingTest(t, 11)
			n.report(nil, KindPhone)
			n.undo(func() { change(n); n.rule(StepUp) })
			n.requireCap(n.id, true, StepUp)
			n.requireSameReplay()
		})
	}
}

func TestNewEvidenceAllowsANewRuling(t *testing.T) {
	n := newRulingTest(t, 11)
	n.rule(Observe)
	n.report(func(r *report) { r.item.Code, r.body.Reference = 9, "new" })
	n.rule(StepUp)
	n.report(func(r *report) { r.item.Code, r.body.Reference = 12, "" })
	n.requireCap(n.id, true, StepUp)
}

func TestRulingOfTheSameListAndCodeComesFirst(t *testing.T) {
	for name, other := range map[string]func(*report){
		"another code": func(r *report) { r.item.Code = 9 },
		"another list": func(r *report) { r.item.List = ListHint },
	} {
		t.Run(name, func(t *testing.T) {
			for _, caps := range [][2]Advice{{Observe, StepUp}, {StepUp, Observe}} {
				n := newRulingTest(t, 11)
				ids := []ListingID{n.id}
				n.report(other)
				ids = append(ids, n.id)
				for i, id := range ids {
					n.id = id
					n.rule(caps[i])
				}
				for i, change := range []func(*report){nil, other} {
					n.id = ids[i]
					n.withdraw()
					n.report(change)
					n.requireCap(n.id, true, caps[i])
				}
				n.requireSameReplay()
			}
		})
	}
}

func TestListingStoresOnlyItsLatestRuling(t *testing.T) {
	n := newRulingTest(t, 11)
	n.rule(Observe)
	n.report(withReference("new"))
	n.rule(StepUp)
	n.report(nil)
	n.requireCap(n.id, false, 0)
	n.rule(Observe)
	n.requireCap(n.id, true, Observe)
}

func TestRulingStaysWithItsListingInProtocol10(t *testing.T) {
	n := newRulingTest(t, 10)
	n.rule(Observe)
	n.undo(func() { n.report(withReference("other")) })
	n.report(withReference("new"))
	n.requireCap(n.id, true, Observe)
	n.withdraw()
	n.report(nil)
	n.requireCap(n.id, false, 0)
	// The state includes the outcomes. v0.6.0 computes the same digest.
	if got := n.state.digest().String(); got != "360cd736d79e74e9a390fc143b75418fbfaf76a89aa676d8b2a21aee779d72c7" {
		t.Errorf("the state's digest is %s", got)
	}
}

func TestHubRepeatsARulingAfterARotation(t *testing.T) {
	for act, atMost := range map[ComplaintAct]Advice{Uphold: 0, Amend: Observe} {
		for _, protocol := range []uint32{10, 11} {
			n := newRulingTest(t, protocol)
			n.rule(Observe)
			n.raiseFrom(protocol)
			state := func() string {
				return (&ListingDetail{Listing: *n.listing(n.id), Body: *n.storedBody(n.id)}).RulingState()
			}
			got := []string{n.fileComplaint(hub, n.id, "early", WrongFacts)}
			n.mustAccept(n.command(hub, 2, &OpenEpoch{Epoch: 2}), nil)
			before, _ := LoadReputation(n.state, acquirer.id)
			got = append(got, state(), n.fileComplaint(wallet, n.id, "member", WrongFacts), n.fileComplaint(hub, n.id, "again", WrongFacts))
			n.decide("again", act, atMost)
			if after, _ := LoadReputation(n.state, acquirer.id); after != before {
				t.Errorf("%s: the reputation went from %+v to %+v", act, before, after)
			}
			got = append(got, state())
			citation := Evidence{Type: RulingEvidenceType}
			copy(citation.Hash[:], n.id.AppendTo(nil))
			n.report(func(r *report) { r.body.Token, r.body.Epoch, r.body.Evidence = Token{7}, 2, []Evidence{citation} })
			got = append(got, state())
			if want := []string{"too_many", "binding", "too_many", "noted", "repeated", "binding"}; !slices.Equal(got, want) {
				t.Errorf("%s after protocol %d: got %v, want %v", act, protocol, got, want)
			}
			n.requireCap(n.id, true, Observe)
			n.requireSameReplay()
		}
	}
}

func (n *rulingTest) drawReport(t *rapid.T) {
	code := rapid.SampledFrom([]uint16{3, 3, 9}).Draw(t, "code")
	list := rapid.SampledFrom([]List{ListBlack, ListBlack, ListHint}).Draw(t, "list")
	origin := rapid.SampledFrom([]Origin{{Kind: OriginOwn}, OriginNamed(OriginOwn, "b"), OriginNamed(OriginCopy, "c")}).Draw(t, "origin")
	reference := rapid.SampledFrom([]string{"first", "first", "", "new"}).Draw(t, "reference")
	shift := rapid.SampledFrom([]int64{0, 0, -day, hour, day}).Draw(t, "time of fraud")
	others := rapid.SampledFrom([][]Kind{nil, {KindPhone}, {KindDevice}, {KindPhone, KindDevice}}).Draw(t, "identifiers")
	n.report(func(r *report) {
		r.item.Code, r.item.List, r.item.Origin = code, list, origin
		r.body.Reference, r.body.Tier = reference, 2
		r.body.OccurredFrom += shift
	}, others...)
}

// Whatever the reporter does, each of its listings of the merchant is capped unless it has new evidence.
func TestRulingSurvivesRandomChanges(t *testing.T) {
	rapid.Check(t, func(t *rapid.T) {
		protocol := rapid.Uint32Range(10, 11).Draw(t, "protocol")
		atMost := rapid.SampledFrom([]Advice{Observe, StepUp, 0}).Draw(t, "ruling")
		n := newRulingTest(t, protocol)
		first := int(n.id.Leaf)
		n.rule(atMost)
		n.raiseFrom(protocol)
		for range 25 {
			switch rapid.IntRange(0, 6).Draw(t, "step") {
			case 1:
				l := rapid.SampledFrom(n.state.listings()).Draw(t, "listing")
				n.lift(acquirer, l.ID, rapid.SampledFrom([]LiftReason{LiftWithdrawn, LiftKeepingCase}).Draw(t, "reason"))
			case 2:
				n.sendUndo(n.undoCommand(max(first, len(n.log)-rapid.IntRange(1, 6).Draw(t, "undone"))))
			case 3:
				n.now += rapid.SampledFrom([]int64{day, 29 * day}).Draw(t, "pause")
				fallthrough
			default:
				n.drawReport(t)
			}
			for _, l := range n.currentListings(KindMerchant, 1) {
				body := n.storedBody(l.ID)
				n.requireCap(l.ID, body.Reference != "new" && body.OccurredFrom < foundingTime-9*day, atMost)
			}
		}
		n.requireSameReplay()
	})
}
