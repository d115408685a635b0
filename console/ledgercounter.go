package console

import (
	"context"
	"fmt"
	"maps"
	"slices"
	"sync"
	"time"

	"github.com/risknet/risknet/audit"
	"github.com/risknet/risknet/risk"
)

// leafReader reads ledger entries, called leaves. [audit.Log] implements it.
type leafReader interface {
	Checkpoint(ctx context.Context) (*audit.SignedCheckpoint, error)
	Leaves(ctx context.Context, from, size uint64, visit func(first uint64, leaves [][]byte) error) error
	Bodies(ctx context.Context, leaf uint64) ([]risk.Body, error)
	Close()
}

const (
	// leavesPerBundle is the number of leaves that a node sends in one bundle.
	leavesPerBundle = 256
	// maxBundles limits the bundles read in one step of a scan. The counts are updated after each
	// step.
	maxBundles = 8
	// targetStepDuration is the target duration of one step. A bundle of very large leaves can take
	// longer.
	targetStepDuration = 100 * time.Millisecond
	// maxStoredEvents limits each event slice in [ledgerCounts]. Further events are only counted.
	maxStoredEvents = 1000
)

// ledgerCounter counts the ledger entries since a given time. It reads backwards, because the
// newest entries matter most. The counts are cached, so later calls read only new leaves. Asking
// for a different start time resets the counts. It is safe for concurrent use.
type ledgerCounter struct {
	mu                       sync.Mutex
	sinceMs                  int64
	countedStart, countedEnd uint64 // half-open range of the counted leaves
	size                     uint64 // size of the ledger when last read; 0 until it is known
	isComplete               bool   // the backward scan has reached the start time
	counts                   ledgerCounts
	err                      error         // result of the last read
	readDone                 chan struct{} // closed when the current read ends; nil if idle
}

// ledgerCounts summarizes a range of leaves.
type ledgerCounts struct {
	oldestMs, newestMs int64 // times of the oldest and the newest leaf
	leafCount          uint64
	listings           map[listingKey]*listingCount
	stageChanges       []ledgerEvent       // applications, admissions and changes of stage
	rules              []ledgerEvent       // publications and changes of rule sets
	products           []ledgerEvent       // changes to product permits and to the product list
	decisions          []ledgerEvent       // the hub's decisions on complaints
	refused            []ledgerEvent       // commands that the network has refused
	undone             []ledgerEvent       // imports that were undone
	droppedEvents      uint64              // events dropped because a list was full
	days               map[int64]dayCounts // keyed by the start of the day in Unix ms
	weeks              map[reporterWeek]weekCounts
}

type dayCounts struct{ Accepted, Refused uint64 }

type listingKey struct {
	reporter risk.ID
	code     uint16 // 0 if there is no risk type
}

type listingCount struct{ Created, Lifted, Refused uint64 }

// ledgerEvent is a command that pages list individually rather than only count.
type ledgerEvent struct {
	leaf    uint64
	atMs    int64
	author  risk.ID
	params  risk.Params
	refusal risk.Refusal
}

func (c *ledgerCounts) add(index uint64, leaf *risk.Leaf, command *risk.Command) {
	c.leafCount++
	if c.oldestMs == 0 || leaf.At < c.oldestMs {
		c.oldestMs = leaf.At
	}
	c.newestMs = max(c.newestMs, leaf.At)
	if c.days == nil {
		c.days = map[int64]dayCounts{}
	}
	day := startOfDay(time.UnixMilli(leaf.At)).UnixMilli()
	if n := c.days[day]; leaf.Refusal == risk.Accepted {
		c.days[day] = dayCounts{n.Accepted + 1, n.Refused}
	} else {
		c.days[day] = dayCounts{n.Accepted, n.Refused + 1}
	}
	event := ledgerEvent{index, leaf.At, command.Author, command.Params, leaf.Refusal}
	if leaf.Refusal != risk.Accepted {
		c.addEvent(&c.refused, event)
		return
	}
	if answers, ok := command.Params.(*risk.AnswerComplaints); ok && hasAcceptedDecision(answers, leaf.Outcomes) {
		c.addEvent(&c.decisions, event)
	}
	switch command.Params.(type) {
	case *risk.Listings, *risk.AnswerComplaints: // answers to complaints can end listings, too
		c.addListings(leaf, command)
	case *risk.Undo:
		c.addListings(leaf, command)
		c.addEvent(&c.undone, event)
	case *risk.Admit, *risk.RecordApplication, *risk.ChangeStage, *risk.SetPurposes:
		c.addEvent(&c.stageChanges, event)
	case *risk.PublishRules, *risk.ActivateRules, *risk.RollbackRules, *risk.RestoreRules, *risk.SwitchRule, *risk.SetRulesStage:
		c.addEvent(&c.rules, event)
	case *risk.Permits, *risk.SetProducts:
		c.addEvent(&c.products, event)
	}
}

