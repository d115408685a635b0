// Package owncontrols tells the checker whether a node's copy of the institution's own controls, which are
// its rules, lists and exceptions, is missing or may be old.
//
// Package losses finds out whether they are missing. They may be old while any other node of the
// institution, a sibling, has given no copy since the start or for stale.max_age.
package owncontrols

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"sync"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/node/base/siblings"
	"github.com/risknet/risknet/node/controls/losses"
	"github.com/risknet/risknet/risk"
)

// Checker is the part of a [check.Checker] that a [Guard] uses.
type Checker interface {
	SetOwnControlsState(check.OwnControlsState)
	Age() time.Duration
}

// Guard follows the state of the own controls. It is safe for concurrent use.
type Guard struct {
	env       *env.Env
	checker   Checker
	steps     []*owndata.CopyStep
	startedAt time.Time
	maxLag    time.Duration

	mu       sync.Mutex
	loss     losses.Controls
	siblings []*sibling
}

// sibling is what the node has copied from another node of the institution.
type sibling struct {
	id   risk.ID
	name string
	// copiedAt has the start of the last complete copy of each step. It lacks the steps without a copy.
	copiedAt map[*owndata.CopyStep]time.Time
}

// New returns a Guard. All kinds of own data must have registered.
func New(e *env.Env, checker Checker) *Guard {
	g := &Guard{env: e, checker: checker, steps: e.OwnData.ControlSteps(), startedAt: e.Now()}
	g.maxLag = max(e.Config.Stale.MaxAge, 2*siblings.Interval)
	e.OwnData.OnCopied = g.recordCopy
	return g
}

// FindSiblings reads the node records. Call it before checks see a state in which they have changed.
func (g *Guard) FindSiblings() error {
	records, err := g.env.Siblings()
	if err != nil {
		return err
	}
	g.mu.Lock()
	defer g.mu.Unlock()
	var found []*sibling
	for _, record := range records {
		s := g.find(record.Node)
		if s == nil {
			s = g.newSibling(record)
		}
		found = append(found, s)
	}
	g.siblings = found
	g.publish()
	return nil
}

func (g *Guard) newSibling(record *risk.NodeRecord) *sibling {
	s := &sibling{id: record.Node, name: record.Name, copiedAt: map[*owndata.CopyStep]time.Time{}}
	if g.checker.Age() > g.env.Config.Stale.MaxAge {
		return s
	}
	// This node is up to date, so the sibling has only just joined, and has nothing yet.
	for _, step := range g.steps {
		s.copiedAt[step] = g.env.Now()
	}
	return s
}

// find requires g.mu. It returns nil for a node that is no sibling.
func (g *Guard) find(id risk.ID) *sibling {
	if i := slices.IndexFunc(g.siblings, func(s *sibling) bool { return s.id == id }); i >= 0 {
		return g.siblings[i]
	}
	return nil
}

func (g *Guard) recordCopy(step *owndata.CopyStep, from risk.ID, at time.Time) {
	g.mu.Lock()
	defer g.mu.Unlock()
	if s := g.find(from); s != nil && slices.Contains(g.steps, step) {
		s.copiedAt[step] = at
		g.publish()
	}
}

// SetLoss records what package losses has found.
func (g *Guard) SetLoss(loss losses.Controls) {
	g.mu.Lock()
	defer g.mu.Unlock()
	g.loss = loss
	g.publish()
}

// lastCopy returns the time up to which the node has all controls of a sibling. Without a copy, it returns
// the node's start and false.
func (g *Guard) lastCopy(s *sibling) (at time.Time, ok bool) {
	for i, step := range g.steps {
		copiedAt, isCopied := s.copiedAt[step]
		if !isCopied {
			return g.startedAt, false
		}
		if i == 0 || copiedAt.Before(at) {
			at = copiedAt
		}
	}
	return at, true
}

// always is a time before any check, whatever happens to the clock.
var always = time.Unix(0, 0)

