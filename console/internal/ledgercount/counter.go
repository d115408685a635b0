// Package ledgercount counts the newest entries of the ledger in the background, for the pages that
// show what happened in a period.
package ledgercount

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/risk"
)

const (
	// LeavesPerBundle is the number of leaves that a node sends in one bundle.
	LeavesPerBundle = 256
	// maxBundles limits the bundles read in one step of a scan. The counts are updated after each
	// step.
	maxBundles = 8
	// targetStepDuration is the target duration of one step. A bundle of very large leaves can take
	// longer.
	targetStepDuration = 100 * time.Millisecond
	// maxStoredEvents limits each event slice in [Counts]. Further events are only counted.
	maxStoredEvents = 1000
)

// Counter counts the ledger entries since a given time. It reads backwards, because the
// newest entries matter most. The counts are cached, so later calls read only new leaves. Asking
// for a different start time resets the counts. It is safe for concurrent use.
type Counter struct {
	Reporter risk.ID // if set, the counts have its uploads

	mu                       sync.Mutex
	sinceMs                  int64
	countedStart, countedEnd uint64 // half-open range of the counted leaves
	size                     uint64 // size of the ledger when last read; 0 until it is known
	isComplete               bool   // the backward scan has reached the start time
	counts                   Counts
	err                      error         // result of the last read
	readDone                 chan struct{} // closed when the current read ends; nil if idle
}

// Counts summarizes a range of leaves.
type Counts struct {
	OldestMs, NewestMs int64 // times of the oldest and the newest leaf
	LeafCount          uint64
	Listings           map[ListingKey]*ListingCount
	StageChanges       []Event             // applications, admissions and changes of stage
	Rules              []Event             // publications and changes of rule sets
	Products           []Event             // changes to product permits and to the product list
	Decisions          []Event             // the hub's decisions on complaints
	Refused            []Event             // commands that the network has refused
	Undone             []Event             // imports that were undone
	DroppedEvents      uint64              // events dropped because a list was full
	Days               map[int64]dayCounts // keyed by the start of the day in Unix ms
	Weeks              map[ReporterWeek]weekCounts

	commands    []Command // of Counter.Reporter; only appended to
	suspensions []suspension
}

type dayCounts struct{ Accepted, Refused uint64 }

type ListingKey struct {
	Reporter risk.ID
	Code     uint16 // 0 if there is no risk type
}

type ListingCount struct{ Created, Lifted, Refused uint64 }

// Event is a command that pages list individually rather than only count.
type Event struct {
	leaf    uint64
	AtMs    int64
	Author  risk.ID
	Params  risk.Params
	Refusal risk.Refusal
}

func (c *Counts) add(index uint64, leaf *risk.Leaf, command *risk.Command) {
	c.LeafCount++
	if c.OldestMs == 0 || leaf.At < c.OldestMs {
		c.OldestMs = leaf.At
	}
	c.NewestMs = max(c.NewestMs, leaf.At)
	if c.Days == nil {
		c.Days = map[int64]dayCounts{}
	}
	day := web.StartOfDay(time.UnixMilli(leaf.At)).UnixMilli()
	if n := c.Days[day]; leaf.Refusal == risk.Accepted {
		c.Days[day] = dayCounts{n.Accepted + 1, n.Refused}
	} else {
		c.Days[day] = dayCounts{n.Accepted, n.Refused + 1}
	}
	event := Event{index, leaf.At, command.Author, command.Params, leaf.Refusal}
	if leaf.Refusal != risk.Accepted {
		c.addEvent(&c.Refused, event)
		return
	}
	if answers, ok := command.Params.(*risk.AnswerComplaints); ok && hasAcceptedDecision(answers, leaf.Outcomes) {
		c.addEvent(&c.Decisions, event)
	}
	switch command.Params.(type) {
	case *risk.Listings, *risk.AnswerComplaints: // answers to complaints can end listings, too
		c.addListings(leaf, command)
	case *risk.Undo:
		c.addListings(leaf, command)
		c.addEvent(&c.Undone, event)
	case *risk.Admit, *risk.RecordApplication, *risk.ChangeStage, *risk.SetPurposes:
		c.addEvent(&c.StageChanges, event)
	case *risk.PublishRules, *risk.ActivateRules, *risk.RollbackRules, *risk.RestoreRules, *risk.SwitchRule, *risk.SetRulesStage:
		c.addEvent(&c.Rules, event)
	case *risk.Permits, *risk.SetProducts:
		c.addEvent(&c.Products, event)
	}
}

