package conflicts

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/node/inbox"
	"github.com/risknet/risknet/node/shared"
)

// Log stores each node's last step about each matter, such as one inbox entry or one exception. Two
// steps conflict if they differ, and neither node knew the other's step. Nodes of v0.3.0 neither
// write nor copy these records.
type Log struct {
	env   *env.Env
	inbox Inbox
	steps *shared.Set // the id of a record is the hash of the matter, "@", and the node's id
}

// change is what a call asks for.
type change struct {
	key     string // identifies the matter
	label   string // names the matter for a person
	value   string // the state that the call sets
	by      string // the person, if the call names one
	subject *apiv1.InboxEntry
}

// storedStep is the value of a record.
type storedStep struct {
	Label    string `json:"label"`
	Value    string `json:"value"`
	By       string `json:"by"`
	NodeName string `json:"node"`
	At       int64  `json:"at_ms"`
	Subject  []byte `json:"subject,omitempty"` // an encoded InboxEntry
	// Known has, by node id, the time of the last step about the matter that this node knew.
	Known map[string]int64 `json:"known,omitempty"`
}

const maxSteps = 200_000

// Open reads the log, and reports the conflicts that a crash has left without an entry.
func Open(e *env.Env, records *shared.Store, box Inbox) (l *Log, err error) {
	l = &Log{env: e, inbox: box}
	kind := shared.Kind{Name: "steps", MaxRecords: maxSteps, MaxBytes: 128 << 20}
	kind.TombstoneRetention, kind.OnChange = inbox.DoneRetention, l.reportConflicts
	if l.steps, err = records.Open(kind); err != nil {
		return nil, err
	}
	l.reportConflicts(slices.Collect(l.steps.All()))
	return l, nil
}

func matterID(key string) string { return fmt.Sprintf("%.16x", sha256.Sum256([]byte(key))) }

// findStep returns a node's last step about a matter, or nil.
func (l *Log) findStep(matter, node string) *storedStep {
	record, exists := l.steps.Get(matter + "@" + node)
	step := &storedStep{}
	if !exists || json.Unmarshal([]byte(record.Value), step) != nil {
		return nil
	}
	return step
}

// siblingIDs returns the ids of the institution's other nodes.
func (l *Log) siblingIDs() (ids []string) {
	siblings, _ := l.env.Siblings() // an unreadable state raises an alarm elsewhere
	for _, sibling := range siblings {
		ids = append(ids, sibling.Node.String())
	}
	return ids
}

// record runs a call, and stores its changes if the call succeeds.
func record[Request, Response any](
	ctx context.Context, l *Log, changes []change, call func(context.Context, Request) (Response, error), req Request,
) (Response, error) {
	if len(changes) == 0 {
		return call(ctx, req)
	}
	siblings := l.siblingIDs()
	if len(siblings) == 0 {
		return call(ctx, req)
	}
	// Read the other nodes' steps first. A step that arrives during the call was not known to it.
	l.steps.Refresh(ctx)
	known := make([]map[string]int64, len(changes))
	for i, c := range changes {
		known[i] = map[string]int64{}
		for _, node := range siblings {
			if step := l.findStep(matterID(c.key), node); step != nil {
				known[i][node] = step.At
			}
		}
	}
	response, err := call(ctx, req)
	if err != nil {
		return response, err
	}
	// If we crash here, the change is stored without its step, but it was not acknowledged.
	if err := l.save(l.env.Caller(ctx).Name, changes, known); err != nil {
		l.env.Log.Warn("a change was made, but a conflict with another node's change would go unnoticed", "error", err)
	}
	return response, nil
}

func (l *Log) save(caller string, changes []change, known []map[string]int64) error {
	return l.steps.Change(func() (records []shared.Record, err error) {
		now, node := l.env.Now().UnixMilli(), l.env.ID.String()
		for i, c := range changes {
			matter := matterID(c.key)
			step := storedStep{Label: c.label, Value: c.value, At: now, Known: known[i]}
			step.By, step.NodeName = cmp.Or(c.by, caller), l.env.Config.Name
			if last := l.findStep(matter, node); last != nil {
				step.At = max(now, last.At+1)
			}
			if step.Subject, err = c.subject.MarshalVT(); err != nil {
				return nil, err
			}
			value, err := json.Marshal(step)
			if err != nil {
				return nil, err
			}
			endsAt := now + inbox.DoneRetention.Milliseconds()
			records = append(records, shared.Record{ID: matter + "@" + node, Value: string(value), EndsAt: endsAt})
		}
		return records, nil
	})
}

// reportConflicts compares changed steps with the other nodes' steps about the same matters.
func (l *Log) reportConflicts(changed []shared.Record) {
	if len(changed) == 0 {
		return
	}
	nodes := append(l.siblingIDs(), l.env.ID.String())
	var errs []error
	for _, r := range changed {
		matter, node, _ := strings.Cut(r.ID, "@")
		step := l.findStep(matter, node)
		for _, otherNode := range nodes {
			other := l.findStep(matter, otherNode)
			if step == nil || other == nil || step.Value == other.Value {
				continue
			}
			if step.Known[otherNode] < other.At && other.Known[node] < step.At {
				errs = append(errs, l.report(step, other))
			}
		}
	}
	if err := errors.Join(errs...); err != nil {
		l.env.Log.Warn("cannot tell the inbox of conflicting steps; the next start tries again", "error", err)
	}
}

func (l *Log) report(a, b *storedStep) error {
	subject := &apiv1.InboxEntry{}
	if err := subject.UnmarshalVT(a.Subject); err != nil {
		return err
	}
	return Report(l.inbox, l.env.Now().UnixMilli(), subject, a.view(), b.view())
}

func (s *storedStep) view() *apiv1.ConflictingStep {
	return &apiv1.ConflictingStep{What: s.Label + ": " + s.Value, By: s.By, Node: s.NodeName, AtMs: s.At}
}
