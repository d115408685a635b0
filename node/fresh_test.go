package node

import (
	"testing"

	"github.com/risknet/risknet/check"
)

// The node answers checks from a view, which is an in-memory index of its store. After a snapshot
// replaces the store, the view stays outdated until it is rebuilt. The node must not count as up to
// date meanwhile, because it would miss old listings.
func TestViewIndexLagsUntilViewIsRebuilt(t *testing.T) {
	node := newTestNode(t)
	if node.replication.viewIndex() != node.index {
		t.Errorf("the view is at %d, the state at %d", node.checker.Load().Version, node.index)
	}
	emptyChecker, err := check.New(check.Config{Now: node.now})
	if err != nil {
		t.Fatal(err)
	}
	node.checker, node.replication.checker = emptyChecker, emptyChecker
	if node.replication.viewIndex() >= node.index {
		t.Error("an empty view counts as up to date")
	}
	if err := node.reloadState(); err != nil {
		t.Fatal(err)
	}
	if node.replication.viewIndex() != node.index {
		t.Error("the rebuilt view does not count as up to date")
	}
}
