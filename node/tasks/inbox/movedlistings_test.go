package inbox

import (
	"fmt"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/moves"
	"github.com/risknet/risknet/risk"
)

// moveTest is the inbox of an acquirer whose subjects another member has listed.
type moveTest struct {
	*testInbox
	kind  risk.Kind
	count int
}

// report lists the subjects under the tokens that start at first, in a new import.
func (m moveTest) report(epoch risk.Epoch, first int) (ids []risk.ListingID) {
	m.t.Helper()
	m.At = m.At.Add(time.Hour)
	var items []risk.Item
	var bodies []risk.Body
	for i, token := range phoneTokens(first, m.count) {
		content := risk.ListingBody{Token: token, Epoch: epoch, Part: risk.CaseRoleSuspect, Action: risk.Deny, Purposes: risk.AllPurposes, Tier: 2}
		data, err := content.Encode()
		requireNoError(m.t, err)
		body := risk.NewBody(data)
		items = append(items, risk.Item{Op: risk.ItemPublish, Kind: m.kind, Code: 12, Level: 2, List: risk.ListBlack,
			Expiry: m.At.Add(24 * time.Hour).UnixMilli(), Origin: risk.Origin{Kind: risk.OriginOwn}, Commitment: body.Commit()})
		bodies, ids = append(bodies, body), append(ids, risk.ListingID{Leaf: m.Store.Head().Size, Item: uint16(i)})
	}
	m.Apply(m.Members[0], &risk.Listings{}, items, bodies)
	return ids
}

func (m moveTest) lift(reason risk.LiftReason, ids []risk.ListingID) {
	m.t.Helper()
	var items []risk.Item
	var bodies []risk.Body
	for _, id := range ids {
		body := risk.NewBody(nil)
		items, bodies = append(items, risk.Item{Op: risk.ItemLift, Target: id, Reason: reason, Commitment: body.Commit()}), append(bodies, body)
	}
	m.Apply(m.Members[0], &risk.Listings{}, items, bodies)
}

func (m moveTest) watchFrom(firsts ...int) {
	m.t.Helper()
	request := &apiv1.WatchSubjectsRequest{Anew: true}
	for _, first := range firsts {
		for _, token := range phoneTokens(first, m.count) {
			request.Tokens = append(request.Tokens, &apiv1.AskedToken{Epoch: 1, Token: token[:]})
		}
	}
	_, err := m.watch(request, m.kind)
	requireNoError(m.t, err)
}

// want verifies the subjects' entries after an update, and again after a restart and a recheck.
func (m moveTest) want(step string, want ...string) {
	m.t.Helper()
	for range 2 {
		m.scheduleSubjectRecheck()
		requireNoError(m.t, m.updateEntries(m.t.Context()))
		var got []string
		entries, _ := m.After(0, MaxEntries, nil)
		for _, e := range entries {
			if e.Kind == m.kind.String() {
				got = append(got, e.What)
			}
		}
		if fmt.Sprint(got) != fmt.Sprint(want) {
			m.t.Fatalf("%s: got %v, want %v", step, got, want)
		}
		clear(m.imports) // as after a restart
		m.moves = moves.NewDetector(m.state, m.Converter)
	}
}

func TestMovedListingIsNotCleared(t *testing.T) {
	const listed, cleared = "subject_listed", "subject_cleared"
	for _, c := range []struct {
		name     string
		kind     risk.Kind
		newEpoch risk.Epoch
		pause    time.Duration // between the new report and the lift
		moves    []int         // the first token after each move
		rewatch  []int
	}{
		{"interrupted key rotation", risk.KindPhone, 2, time.Hour, []int{200}, []int{0, 200}},
		{"two mergers", risk.KindMerchant, 1, 0, []int{100, 200}, []int{200}},
	} {
		for _, count := range []int{1, maxSeparateEntries + 1} {
			t.Run(fmt.Sprint(c.name, " of ", count), func(t *testing.T) {
				m := moveTest{newTestInbox(t, acquirerID), c.kind, count}
				m.watchFrom(0)
				ids := m.report(1, 0)
				m.want("listed", listed)
				if c.newEpoch != 1 {
					m.Apply(m.Hub, &risk.OpenEpoch{Epoch: c.newEpoch, Commitment: risk.CommitEpochKey([32]byte{2})}, nil, nil)
				}
				for _, first := range c.moves {
					newIDs := m.report(c.newEpoch, first)
					m.At = m.At.Add(c.pause)
					m.lift(risk.LiftKeepingCase, ids)
					m.want("moved", listed)
					ids = newIDs
				}
				m.watchFrom(c.rewatch...)
				m.want("watched again", listed, listed)
				m.watchFrom(0, 200)
				m.At = m.At.Add(22*time.Hour + 30*time.Minute)
				m.want("shortly before the new listing expires", listed, listed)
				m.At = m.At.Add(2 * time.Hour)
				m.want("expired", cleared, cleared)
			})
		}
	}
}

func TestRealLiftIsNotMistakenForMove(t *testing.T) {
	for _, c := range []struct {
		name   string
		kind   risk.Kind
		reason risk.LiftReason
		pause  time.Duration // between a report of another subject and the lift
	}{
		{"withdrawn by an import", risk.KindMerchant, risk.LiftWithdrawn, 0},
		{"phone removed from its case by an import", risk.KindPhone, risk.LiftKeepingCase, 0},
		{"merchant removed from its case by hand", risk.KindMerchant, risk.LiftKeepingCase, time.Hour},
	} {
		t.Run(c.name, func(t *testing.T) {
			m := moveTest{newTestInbox(t, acquirerID), c.kind, 1}
			m.watchFrom(0)
			ids := m.report(1, 0)
			m.want("listed", "subject_listed")
			m.report(1, 100)
			m.At = m.At.Add(c.pause)
			m.lift(c.reason, ids)
			m.want("lifted", "subject_cleared")
		})
	}
}
