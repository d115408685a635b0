package node

import (
	"testing"

	"github.com/risknet/risknet/check"
)

// After a snapshot has replaced the state, the view is still old until its filter is built. If the node
// counted as up to date in this time, its checks would miss listings that were reported long ago.
func TestIndexIsInTheViewOnlyOnceChecksUseIt(t *testing.T) {
	d := newTestNode(t)
	if d.replication.viewIndex() != d.index {
		t.Errorf("the view is at %d, the state at %d", d.checker.Load().Version, d.index)
	}
	before, err := check.New(check.Config{Now: d.now})
	if err != nil {
		t.Fatal(err)
	}
	d.checker, d.replication.checker = before, before
	if d.replication.viewIndex() >= d.index {
		t.Error("the state has it, and no check is answered from that")
	}
	if err := d.reloadState(); err != nil {
		t.Fatal(err)
	}
	if d.replication.viewIndex() != d.index {
		t.Error("the view that was built does not have it")
	}
}
