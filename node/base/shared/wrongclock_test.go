package shared

import (
	"maps"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/sys/trustedtime"
)

func (node *testNode) putFor(t *testing.T, id, value string, d time.Duration) {
	t.Helper()
	if err := node.set.Put(Record{ID: id, Value: value, EndsAt: node.now.Add(d).UnixMilli()}); err != nil {
		t.Fatal(err)
	}
}

func TestClockThatIsAheadLosesNoRecords(t *testing.T) {
	for _, jump := range []time.Duration{8 * time.Hour, 250 * 24 * time.Hour} {
		node, sibling := newTestNode(t, 1, draftsKind), newTestNode(t, 2, draftsKind)
		node.env.TrustedTime = trustedtime.Open(t.TempDir(), node.env.Now, node.Log)
		node.putFor(t, "old", "kept", time.Hour)
		node.now = noon.Add(jump)
		node.start()
		if got := node.contents(); len(got) != 0 {
			t.Errorf("%s ahead: expired records are visible: %v", jump, got)
		}
		node.putFor(t, "new", "from the future", time.Hour) // rewrites the file
		sibling.copyFrom(node)

		node.now = noon
		node.start()
		node.putFor(t, "new", "changed later", time.Hour)
		sibling.copyFrom(node)
		want := map[string]string{"old": "kept", "new": "changed later"}
		for _, n := range []*testNode{node, sibling} {
			if got := n.contents(); !maps.Equal(got, want) {
				t.Errorf("%s ahead: node %d has %v; want %v", jump, n.ID[0], got, want)
			}
		}
	}
}

func TestFullSetDropsExpiredRecordsWithoutAConfirmedClock(t *testing.T) {
	kind := draftsKind
	kind.MaxRecords = 1
	node := newTestNode(t, 1, kind)
	node.env.TrustedTime = trustedtime.Open(t.TempDir(), node.env.Now, node.Log)
	node.putFor(t, "old", "a", time.Hour)
	node.now = noon.Add(8 * time.Hour)
	node.putFor(t, "new", "b", time.Hour)
}
