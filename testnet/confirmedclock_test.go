//go:build guides

package testnet

import (
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
)

// All clocks jump together, so the followers confirm the leader's clock, and the leader theirs.
func TestConfirmedClocksDeleteOldNotesAtOnce(t *testing.T) {
	t.Parallel()
	var offset atomic.Int64
	now := func() time.Time { return time.Now().Add(time.Duration(offset.Load())) }
	n := startWithOptions(t, Options{Nodes: 3, Voters: 3,
		Environment: func(string) node.Environment { return node.Environment{Now: now} },
		Tune:        func(c *config.Config) { c.Journal.Keep = time.Hour }})
	names := []string{"n1", "n2", "n3"}
	awaitNotes := func(name, count string) {
		n.eventually(name+" has "+count+" notes in its journal", func() bool {
			return strings.Contains(n.metrics(name), "\nrisknet_journal_notes "+count+"\n")
		})
	}
	for _, name := range names {
		n.checkPhone(name, "T-1", "13800000001")
		awaitNotes(name, "1")
	}
	offset.Store(int64(8 * time.Hour))
	for _, name := range names {
		awaitNotes(name, "0")
	}
}