// silentFrom returns the time from which a sibling counts as silent, unless it gives another copy.
func (g *Guard) silentFrom(s *sibling) time.Time {
	if at, ok := g.lastCopy(s); ok {
		return at.Add(g.maxLag)
	}
	return always
}

// publish requires g.mu.
func (g *Guard) publish() {
	state := check.OwnControlsState{AreMissing: g.loss.Lack != nil}
	for _, s := range g.siblings {
		if from := g.silentFrom(s); state.OldFrom.IsZero() || from.Before(state.OldFrom) {
			state.OldFrom = from
		}
	}
	if g.loss.MayBeOld {
		state.OldFrom = always
	}
	g.checker.SetOwnControlsState(state)
}

// Lack returns nil if the node has its own controls. Only the node's institution may read the error.
func (g *Guard) Lack() error {
	g.mu.Lock()
	defer g.mu.Unlock()
	return g.loss.Lack
}

// Lag returns the longest time for which a sibling has given no copy, or zero if there is no sibling.
func (g *Guard) Lag() (lag time.Duration) {
	g.mu.Lock()
	defer g.mu.Unlock()
	for _, s := range g.siblings {
		at, _ := g.lastCopy(s)
		lag = max(lag, g.env.Now().Sub(at))
	}
	return lag
}

// Status returns what only the node's institution may see.
func (g *Guard) Status() *apiv1.OwnControls {
	g.mu.Lock()
	defer g.mu.Unlock()
	decisions := &g.env.Config.Decisions
	status := &apiv1.OwnControls{
		Missing:   g.loss.Lack != nil,
		NoBackups: g.env.Config.Backup.Dir == "",
		NoEditors: len(g.env.Config.Editors) == 0,
		SharedSettings: map[string]string{
			"editors":           fmt.Sprint(slices.Sorted(slices.Values(g.env.Config.Editors))),
			"serves":            fmt.Sprint(slices.Sorted(slices.Values(g.env.Config.Serves))),
			"stale":             fmt.Sprint(g.env.Config.Stale),
			"dynamics":          fmt.Sprint(g.env.Config.Dynamics),
			"decisions.keep":    fmt.Sprint(decisions.Keep, decisions.KeepAllowed, decisions.AreStored()),
			"decisions.allowed": fmt.Sprint(decisions.Allowed),
		},
	}
	for _, s := range g.siblings {
		if !g.env.Now().Before(g.silentFrom(s)) {
			status.SilentNodes = append(status.SilentNodes, s.name)
		}
	}
	status.Old = g.loss.MayBeOld || len(status.SilentNodes) > 0
	return status
}

// Alarm returns an error while a sibling is silent. It does not reveal whether there are any own controls.
func (g *Guard) Alarm() error {
	silent := g.Status().SilentNodes
	if len(silent) == 0 {
		return nil
	}
	return alarmkind.ExceptionsOld.Errorf("the own exceptions may be old: this node has no recent copy from %s of its institution, so it may "+
		"lack their changes and payments, and its answers say so; start these nodes, check the connection to them, "+
		"or have the hub remove them. Behind NAT, record host names (docs/deploy/firewall.md)", strings.Join(silent, ", "))
}

// alarmDelay gives nodes that start together the time to find each other.
const alarmDelay = 5 * time.Second

// Run logs when the alarm begins and ends, until ctx is done.
func (g *Guard) Run(ctx context.Context) error {
	isRaised := false
	schedule := loop.Schedule{Pause: siblings.Interval}
	for range schedule.Rounds(ctx) {
		switch alarm := g.Alarm(); {
		case alarm != nil && !isRaised && g.Lag() >= alarmDelay:
			isRaised = true
			g.env.Log.Error("alarm", "error", alarm)
		case alarm == nil && isRaised:
			isRaised = false
			g.env.Log.Info("all other nodes of this institution answer; this node's own data are up to date")
		}
	}
	return nil
}
