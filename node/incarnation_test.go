package node

import (
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

// Each time a node loses its data, it begins a new incarnation, numbered by the clock. A raft server
// id consists of the node id and that number.
func TestServerIDOfALaterIncarnationIsRecognised(t *testing.T) {
	self, other := risk.ID{1}, risk.ID{2}
	now := time.UnixMilli(1_750_000_000_000)
	const number = 1_749_999_999_000
	current := incarnation{Node: self, Number: number}
	for name, test := range map[string]struct {
		server     string
		wantNumber uint64
		wantLater  bool
	}{
		"this incarnation":       {serverID(self, number), number, false},
		"an earlier one":         {serverID(self, number-1), number, false},
		"the first":              {serverID(self, 1), number, false},
		"a later one":            {serverID(self, number+500), uint64(now.UnixMilli()), true},
		"one ahead of the clock": {serverID(self, uint64(now.UnixMilli())+60_000), uint64(now.UnixMilli()) + 60_001, true},
		"an impossible number":   {serverID(self, uint64(now.Add(2*time.Hour).UnixMilli())), number, false},
		"another node":           {serverID(other, number+500), number, false},
		"no server id":           {"evil", number, false},
	} {
		got, later := laterIncarnation(test.server, current, now)
		if got.Number != test.wantNumber || later != test.wantLater {
			t.Errorf("%s: incarnation %d, %v; want %d, %v", name, got.Number, later, test.wantNumber, test.wantLater)
		}
	}
}