func (c *Counts) addListings(leaf *risk.Leaf, command *risk.Command) {
	var code uint16
	reports := weekCounts{}
	for i, outcome := range leaf.Outcomes {
		// An ItemAddIdentifier inherits the previous item's code.
		if i < len(command.Items) && command.Items[i].Op != risk.ItemAddIdentifier {
			code = command.Items[i].Code
		}
		key := ListingKey{command.Author, code}
		if c.Listings == nil {
			c.Listings = map[ListingKey]*ListingCount{}
		}
		count := c.Listings[key]
		if count == nil {
			count = &ListingCount{}
			c.Listings[key] = count
		}
		switch outcome.Status {
		case risk.Created, risk.CreatedAdditional:
			count.Created++
			reports.Reported++
		case risk.Lifted, risk.Erased, risk.StatusUndone:
			count.Lifted++
			if i < len(command.Items) && command.Items[i].Reason == risk.LiftWrongReport { // withdrawn as a false report
				reports.Errors++
			}
		case risk.Refused:
			count.Refused++
		}
	}
	c.addReports(ReporterWeek{command.Author, StartOfWeek(time.UnixMilli(leaf.At)).UnixMilli()}, reports)
}

func (c *Counts) addEvent(events *[]Event, event Event) {
	if len(*events) == maxStoredEvents {
		c.DroppedEvents++
		return
	}
	*events = append(*events, event)
}

// merge adds the counts of another range of leaves.
func (c *Counts) merge(other *Counts) {
	if c.LeafCount == 0 || other.OldestMs != 0 && other.OldestMs < c.OldestMs {
		c.OldestMs = other.OldestMs
	}
	c.NewestMs = max(c.NewestMs, other.NewestMs)
	c.LeafCount += other.LeafCount
	c.commands = append(c.commands, other.commands...)
	c.suspensions = append(c.suspensions, other.suspensions...)
	c.DroppedEvents += other.DroppedEvents
	if c.Listings == nil {
		c.Listings = map[ListingKey]*ListingCount{}
	}
	if c.Days == nil {
		c.Days = map[int64]dayCounts{}
	}
	for week, delta := range other.Weeks {
		c.addReports(week, delta)
	}
	for day, delta := range other.Days {
		c.Days[day] = dayCounts{c.Days[day].Accepted + delta.Accepted, c.Days[day].Refused + delta.Refused}
	}
	for key, delta := range other.Listings {
		sum := ListingCount{}
		if current := c.Listings[key]; current != nil {
			sum = *current
		}
		c.Listings[key] = &ListingCount{sum.Created + delta.Created, sum.Lifted + delta.Lifted, sum.Refused + delta.Refused}
	}
	for _, lists := range []struct{ into, from *[]Event }{
		{&c.StageChanges, &other.StageChanges},
		{&c.Rules, &other.Rules},
		{&c.Products, &other.Products},
		{&c.Refused, &other.Refused},
		{&c.Undone, &other.Undone},
		{&c.Decisions, &other.Decisions},
	} {
		for _, event := range *lists.from {
			c.addEvent(lists.into, event)
		}
	}
}

// clone returns a copy with the newest events first. Shallow copies of the maps suffice, because
// merge replaces their values instead of modifying them.
func (c *Counts) clone() Counts {
	result := *c
	result.Listings = maps.Clone(c.Listings)
	result.Days = maps.Clone(c.Days)
	result.Weeks = maps.Clone(c.Weeks)
	for _, list := range []*[]Event{
		&result.StageChanges, &result.Rules, &result.Products, &result.Refused, &result.Undone, &result.Decisions,
	} {
		*list = slices.Clone(*list)
		slices.SortFunc(*list, func(a, b Event) int { return int(int64(b.leaf) - int64(a.leaf)) })
	}
	return result
}

// State is a snapshot of the counts and of how far counting has progressed.
type State struct {
	Counts
	ReachedOldest bool // counted back to the requested time
	ReachedNewest bool // counted up to the newest leaf
	Err           error
}

// StartReading starts counting new leaves in the background, unless a read is already running.
// spawn must run its argument in a goroutine.
func (c *Counter) StartReading(ctx context.Context, spawn func(func()), since int64, open func() (web.LeafReader, error)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.sinceMs != since && c.readDone == nil {
		c.sinceMs = since
		c.countedStart = 0
		c.countedEnd = 0
		c.isComplete = false
		c.counts = Counts{}
		c.err = nil
	}
	if c.readDone == nil {
		done := make(chan struct{})
		c.readDone, c.size = done, 0
		spawn(func() {
			err := c.read(ctx, open)
			c.mu.Lock()
			defer c.mu.Unlock()
			c.err, c.readDone = err, nil
			close(done)
		})
	}
}

