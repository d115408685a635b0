package node

import (
	"errors"
	"sync/atomic"
	"time"
)

// siblingLeadTime exceeds the ten seconds for which raft may pause replication to a node that was away.
const siblingLeadTime = 12 * time.Second

var errSiblingKnowsMore = errors.New("not ready: another node of this institution has ledger entries that this node lacks")

// siblingLead tracks ledger entries that a sibling has, and that this node lacks. Only one goroutine may call record.
type siblingLead struct {
	size  uint64    // of the sibling's ledger, when this node first lacked some of it
	since time.Time // when that was
	// wantedSize is the ledger size below which this node leaves the payments to a sibling.
	wantedSize atomic.Uint64
}

// record takes the longest ledger among the siblings that could take the payments, or zero. A sibling's restart
// does not restart the wait, because its ledger does not shrink.
func (l *siblingLead) record(ownSize, siblingSize uint64, now time.Time) {
	if ownSize >= l.size {
		l.size, l.since = siblingSize, now
	}
	if now.Sub(l.since).Abs() < siblingLeadTime {
		siblingSize = 0
	}
	l.wantedSize.Store(min(l.size, siblingSize))
}
