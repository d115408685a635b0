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

// leafReader reads the ledger for the page of today and for the search. [audit.Log] implements it.
type leafReader interface {
	Checkpoint(ctx context.Context) (*audit.Signed, error)
	Leaves(ctx context.Context, from, size uint64, visit func(first uint64, leaves [][]byte) error) error
	Bodies(ctx context.Context, leaf uint64) ([]risk.Body, error)
	Close()
}

const (
	// bundleLeaves is the number of leaves (entries of the ledger) that a node sends at a time.
	bundleLeaves = 256
	// maxBundles is the largest number of bundles that are read in one step. Pages see new counts
	// after each step.
	maxBundles = 8
	// maxBusyTime is the longest time for which the ledger should be read without a pause. A single
	// bundle can take longer, because a large import has the outcomes of a hundred thousand
	// listings.
	maxBusyTime = 100 * time.Millisecond
	// maxListedEvents is the largest number of commands in each list of [ledgerCounts]. Further
	// commands are only counted.
	maxListedEvents = 1000
)

// ledgerCounter counts the entries of the ledger since a given time. It reads backwards from the
// newest leaf, because the newest entries matter most. The counts stay in memory, so that later
// pages read only new leaves. If a page asks for another period, all counts begin again. It is safe
// for concurrent use.
type ledgerCounter struct {
	mu                       sync.Mutex
	since                    int64
	firstCounted, endCounted uint64 // the counted leaves: from firstCounted up to endCounted-1
	size                     uint64 // size of the ledger when last read; 0 until it is known
	isComplete               bool   // all leaves of the period up to endCounted are counted
	counts                   ledgerCounts
	err                      error         // error of the last reading
	reading                  chan struct{} // closed when reading ends; nil if nothing is being read
}

// ledgerCounts has the counts of a range of leaves.
type ledgerCounts struct {
	oldest, newest int64 // times of the oldest and the newest leaf
	leaves         uint64
	listings       map[listingKey]*listingCount
	moves          []ledgerEvent        // applications, admissions and changes of stage
	rules          []ledgerEvent        // publications and changes of rule sets
	products       []ledgerEvent        // the hub's decisions on products, and lists of products
	decided        []ledgerEvent        // the hub's decisions on complaints
	refused        []ledgerEvent        // commands that the network has refused
	undone         []ledgerEvent        // imports that were taken back
	leftOut        uint64               // number of events for which a list had no space
	days           map[int64]dayEntries // entries of each day, by its beginning in Unix ms
	weeks          map[reporterWeek]weekReports
}

// dayEntries counts the entries of a day.
type dayEntries struct{ Accepted, Refused uint64 }

type listingKey struct {
	reporter risk.ID
	code     uint16 // 0 if there is no risk type
}

type listingCount struct{ Created, Lifted, Refused uint64 }

// ledgerEvent is a command that has its own row on a page, while listings are only counted.
type ledgerEvent struct {
	leaf    uint64
	at      int64
	author  risk.ID
	params  risk.Params
	refusal risk.Refusal
}

