package lookback

import (
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/risk"
)

// setPrivateList replaces the private list with one that lasts a day, and searches for the changes.
func (node *testNode) setPrivateList(advice risk.Advice, phones ...string) {
	node.t.Helper()
	entry := check.ExceptionChange{Exception: check.Exception{
		Kind: risk.KindPhone, Advice: advice, Since: node.At.UnixMilli(), Expires: node.At.Add(24 * time.Hour).UnixMilli(),
	}}
	for _, phone := range phones {
		entry.Tokens = append(entry.Tokens, node.phoneTokens(phone)[0].Token)
	}
	node.ownLists = []check.ExceptionChange{entry}
	node.checker.SetOwnLists(node.ownLists)
	node.keeper.followOwnBlocks()
	node.searchListingChanges()
}

func TestPrivateBlockRaisesEachAlertOnce(t *testing.T) {
	node := newTestNode(t)
	node.checkPayment("member", "T-1", phone)
	node.checkPayment("member", "T-2", otherPhone)
	node.setPrivateList(risk.Observe, phone)
	node.wantAlerts(0)

	node.setPrivateList(risk.StepUp, phone)
	cursor := node.wantAlerts(0, "listed T-1 allow step_up")
	if alert := node.alerts(0)[0]; alert.List != "private" || !strings.HasPrefix(alert.Listing, "private-") || alert.Token == nil || alert.Amount != 9900 {
		t.Errorf("got the alert %v", alert)
	}
	node.setPrivateList(risk.Deny, phone)
	cursor = node.wantAlerts(cursor, "risen T-1 allow deny")

	node.At = node.At.Add(time.Minute)
	node.checker.MarkViewComplete(node.At)
	node.checkPayment("member", "T-3", phone)
	node.setPrivateList(risk.Deny, phone)
	node.keeper.blocksView = nil // as after a restart
	node.keeper.followOwnBlocks()
	node.searchEverything()
	node.wantAlerts(cursor)

	node.setPrivateList(risk.Deny, otherPhone)
	got := map[string]string{}
	for _, alert := range node.alerts(cursor) {
		got[alert.TransactionId] += alert.What
	}
	if len(got) != 2 || got["T-1"] != "lifted" || got["T-2"] != "listed" {
		t.Errorf("got the alerts %v, want T-1 lifted and T-2 listed", got)
	}
}

func TestPrivateBlockAndListingRaiseSeparateAlerts(t *testing.T) {
	node := newTestNode(t)
	node.checkPayment("member", "T-1", phone)
	node.setPrivateList(risk.Deny, phone)
	cursor := node.wantAlerts(0, "listed T-1 allow deny")
	id := node.reportPhones(node.Members[0], 1, phone)
	node.searchListingChanges()
	cursor = node.wantAlerts(cursor, "listed T-1 allow step_up")
	node.lift(node.Members[0], id)
	node.searchListingChanges()
	cursor = node.wantAlerts(cursor, "lifted T-1 allow allow")
	node.searchEverything()
	node.wantAlerts(cursor)
}

func TestLostOrExpiredPrivateBlockReleasesNothing(t *testing.T) {
	node := newTestNode(t)
	node.checkPayment("member", "T-1", phone)
	node.setPrivateList(risk.Deny, phone)
	cursor := node.wantAlerts(0, "listed T-1 allow deny")

	node.checker.SetOwnControlsState(check.OwnControlsState{AreMissing: true})
	node.setPrivateList(risk.Deny)
	node.checker.SetOwnControlsState(check.OwnControlsState{})
	node.setPrivateList(risk.Deny, phone)
	node.wantAlerts(cursor)

	node.At = node.At.Add(25 * time.Hour)
	node.checker.MarkViewComplete(node.At)
	node.searchEverything()
	node.wantAlerts(cursor)
}
