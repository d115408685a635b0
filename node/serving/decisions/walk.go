package decisions

import (
	"bytes"
	"cmp"
	"context"
	"math"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/recordlog"
)

// Walk holds the parameters of [Archive.Walk], which reads one institution's stored answers in a
// time range. A stored answer is called a decision.
type Walk struct {
	Institution string
	From, To    int64 // Unix ms: From <= time < To
	// See is the visitor. It receives each decision, roughly newest first. The decisions'
	// Outcomes are not filled in.
	See func(*apiv1.Decision) error
	// More reports whether the walk should continue. It is called periodically, with the time back
	// to which all answers have been read.
	More func(since int64) bool

	sawOtherInstitution bool // set once the walk meets another institution's answer
}

const (
	// A walk proceeds backwards in short time windows, and can end only between two windows.
	// firstWindowMillis is the length of the first window.
	firstWindowMillis = int64(10_000)
	// maxWindowRecords is the maximum number of records in a window, unless the window is a single
	// millisecond. The limit is low so that a walk can end promptly even if the caller evaluates
	// thousands of rules, which takes 100 microseconds per decision.
	maxWindowRecords = 10_000
)

// LockWalk waits until no other walk is running. Walks are serialized to bound memory use, because
// each caller may collect data on a million payments. After releasing that data, the caller must
// call unlock.
func (a *Archive) LockWalk(ctx context.Context) (unlock func(), err error) {
	select {
	case a.walkSlot <- struct{}{}:
		return func() { <-a.walkSlot }, nil
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// Walk calls w.See for the answers that w selects. It goes backwards from w.To, and returns the
// time back to which it has read every stored answer. After a complete walk, that time is w.From,
// or the time of the oldest answer if w.From is zero. If w.More ended the walk early, the time is
// later.
func (a *Archive) Walk(ctx context.Context, w *Walk) (since int64, err error) {
	oldest := a.OldestTime()
	since = min(w.To, a.now()+dayMillis) // look a day ahead, in case the clock was set back
	institution := []byte(w.Institution)
	for width := firstWindowMillis; since > max(w.From, oldest); {
		from, recordCount := max(w.From, oldest, since-width), 0
		for since-from > 1 && a.hasTooManyRecords(ctx, from, since) {
			from = since - (since-from)/2
		}
		width = since - from
		for _, log := range []*recordlog.Log{a.logs.Advised, a.logs.Allowed} {
			var visitErr error
			err := log.Scan(ctx, from, since, func(_ string, _ int64, record []byte) bool {
				recordCount++
				var d *apiv1.Decision
				if bytes.Contains(record, institution) {
					d = a.decodeDecision(record)
				}
				if d != nil && d.Institution == w.Institution {
					visitErr = w.See(d)
				} else {
					w.sawOtherInstitution = w.sawOtherInstitution || isDecision(record)
				}
				return visitErr == nil
			})
			if err = cmp.Or(visitErr, err); err != nil {
				return since, err
			}
		}
		if since = from; !w.More(since) {
			return since, nil
		}
		if recordCount < maxWindowRecords/2 {
			width = min(2*width, dayMillis)
		}
	}
	if w.From == 0 && since > 0 {
		return min(since, oldest), nil
	}
	return w.From, nil
}

// hasTooManyRecords reports whether [from, to) holds more than maxWindowRecords. It counts without
// decoding, which is 20 times as fast.
func (a *Archive) hasTooManyRecords(ctx context.Context, from, to int64) bool {
	recordCount := 0
	for _, log := range []*recordlog.Log{a.logs.Advised, a.logs.Allowed} {
		// Walk will report the same error when it reads the records.
		_ = log.Scan(ctx, from, to, func(string, int64, []byte) bool {
			recordCount++
			return recordCount <= maxWindowRecords
		})
	}
	return recordCount > maxWindowRecords
}

// OldestTime returns the time of the oldest answer, or math.MaxInt64 if there is none.
func (a *Archive) OldestTime() int64 {
	oldest := int64(math.MaxInt64)
	for _, log := range []*recordlog.Log{a.logs.Advised, a.logs.Allowed} {
		_ = log.Flush() // after an error, older records can still be read
		if first := log.Stats().Oldest; first != 0 {
			oldest = min(oldest, first)
		}
	}
	return oldest
}

// CompleteSince returns the time from which all stored answers are still kept, in Unix
// milliseconds. It returns zero if no answer was ever removed.
func (a *Archive) CompleteSince() int64 {
	return max(a.logs.Allowed.CompleteSince(), a.logs.Advised.CompleteSince())
}

// CountMissing returns the number of answers that are missing between two times.
func (a *Archive) CountMissing(ctx context.Context, from, to int64) (uint64, error) {
	allowed, err := a.countMissing(ctx, a.logs.Allowed, from, to)
	if err != nil {
		return 0, err
	}
	advised, err := a.countMissing(ctx, a.logs.Advised, from, to)
	return allowed + advised, err
}

// Outcomes calls visit for each outcome that isWanted accepts, most recently recorded first. It
// stops when shouldContinue returns false. Call it after [Archive.Walk] with the same w. The
// isWanted function must accept only outcomes of payments that the walk visited.
func (a *Archive) Outcomes(ctx context.Context, w *Walk, shouldContinue func() bool, isWanted func(*apiv1.PaymentOutcome) bool, visit func(*apiv1.PaymentOutcome)) error {
	var lookupErr error
	read := func(_ string, _ int64, record []byte) bool {
		if !shouldContinue() {
			return false
		}
		o := readOutcome(record)
		if o == nil || !isWanted(o) {
			return true
		}
		if w.sawOtherInstitution { // skip outcomes of other institutions
			id, err := ParseID(o.DecisionId)
			if err != nil {
				return true
			}
			var d *apiv1.Decision
			if d, lookupErr = a.findByID(ctx, id, w.Institution); d == nil {
				return lookupErr == nil
			}
		}
		visit(o)
		return true
	}
	err := a.logs.Outcomes.Scan(ctx, w.From-dayMillis, math.MaxInt64, read)
	if err == nil && lookupErr == nil {
		err = a.logs.Findings.Scan(ctx, w.From-dayMillis, a.OutcomesSince(), read)
	}
	return cmp.Or(lookupErr, err)
}