func (c *ledgerCounts) addListings(leaf *risk.Leaf, command *risk.Command) {
	code, reports := uint16(0), weekCounts{}
	for i, outcome := range leaf.Outcomes {
		if i < len(command.Items) && command.Items[i].Op != risk.ItemAddIdentifier { // an ItemAddIdentifier inherits the previous item's code
			code = command.Items[i].Code
		}
		key := listingKey{command.Author, code}
		if c.listings == nil {
			c.listings = map[listingKey]*listingCount{}
		}
		count := c.listings[key]
		if count == nil {
			count = &listingCount{}
			c.listings[key] = count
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
	c.addReports(reporterWeek{command.Author, startOfWeek(time.UnixMilli(leaf.At)).UnixMilli()}, reports)
}

func (c *ledgerCounts) addEvent(events *[]ledgerEvent, event ledgerEvent) {
	if len(*events) == maxStoredEvents {
		c.droppedEvents++
		return
	}
	*events = append(*events, event)
}

// merge adds the counts of another range of leaves.
func (c *ledgerCounts) merge(other *ledgerCounts) {
	if c.leafCount == 0 || other.oldestMs != 0 && other.oldestMs < c.oldestMs {
		c.oldestMs = other.oldestMs
	}
	c.newestMs = max(c.newestMs, other.newestMs)
	c.leafCount, c.droppedEvents = c.leafCount+other.leafCount, c.droppedEvents+other.droppedEvents
	if c.listings == nil {
		c.listings = map[listingKey]*listingCount{}
	}
	if c.days == nil {
		c.days = map[int64]dayCounts{}
	}
	for week, delta := range other.weeks {
		c.addReports(week, delta)
	}
	for day, delta := range other.days {
		c.days[day] = dayCounts{c.days[day].Accepted + delta.Accepted, c.days[day].Refused + delta.Refused}
	}
	for key, delta := range other.listings {
		sum := listingCount{}
		if current := c.listings[key]; current != nil {
			sum = *current
		}
		c.listings[key] = &listingCount{sum.Created + delta.Created, sum.Lifted + delta.Lifted, sum.Refused + delta.Refused}
	}
	for _, lists := range []struct{ into, from *[]ledgerEvent }{{&c.stageChanges, &other.stageChanges}, {&c.rules, &other.rules}, {&c.products, &other.products}, {&c.refused, &other.refused}, {&c.undone, &other.undone}, {&c.decisions, &other.decisions}} {
		for _, event := range *lists.from {
			c.addEvent(lists.into, event)
		}
	}
}

// clone returns a copy with the newest events first. Shallow copies of the maps suffice, because
// merge replaces their values instead of modifying them.
func (c *ledgerCounts) clone() ledgerCounts {
	result := *c
	result.listings, result.days, result.weeks = maps.Clone(c.listings), maps.Clone(c.days), maps.Clone(c.weeks)
	for _, list := range []*[]ledgerEvent{&result.stageChanges, &result.rules, &result.products, &result.refused, &result.undone, &result.decisions} {
		*list = slices.Clone(*list)
		slices.SortFunc(*list, func(a, b ledgerEvent) int { return int(int64(b.leaf) - int64(a.leaf)) })
	}
	return result
}

// counterState is a snapshot of the counts and of how far counting has progressed.
type counterState struct {
	ledgerCounts
	reachedOldest bool // counted back to the requested time
	reachedNewest bool // counted up to the newest leaf
	err           error
}

// startReading starts counting new leaves in the background, unless a read is already running.
// spawn must run its argument in a goroutine.
func (c *ledgerCounter) startReading(ctx context.Context, spawn func(func()), since int64, open func() (leafReader, error)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.sinceMs != since && c.readDone == nil {
		c.sinceMs, c.countedStart, c.countedEnd, c.isComplete, c.counts, c.err = since, 0, 0, false, ledgerCounts{}, nil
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

// waitForCounts waits up to timeout for a running read, then returns the counts since the given
// time.
func (c *ledgerCounter) waitForCounts(since int64, timeout time.Duration) counterState {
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
		return counterState{}
	}
	return counterState{c.counts.clone(), c.isComplete, c.size > 0 && c.countedEnd >= c.size, c.err}
}

// read extends the counted range, first forwards to the newest leaf, then backwards to c.sinceMs.
func (c *ledgerCounter) read(ctx context.Context, open func() (leafReader, error)) error {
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
	if c.size = checkpoint.Size; c.countedEnd == 0 {
		c.countedStart, c.countedEnd = checkpoint.Size, checkpoint.Size
	}
	c.mu.Unlock()
	for c.countedEnd < checkpoint.Size {
		to := min((c.countedEnd/leavesPerBundle+maxBundles)*leavesPerBundle, checkpoint.Size)
		if _, err := c.countRange(ctx, log, c.countedEnd, to); err != nil {
			return err
		}
	}
	for bundles := uint64(1); !c.isComplete; {
		start := time.Now()
		from := uint64(0)
		if endBundle := (c.countedStart + leavesPerBundle - 1) / leavesPerBundle; endBundle > bundles {
			from = (endBundle - bundles) * leavesPerBundle
		}
		hasOlder, err := c.countRange(ctx, log, from, c.countedStart)
		if err != nil {
			return err
		}
		c.mu.Lock()
		c.isComplete = hasOlder || from == 0
		c.mu.Unlock()
		if readTime := time.Since(start); c.isComplete {
			break
		} else if readTime > targetStepDuration {
			bundles = max(bundles/2, 1)
		} else if bundles = min(2*bundles, maxBundles); readTime < targetStepDuration/4 {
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
func (c *ledgerCounter) countRange(ctx context.Context, log leafReader, from, to uint64) (hasOlder bool, err error) {
	var counts ledgerCounts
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
		}
		return nil
	})
	if err != nil {
		return hasOlder, err
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	c.counts.merge(&counts)
	c.countedStart, c.countedEnd = min(c.countedStart, from), max(c.countedEnd, to)
	return hasOlder, nil
}
