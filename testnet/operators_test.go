//go:build guides

package testnet

import (
	"fmt"
	"path/filepath"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

// awaitStatus polls the network's status at one node until isExpected returns true.
func (n *network) awaitStatus(nodeName, description string, isExpected func(rows map[string]*apiv1.StatusRow) bool) {
	n.t.Helper()
	c, lastStatus := n.client(hubName, nodeName), ""
	defer func() {
		if n.t.Failed() {
			n.t.Logf("%s: the last status was%s", description, lastStatus)
		}
	}()
	n.waitUntil(description, func() bool {
		statuses, err := c.Status(n.ctx)
		if err != nil {
			return false
		}
		rows := map[string]*apiv1.StatusRow{}
		lastStatus = ""
		for _, row := range statuses {
			rows[row.Name] = row
			lastStatus += "\n" + row.Name + " " + row.Role + " " + strings.Join(row.Alarms, "; ")
		}
		return isExpected(rows)
	})
}

func hasAlarm(row *apiv1.StatusRow, text string) bool {
	return row != nil && strings.Contains(strings.Join(row.Alarms, "\n"), text)
}

func findLeader(rows map[string]*apiv1.StatusRow) string {
	for name, row := range rows {
		if row.Role == "leader" {
			return name
		}
	}
	return ""
}

// A node records its progress in the anchor directory, so that it can detect a rollback of its data.
func TestNodeWithFullAnchorDiskDoesNotLead(t *testing.T) {
	t.Parallel()
	var fullNode atomic.Pointer[string]
	n := startWithOptions(t, Options{Nodes: 3, Voters: 3, Tune: shortElections, Environment: func(name string) node.Environment {
		return node.Environment{Free: func(dir string) (uint64, error) {
			if fullName := fullNode.Load(); fullName != nil && *fullName == name && filepath.Base(dir) == "anchor" {
				return 4096, nil
			}
			return 1 << 40, nil
		}}
	}})
	leader := ""
	n.awaitStatus("n1", "a node leads", func(rows map[string]*apiv1.StatusRow) bool { leader = findLeader(rows); return leader != "" })
	fullNode.Store(&leader)
	n.awaitStatus("n1", "another node leads, and the status has the alarm", func(rows map[string]*apiv1.StatusRow) bool {
		return findLeader(rows) != "" && findLeader(rows) != leader && hasAlarm(rows[leader], "anchor is full: 4096 bytes are free")
	})
	fullNode.Store(nil)
	n.awaitStatus("n1", "the alarm has ended", func(rows map[string]*apiv1.StatusRow) bool { return len(rows[leader].Alarms) == 0 })
}

// startWithClocks starts a network, and returns a function that skews a node's clock.
func startWithClocks(t *testing.T, nodes int) (n *network, setClock func(name string, offset time.Duration)) {
	var clockOffsets sync.Map
	tune := func(cfg *config.Config) {
		shortElections(cfg)
		// Keep the wait short, because a node with a slow clock never sees its own commands applied.
		cfg.Limits.SubmitWait = 2 * time.Second
	}
	n = startWithOptions(t, Options{Nodes: nodes, Voters: nodes, Tune: tune, Environment: func(name string) node.Environment {
		return node.Environment{Now: func() time.Time {
			offset, _ := clockOffsets.LoadOrStore(name, time.Duration(0))
			return time.Now().Add(offset.(time.Duration))
		}}
	}})
	return n, func(name string, offset time.Duration) { clockOffsets.Store(name, offset) }
}

func TestLeaderWithWrongClockIsReplaced(t *testing.T) {
	t.Parallel()
	n, setClock := startWithClocks(t, 3)
	for _, offset := range []time.Duration{time.Hour, -time.Hour} {
		leader := ""
		n.awaitStatus("n1", "a node leads", func(rows map[string]*apiv1.StatusRow) bool { leader = findLeader(rows); return leader != "" })
		setClock(leader, offset)
		n.awaitStatus("n1", "another node leads, and the status shows whose clock is wrong", func(rows map[string]*apiv1.StatusRow) bool {
			return findLeader(rows) != "" && findLeader(rows) != leader && hasAlarm(rows[leader], "this node's clock is 1h0m0s")
		})
		for i, name := range n.runningNames() { // also through the node with the wrong clock
			if _, err := n.tryReport("member-1", name, risk.KindIP, fmt.Sprintf("203.0.%d.%d", 100+int(offset.Hours()), i)); err != nil {
				t.Errorf("a report through %s while the clock of %s is %s off: %v", name, leader, offset, err)
			}
		}
		setClock(leader, 0)
		n.awaitStatus("n1", "the alarm has ended", func(rows map[string]*apiv1.StatusRow) bool { return len(rows[leader].Alarms) == 0 })
	}
}

// With only two clocks, it is unknown which one is wrong, so the alarm mentions both nodes.
func TestClockSkewAlarmWithTwoNodes(t *testing.T) {
	t.Parallel()
	n, setClock := startWithClocks(t, 3)
	leader, other := "", ""
	n.awaitStatus("n1", "a node leads", func(rows map[string]*apiv1.StatusRow) bool { leader = findLeader(rows); return leader != "" })
	for _, name := range n.runningNames() {
		if name != leader {
			other = name
		}
	}
	for _, name := range n.runningNames() {
		if name != leader && name != other {
			n.must(n.Kill(name))
		}
	}
	setClock(leader, time.Hour)
	n.awaitStatus(leader, "the status names both", func(rows map[string]*apiv1.StatusRow) bool {
		return hasAlarm(rows[findLeader(rows)], "are 1h0m0s apart")
	})
	_, err := n.tryReport(n.institution(other), other, risk.KindIP, "203.0.113.7")
	if err == nil || !strings.Contains(err.Error(), "are 1h0m0s apart, and there is no third clock to compare them with") {
		t.Errorf("got %v, want a refusal because of the clocks", err)
	}
}

// A node's configuration may use another host name than the one registered with the network. The
// node must not be mistaken for a duplicate node.
func TestNodeWithAddressAliasCanLead(t *testing.T) {
	t.Parallel()
	n := startWithOptions(t, Options{Nodes: 3, Voters: 3, Tune: func(cfg *config.Config) {
		shortElections(cfg)
		cfg.Listen.Raft = strings.Replace(cfg.Listen.Raft, "127.0.0.1", "localhost", 1)
	}})
	firstLeader := ""
	n.awaitStatus("n1", "a node leads", func(rows map[string]*apiv1.StatusRow) bool { firstLeader = findLeader(rows); return firstLeader != "" })
	n.must(n.Kill(firstLeader))
	name := n.runningNames()[0]
	n.awaitStatus(name, "another node leads, and there is no alarm", func(rows map[string]*apiv1.StatusRow) bool {
		newLeader := findLeader(rows)
		return newLeader != "" && newLeader != firstLeader && len(rows[newLeader].Alarms) == 0
	})
	n.report(n.institution(name), name, risk.KindIP, "203.0.113.7")
}
