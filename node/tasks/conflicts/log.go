package conflicts

import (
	"cmp"
	"context"
	"crypto/sha256"
	"encoding/json"
	"errors"
	"fmt"
	"math"
	"slices"
	"strings"

	"google.golang.org/grpc/metadata"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem/readiness"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
	"github.com/risknet/risknet/node/tasks/inbox"
	"github.com/risknet/risknet/risk"
)

// Log stores each node's last step about each matter, such as one inbox entry or one exception. Two
// steps conflict if they differ, and neither node knew the other's step.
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
	class   class
	// isIgnoredWhenConnected marks a change that conflicts only with steps of nodes that are down. The
	// matter is then too broad to compare steps that merely happen at the same moment.
	isIgnoredWhenConnected bool
}

// class says with which other steps about its matter a step conflicts. A step with the empty class sets
// a state, and conflicts with steps that have another value.
type class string

const (
	setsWhole class = "whole"    // with all steps, because its value omits the content of the list or draft
	addsItems class = "addition" // with all steps except additions
)

// storedStep is the value of a record.
type storedStep struct {
	Label    string `json:"label"`
	Value    string `json:"value"`
	By       string `json:"by"`
	NodeName string `json:"node"`
	At       int64  `json:"at_ms"`
	Subject  []byte `json:"subject,omitempty"` // an encoded InboxEntry
	Class    class  `json:"class,omitempty"`
	// Base is, for an addition, the node's last step that was no addition. It may be nil.
	Base *storedStep `json:"base,omitempty"`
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

// siblings returns the institution's other nodes.
func (l *Log) siblings() []*risk.NodeRecord {
	siblings, _ := l.env.Siblings() // an unreadable state raises an alarm elsewhere
	return siblings
}

// record runs a call, and stores its changes if the call succeeds.
func record[Request, Response any](
	ctx context.Context, l *Log, changes []change, call func(context.Context, Request) (Response, error), req Request,
) (Response, error) {
	// A repeated change is a step of the node that accepted it first. Its author has not seen this node's steps.
	isRepeated := len(metadata.ValueFromIncomingContext(ctx, readiness.RepeatedHeader)) > 0
	if len(changes) == 0 || len(l.siblings()) == 0 || isRepeated {
		return call(ctx, req)
	}
	// Read the other nodes' steps first. A step that arrives during the call was not known to it.
	l.steps.Refresh(ctx)
	steps := l.newSteps(changes)
	response, err := call(ctx, req)
	if err != nil {
		return response, err
	}
	// If we crash here, the change is stored without its step, but it was not acknowledged.
	l.save(l.env.Caller(ctx).Name, steps)
	return response, nil
}

// RecordEvents records that events which only this node has seen have opened inbox entries. Such an
// event replaces the result that a colleague has entered at another node.
func (l *Log) RecordEvents(entryIDs []string) {
	var changes []change
	for _, id := range entryIDs {
		changes = append(changes, set("entry "+id, "new event")...)
	}
	l.save("", l.newSteps(changes))
}

// newStep is a change, with the steps of other nodes that this node knew before it made the change.
type newStep struct {
	change
	known map[string]int64
}

// newSteps returns the steps for changes. It leaves out changes that can conflict with no other node.
func (l *Log) newSteps(changes []change) (steps []newStep) {
	siblings := l.siblings()
	for _, c := range changes {
		known, canConflict := map[string]int64{}, false
		for _, sibling := range siblings {
			node := sibling.Node.String()
			if c.isIgnoredWhenConnected && !l.env.DownSiblings.Has(sibling) {
				known[node] = math.MaxInt64
				continue
			}
			canConflict = true
			if step := l.findStep(matterID(c.key), node); step != nil {
				known[node] = step.At
			}
		}
		if canConflict {
			steps = append(steps, newStep{c, known})
		}
	}
	return steps
}

// save stores steps. It only logs a failure, because the changes have been made.
func (l *Log) save(caller string, steps []newStep) {
	if len(steps) == 0 {
		return
	}
	err := l.steps.Change(func() (records []shared.Record, err error) {
		now, node := l.env.Now().UnixMilli(), l.env.ID.String()
		for _, c := range steps {
			matter := matterID(c.key)
			step := storedStep{Label: c.label, Value: c.value, Class: c.class, At: now, Known: c.known}
			step.By, step.NodeName = cmp.Or(c.by, caller), l.env.Config.Name
			if last := l.findStep(matter, node); last != nil {
				step.At = max(now, last.At+1)
				if c.class == addsItems {
					step.Base = last.lastNonAddition()
				}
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
	if err != nil {
		l.env.Log.Warn("a change was made, but a conflict with another node's change would go unnoticed", "error", err)
	}
}

// lastNonAddition returns the step itself, or the base of an addition. It may return nil.
func (s *storedStep) lastNonAddition() *storedStep {
	if s.Class == addsItems {
		return s.Base
	}
	return s
}

// findConflict compares the last steps of two nodes about one matter, and returns the pair that
// conflicts. It returns nil if there is none.
func findConflict(a, b *storedStep, nodeA, nodeB string) *[2]*storedStep {
	baseA, baseB := a.lastNonAddition(), b.lastNonAddition()
	for _, pair := range [][2]*storedStep{{baseA, baseB}, {baseA, b}, {a, baseB}} {
		x, y := pair[0], pair[1]
		if x == nil || y == nil || x.Value == y.Value && x.Class != setsWhole {
			continue
		}
		if x.Known[nodeB] < y.At && y.Known[nodeA] < x.At {
			return &pair
		}
	}
	return nil
}

// reportConflicts compares changed steps with the other nodes' steps about the same matters.
func (l *Log) reportConflicts(changed []shared.Record) {
	if len(changed) == 0 {
		return
	}
	nodes := []string{l.env.ID.String()}
	for _, sibling := range l.siblings() {
		nodes = append(nodes, sibling.Node.String())
	}
	var errs []error
	for _, r := range changed {
		matter, node, _ := strings.Cut(r.ID, "@")
		step := l.findStep(matter, node)
		for _, otherNode := range nodes {
			other := l.findStep(matter, otherNode)
			if step == nil || other == nil || otherNode == node {
				continue
			}
			if pair := findConflict(step, other, node, otherNode); pair != nil {
				errs = append(errs, l.report(pair[0], pair[1]))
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
