package velocity

import (
	"os"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/unreadable"
)

// nodeWithSavedPayment returns a node, and the file that holds one payment by payer 1.
func nodeWithSavedPayment(t *testing.T) (node *testNode, path string) {
	node = newTestNode(t, 40)
	node.now = time.Now() // is compared with modification times
	node.restart()
	node.checkPayment(1, 1)
	node.log.Save()
	return node, node.log.path(1)
}

// completePass saves until the older files are due for removal.
func (node *testNode) completePass() {
	node.checkPayment(2, 2)
	for range maxSavesPerPass + 1 {
		node.log.Save()
	}
}

func TestReadErrorKeepsTheFileForTheNextStart(t *testing.T) {
	node, path := nodeWithSavedPayment(t)
	restore := unreadable.File(t, path)
	node.restart()
	node.completePass()
	restore()
	node.restart()
	if count, _ := node.checkPayment(1, 3); count != 1 {
		t.Errorf("got %d earlier payments, want 1", count)
	}
}

func TestReadErrorDoesNotKeepTheFileForever(t *testing.T) {
	node, path := nodeWithSavedPayment(t)
	unreadable.File(t, path)
	node.restart()
	node.completePass()
	node.now = node.now.Add(maxFileAge + time.Hour)
	node.completePass()
	if _, err := os.Lstat(path); err == nil {
		t.Error("the expired file is still there")
	}
}

func TestReadErrorStopsARestore(t *testing.T) {
	node, path := nodeWithSavedPayment(t)
	restore := unreadable.File(t, path)
	if err := node.log.restore(t.TempDir()); err == nil {
		t.Error("the restore left out the unread counters")
	}
	restore()
}
