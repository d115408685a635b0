package alarms

import (
	"fmt"
	"slices"
	"sync"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

// LastAlarms holds the alarms that each node last reported to the leader. If a node shuts down
// because of an alarm, the leader can still report the reason.
type LastAlarms struct {
	mu    sync.Mutex
	nodes map[risk.ID]lastStatus
}

type lastStatus struct {
	name   string
	alarms []string // from the last response
	isDown bool     // the last request failed
}

// RecordStatus records the result of a status request. status is nil if the node did not respond.
func (l *LastAlarms) RecordStatus(record *risk.NodeRecord, status *apiv1.NodeStatusResponse) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.nodes == nil {
		l.nodes = map[risk.ID]lastStatus{}
	}
	if status != nil {
		l.nodes[record.Node] = lastStatus{name: record.Name, alarms: status.Alarms}
		return
	}
	node := l.nodes[record.Node]
	node.isDown = true
	l.nodes[record.Node] = node
}

// RemoveOthers keeps the nodes in records and forgets all others.
func (l *LastAlarms) RemoveOthers(records []*risk.NodeRecord) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for id := range l.nodes {
		if !slices.ContainsFunc(records, func(r *risk.NodeRecord) bool { return r.Node == id }) {
			delete(l.nodes, id)
		}
	}
}

// Alarms returns the last known alarms of the nodes that are down.
func (l *LastAlarms) Alarms() (messages []string) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, node := range l.nodes {
		for _, alarm := range node.alarms {
			if node.isDown {
				messages = append(messages, fmt.Sprintf("%s does not answer, and said last: %s", node.name, alarm))
			}
		}
	}
	return messages
}