func (c *ledgerCounts) add(index uint64, leaf *risk.Leaf, command *risk.Command) {
	c.leaves++
	if c.oldest == 0 || leaf.At < c.oldest {
		c.oldest = leaf.At
	}
	c.newest = max(c.newest, leaf.At)
	if c.days == nil {
		c.days = map[int64]dayEntries{}
	}
	day := dayOf(time.UnixMilli(leaf.At)).UnixMilli()
	if n := c.days[day]; leaf.Refusal == risk.Accepted {
		c.days[day] = dayEntries{n.Accepted + 1, n.Refused}
	} else {
		c.days[day] = dayEntries{n.Accepted, n.Refused + 1}
	}
	event := ledgerEvent{index, leaf.At, command.Author, command.Params, leaf.Refusal}
	if leaf.Refusal != risk.Accepted {
		c.addEvent(&c.refused, event)
		return
	}
	if answers, ok := command.Params.(*risk.AnswerComplaints); ok && hasAcceptedDecision(answers, leaf.Outcomes) {
		c.addEvent(&c.decided, event)
	}
	switch command.Params.(type) {
	case *risk.Listings, *risk.AnswerComplaints: // answers to complaints can end listings, too
		c.addListings(leaf, command)
	case *risk.Undo:
		c.addListings(leaf, command)
		c.addEvent(&c.undone, event)
	case *risk.Admit, *risk.Apply, *risk.Advance, *risk.SetPurposes:
		c.addEvent(&c.moves, event)
	case *risk.PublishRules, *risk.ActivateRules, *risk.RollbackRules, *risk.RestoreRules, *risk.SwitchRule, *risk.StageRules:
		c.addEvent(&c.rules, event)
	case *risk.Permits, *risk.SetProducts:
		c.addEvent(&c.products, event)
	}
}

func (c *ledgerCounts) addListings(leaf *risk.Leaf, command *risk.Command) {
	code, reports := uint16(0), weekReports{}
	for i, outcome := range leaf.Outcomes {
		if i < len(command.Items) && command.Items[i].Op != risk.ItemAlso { // further identifiers of a case have its code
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
		case risk.Created, risk.CreatedBeside:
			count.Created++
			reports.Reported++
		case risk.Lifted, risk.Erased, risk.StatusUndone:
			count.Lifted++
			if i < len(command.Items) && command.Items[i].Reason == risk.LiftError {
				reports.Errors++
			}
		case risk.Refused:
			count.Refused++
		}
	}
	c.addReports(reporterWeek{command.Author, mondayOf(time.UnixMilli(leaf.At)).UnixMilli()}, reports)
}

func (c *ledgerCounts) addEvent(events *[]ledgerEvent, event ledgerEvent) {
	if len(*events) == maxListedEvents {
		c.leftOut++
		return
	}
	*events = append(*events, event)
}

// merge adds the counts of another range of leaves.
func (c *ledgerCounts) merge(other *ledgerCounts) {
	if c.leaves == 0 || other.oldest != 0 && other.oldest < c.oldest {
		c.oldest = other.oldest
	}
	c.newest = max(c.newest, other.newest)
	c.leaves, c.leftOut = c.leaves+other.leaves, c.leftOut+other.leftOut
	if c.listings == nil {
		c.listings = map[listingKey]*listingCount{}
	}
	if c.days == nil {
		c.days = map[int64]dayEntries{}
	}
	for week, added := range other.weeks {
		c.addReports(week, added)
	}
	for day, added := range other.days {
		c.days[day] = dayEntries{c.days[day].Accepted + added.Accepted, c.days[day].Refused + added.Refused}
	}
	for key, added := range other.listings {
		sum := listingCount{}
		if current := c.listings[key]; current != nil {
			sum = *current
		}
		c.listings[key] = &listingCount{sum.Created + added.Created, sum.Lifted + added.Lifted, sum.Refused + added.Refused}
	}
	for _, part := range []struct{ into, from *[]ledgerEvent }{{&c.moves, &other.moves}, {&c.rules, &other.rules}, {&c.products, &other.products}, {&c.refused, &other.refused}, {&c.undone, &other.undone}, {&c.decided, &other.decided}} {
		for _, event := range *part.from {
			c.addEvent(part.into, event)
		}
	}
}

// clone returns a copy for a page, with the newest events first. Copies of the maps are enough,
// because their counts are replaced and never changed.
func (c *ledgerCounts) clone() ledgerCounts {
	copied := *c
	copied.listings, copied.days, copied.weeks = maps.Clone(c.listings), maps.Clone(c.days), maps.Clone(c.weeks)
	for _, list := range []*[]ledgerEvent{&copied.moves, &copied.rules, &copied.products, &copied.refused, &copied.undone, &copied.decided} {
		*list = slices.Clone(*list)
		slices.SortFunc(*list, func(a, b ledgerEvent) int { return int(int64(b.leaf) - int64(a.leaf)) })
	}
	return copied
}