// WaitForCounts waits up to timeout for a running read, then returns the counts since the given
// time.
func (c *Counter) WaitForCounts(since int64, timeout time.Duration) State {
	c.mu.Lock()
	reading := c.readDone
	c.mu.Unlock()
	if reading != nil {
		select {
		case <-reading:
		case <-time.After(timeout):
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.sinceMs != since { // the counts cover a different period
		return State{}
	}
	return State{c.counts.clone(), c.isComplete, c.size > 0 && c.countedEnd >= c.size, c.err}
}

// read extends the counted range, first forwards to the newest leaf, then backwards to c.sinceMs.
func (c *Counter) read(ctx context.Context, open func() (web.LeafReader, error)) error {
	log, err := open()
	if err != nil {
		return err
	}
	defer log.Close()
	checkpoint, err := log.Checkpoint(ctx)
	if err != nil {
		return err
	}
	c.mu.Lock()
	c.size = checkpoint.Size
	if c.countedEnd == 0 {
		c.countedStart = checkpoint.Size
		c.countedEnd = checkpoint.Size
	}
	c.mu.Unlock()
	for c.countedEnd < checkpoint.Size {
		to := min((c.countedEnd/LeavesPerBundle+maxBundles)*LeavesPerBundle, checkpoint.Size)
		if _, err := c.countRange(ctx, log, c.countedEnd, to); err != nil {
			return err
		}
	}
	for bundles := uint64(1); !c.isComplete; {
		start := time.Now()
		from := uint64(0)
		if endBundle := (c.countedStart + LeavesPerBundle - 1) / LeavesPerBundle; endBundle > bundles {
			from = (endBundle - bundles) * LeavesPerBundle
		}
		hasOlder, err := c.countRange(ctx, log, from, c.countedStart)
		if err != nil {
			return err
		}
		c.mu.Lock()
		c.isComplete = hasOlder || from == 0
		c.mu.Unlock()
		if c.isComplete {
			break
		}
		readTime := time.Since(start)
		if readTime > targetStepDuration {
			bundles = max(bundles/2, 1)
		} else {
			bundles = min(2*bundles, maxBundles)
		}
		if readTime < targetStepDuration/4 {
			continue
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(time.Since(start)): // pause, so that other pages can use the node and the CPU
		}
	}
	return nil
}

// countRange counts a range of leaves and reports whether any is older than c.sinceMs. While a
// scan is running, only its goroutine writes c.countedStart and c.countedEnd, so that goroutine may
// read them without the lock.
func (c *Counter) countRange(ctx context.Context, log web.LeafReader, from, to uint64) (hasOlder bool, err error) {
	var counts Counts
	err = log.Leaves(ctx, from, to, func(first uint64, leaves [][]byte) error {
		for i, data := range leaves {
			leaf, err := risk.DecodeLeaf(data)
			if err != nil {
				return fmt.Errorf("leaf %d: %w", first+uint64(i), err)
			}
			if leaf.At < c.sinceMs {
				hasOlder = true
				continue
			}
			command, err := risk.DecodeCommand(leaf.Header)
			if err != nil {
				return fmt.Errorf("leaf %d: %w", first+uint64(i), err)
			}
			counts.add(first+uint64(i), leaf, command)
			if !c.Reporter.IsZero() {
				counts.addCommandOf(c.Reporter, first+uint64(i), leaf, command)
			}
		}
		return nil
	})
	if err != nil {
		return hasOlder, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counts.merge(&counts)
	c.countedStart = min(c.countedStart, from)
	c.countedEnd = max(c.countedEnd, to)
	return hasOlder, nil
}

// ReporterWeek identifies one institution and one week. Weeks start on Monday.
type ReporterWeek struct {
	Reporter risk.ID
	StartMs  int64
}

// weekCounts holds an institution's totals for one week. Reported counts its reported listings.
// Errors counts the listings that it withdrew as false reports.
type weekCounts struct{ Reported, Errors uint64 }

func StartOfWeek(t time.Time) time.Time {
	day := web.StartOfDay(t)
	return day.AddDate(0, 0, -(int(day.Weekday())+6)%7)
}

// IsHubDecision reports whether an answer to a complaint is the hub's ruling on it.
func IsHubDecision(a risk.ComplaintAnswer) bool {
	return a.Act == risk.Uphold || a.Act == risk.Amend || a.Act == risk.Overturn
}

// hasAcceptedDecision reports whether params contains a decision that the network accepted.
func hasAcceptedDecision(params *risk.AnswerComplaints, outcomes []risk.Outcome) bool {
	for i, a := range params.Answers {
		if IsHubDecision(a) && (i >= len(outcomes) || outcomes[i].Status != risk.Refused) {
			return true
		}
	}
	return false
}

func (c *Counts) addReports(week ReporterWeek, delta weekCounts) {
	if delta == (weekCounts{}) {
		return
	}
	if c.Weeks == nil {
		c.Weeks = map[ReporterWeek]weekCounts{}
	}
	c.Weeks[week] = weekCounts{c.Weeks[week].Reported + delta.Reported, c.Weeks[week].Errors + delta.Errors}
}
