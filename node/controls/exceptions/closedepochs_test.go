package exceptions

import (
	"slices"
	"strings"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// An exception replaces the node's advice for one identifier, such as a phone number. The API calls
// it an Override.

// rotateEpoch rotates the key with which identifiers are hashed into tokens. The lifetime of a key
// is called an epoch. rotateEpoch opens the next epoch, calls whileBothOpen, and closes the old
// epoch.
func (node *testNode) rotateEpoch(whileBothOpen func()) {
	node.t.Helper()
	old := node.epochs.Live[0]
	next := risk.OpenEpoch{Epoch: old.Epoch + 1}
	node.epochs.Live = []risk.OpenEpoch{old, next}
	whileBothOpen()
	node.epochs.Live = []risk.OpenEpoch{next}
	node.orphans.refresh(node.Keeper)
}

// An exception that is not created again during a key rotation loses its effect. The node raises an
// alarm until all such exceptions are removed or expire.
func TestExceptionsOfClosedEpochRaiseAlarm(t *testing.T) {
	node := newTestNode(t)
	node.addException(risk.KindPhone, "+8613800138000", risk.Deny)
	orphan := node.addException(risk.KindPhone, "+8613800138001", risk.Limit)
	var recreated *apiv1.Override
	node.rotateEpoch(func() {
		recreated = node.addExceptionInAllEpochs(risk.KindPhone, "+8613800138000")
		node.addExceptionInAllEpochs(risk.KindPhone, "+8613800138002")
	})
	wantAlarm := func(want string) {
		t.Helper()
		node.orphans.refresh(node.Keeper)
		alarm := node.orphans.alarm()
		if (alarm == nil) != (want == "") || alarm != nil && !strings.Contains(alarm.Error(), want) {
			t.Errorf("got alarm %v, want %q", alarm, want)
		}
	}
	wantAlarm("have no effect any more: 1 of ")
	if got := strings.Count(node.formatExceptions(), "\n"); got != 3 {
		t.Errorf("got %d exceptions, want two in effect and one orphaned:\n%s", got, node.formatExceptions())
	}
	for value, want := range map[string]string{"+8613800138000": "deny", "+8613800138001": "allow", "+8613800138002": "deny"} {
		if got := node.checkPayee("phone", value); got.Advice.String() != want {
			t.Errorf("%s: got %s, want %s", value, got.Advice, want)
		}
	}

	// Clients no longer have the old key, so they remove an exception by its new token only.
	recreated.Tokens = slices.DeleteFunc(recreated.Tokens, func(t *apiv1.AskedListing) bool { return t.Epoch == 1 })
	node.removeException(recreated)
	wantAlarm("have no effect any more: 1 of ")
	node.removeException(orphan)
	wantAlarm("")
	if got := strings.Count(node.formatExceptions(), "\n"); got != 1 {
		t.Errorf("got %d exceptions, want one:\n%s", got, node.formatExceptions())
	}

	node.addException(risk.KindPhone, "+8613800138003", risk.Deny)
	node.rotateEpoch(func() {})
	wantAlarm("have no effect any more: 2 of ")
	node.now = node.now.Add(2 * time.Hour)
	wantAlarm("")
}