// counterState has the counts, and how complete they are.
type counterState struct {
	ledgerCounts
	hasOldest bool // counted back to the requested time
	hasNewest bool // counted up to the newest leaf
	err       error
}

// startReading starts to read new leaves, unless they are already being read. The function run must
// start its argument in a goroutine.
func (c *ledgerCounter) startReading(ctx context.Context, run func(func()), since int64, open func() (leafReader, error)) {
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.since != since && c.reading == nil {
		c.since, c.firstCounted, c.endCounted, c.isComplete, c.counts, c.err = since, 0, 0, false, ledgerCounts{}, nil
	}
	if c.reading == nil {
		ended := make(chan struct{})
		c.reading, c.size = ended, 0
		run(func() {
			err := c.read(ctx, open)
			c.mu.Lock()
			defer c.mu.Unlock()
			c.err, c.reading = err, nil
			close(ended)
		})
	}
}

// waitForCounts returns the counts since a given time. If leaves are still being read, it first
// waits for them, but no longer than wait.
func (c *ledgerCounter) waitForCounts(since int64, wait time.Duration) counterState {
	c.mu.Lock()
	reading := c.reading
	c.mu.Unlock()
	if reading != nil {
		select {
		case <-reading:
		case <-time.After(wait):
		}
	}
	c.mu.Lock()
	defer c.mu.Unlock()
	if c.since != since { // the counts are for another time
		return counterState{}
	}
	return counterState{c.counts.clone(), c.isComplete, c.size > 0 && c.endCounted >= c.size, c.err}
}

// read counts the leaves up to the newest one, and then goes backwards to the time c.since.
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
	if c.size = checkpoint.Size; c.endCounted == 0 {
		c.firstCounted, c.endCounted = checkpoint.Size, checkpoint.Size
	}
	c.mu.Unlock()
	for c.endCounted < checkpoint.Size {
		to := min((c.endCounted/bundleLeaves+maxBundles)*bundleLeaves, checkpoint.Size)
		if _, err := c.countRange(ctx, log, c.endCounted, to); err != nil {
			return err
		}
	}
	for bundles := uint64(1); !c.isComplete; {
		start := time.Now()
		from := uint64(0)
		if last := (c.firstCounted + bundleLeaves - 1) / bundleLeaves; last > bundles {
			from = (last - bundles) * bundleLeaves
		}
		hasOlder, err := c.countRange(ctx, log, from, c.firstCounted)
		if err != nil {
			return err
		}
		c.mu.Lock()
		c.isComplete = hasOlder || from == 0
		c.mu.Unlock()
		if readTime := time.Since(start); c.isComplete {
			break
		} else if readTime > maxBusyTime {
			bundles = max(bundles/2, 1)
		} else if bundles = min(2*bundles, maxBundles); readTime < maxBusyTime/4 {
			continue
		}
		select {
		case <-ctx.Done():
			return ctx.Err()
		case <-time.After(time.Since(start)): // other pages need the node and this machine too
		}
	}
	return nil
}

// countRange counts a range of leaves, and reports whether one of them is older than c.since. No
// other goroutine changes c.firstCounted and c.endCounted meanwhile, so countRange can read them
// without the lock.
func (c *ledgerCounter) countRange(ctx context.Context, log leafReader, from, to uint64) (hasOlder bool, err error) {
	var counts ledgerCounts
	err = log.Leaves(ctx, from, to, func(first uint64, leaves [][]byte) error {
		for i, data := range leaves {
			leaf, err := risk.DecodeLeaf(data)
			if err != nil {
				return fmt.Errorf("leaf %d: %w", first+uint64(i), err)
			}
			if leaf.At < c.since {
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
	c.firstCounted, c.endCounted = min(c.firstCounted, from), max(c.endCounted, to)
	return hasOlder, nil
}
