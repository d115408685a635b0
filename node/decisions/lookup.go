package decisions

import (
	"cmp"
	"context"
	"encoding/binary"
	"math"
	"runtime"
	"slices"
	"strings"
	"sync"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/recordlog"
)

// Archive finds the decisions that one node has stored. A decision is an answer to a check, with the
// data that led to it. Callers name an institution, and get only the answers to this institution.
type Archive struct {
	logs *Logs
	node string // name of the node
	now  func() int64
	// namesPerson reports whether a text contains the phone, card or another number of a person.
	namesPerson func(string) bool
	// OnFinding is called if an outcome is a finding about a payment, such as confirmed_fraud, and not only
	// the result of its authorization. D is the last answer about the payment, without this outcome. OnFinding may be nil.
	OnFinding func(d *apiv1.Decision, result string)

	reportLock sync.Mutex    // prevents recording an outcome twice
	searches   chan struct{} // its capacity limits the searches at a time
	walks      chan struct{} // allows one call of Walk at a time
}

// NewArchive returns an archive for the logs of a node. now returns the time in Unix milliseconds.
func NewArchive(logs *Logs, node string, now func() int64, namesPerson func(string) bool) *Archive {
	return &Archive{logs: logs, node: node, now: now, namesPerson: namesPerson, walks: make(chan struct{}, 1),
		searches: make(chan struct{}, max(1, runtime.GOMAXPROCS(0)/2))} // leaves processors for checks
}

// NotKeptError is the error about a decision that cannot be found. Its text has the possible
// reason.
type NotKeptError struct{ text string }

func (e *NotKeptError) Error() string { return e.text }

const (
	// maxWork is the maximum work of a call of List, in units. Skipping a record that cannot match is one
	// unit. All units together take some tens of milliseconds.
	maxWork = 100_000
	// readWork is the number of units for decoding a record.
	readWork = 20
	// A search by time reads one short period (slice) after the other. maxSliceWork is the maximum
	// work for a slice.
	maxSliceWork = 20_000
	// firstSliceMillis is the length of the first slice in milliseconds.
	firstSliceMillis = int64(16)
	// maxRecordsPerKey is the maximum number of records to read for one key. If a key has more, the
	// search reads all records by time instead.
	maxRecordsPerKey = 2_000
)

// Get returns a decision by its id.
func (a *Archive) Get(ctx context.Context, id ID, institution string) (*apiv1.Decision, error) {
	d, err := a.findByID(ctx, id, institution)
	if err == nil && d == nil {
		err = a.notKeptError(ctx, newGapReader(id.Time()), id.Time(), "id: no answer of this id is kept")
	}
	if err != nil {
		return nil, err
	}
	return d, a.addOutcomes(ctx, d)
}

func (a *Archive) findByID(ctx context.Context, id ID, institution string) (found *apiv1.Decision, err error) {
	text := id.String()
	for _, log := range []*recordlog.Log{a.logs.Advised, a.logs.Allowed} {
		err := log.FindBetween(ctx, id.Key(), id.Time(), id.Time()+1, func(_ recordlog.Position, _ int64, record []byte) bool {
			if d := a.decodeDecision(record); d != nil && d.Id == text && d.Institution == institution {
				found = d
			}
			return found == nil
		})
		if err != nil || found != nil {
			return found, err
		}
	}
	return nil, nil
}

// notKeptError returns an error with a message and the possible reason why an answer is missing. at
// is the time of the answer.
func (a *Archive) notKeptError(ctx context.Context, gaps gapReader, at int64, message string) error {
	reason := ""
	lost, err := gaps.countMissing(ctx, a.logs.Advised, at, at+1)
	if err != nil {
		return err
	}
	switch leftOut, err := gaps.countMissing(ctx, a.logs.Allowed, at, at+1); {
	case err != nil:
		return err
	case lost > 0:
		reason = "; it may be lost: the disk of this node had no space then, or was too slow"
	case leftOut > 0:
		reason = "; it may have been an answer of allow: this node was too busy then to store all of them"
	default:
		kept := &apiv1.ListDecisionsResponse{AllowedFromMs: keptFrom(a.logs.Allowed), AdvisedFromMs: keptFrom(a.logs.Advised)}
		if at < a.KeptFrom() {
			reason = "; it may be too old: " + kept.KeptSince(apiv1.Moment)
		}
	}
	return &NotKeptError{message + reason}
}

// decodeDecision decodes a decision, and sets the fields that follow from its id. It returns nil
// for other records.
func (a *Archive) decodeDecision(record []byte) *apiv1.Decision {
	d, err := ReadDecision(record)
	if err != nil || d == nil {
		return nil // a later version has written the record
	}
	id, err := ParseID(d.Answer.GetDecisionId())
	if err != nil {
		return nil
	}
	d.Id, d.AtMs, d.Node = id.String(), id.Time(), a.node
	return d
}

// keptFrom returns the time since which a log still has its answers. The time is zero if the log has
// removed no answers yet.
func keptFrom(log *recordlog.Log) int64 {
	if s := log.Stats(); s.HasRemoved {
		return s.Oldest
	}
	return 0
}

// countMissing returns the number of answers that a log lacks between two times.
func (a *Archive) countMissing(ctx context.Context, log *recordlog.Log, from, to int64) (uint64, error) {
	return newGapReader(from).countMissing(ctx, log, from, to)
}

// List returns a page of an institution's decisions.
func (a *Archive) List(ctx context.Context, f *Filter) (*apiv1.ListDecisionsResponse, error) {
	select {
	case a.searches <- struct{}{}:
		defer func() { <-a.searches }()
	case <-ctx.Done():
		return nil, ctx.Err()
	}
	s := &search{Filter: f, archive: a, logs: []*recordlog.Log{a.logs.Advised}, work: maxWork}
	if f.includesAllowed() {
		s.logs = append(s.logs, a.logs.Allowed)
	}
	var isComplete bool
	var err error
	switch {
	case f.transaction != "":
		isComplete, err = s.findByKey(ctx, TransactionKey(f.transaction), s.from, s.to)
		s.sort()
	case f.req.Outcome != "" && f.req.Outcome != noOutcome:
		isComplete, err = s.findByOutcome(ctx)
	}
	if !isComplete && err == nil {
		s.found, s.next, s.work = nil, "", maxWork
		err = s.findNewestFirst(ctx)
	}
	if err != nil {
		return nil, err
	}
	response := &apiv1.ListDecisionsResponse{Decisions: s.found, Next: s.next, AdvisedFromMs: keptFrom(a.logs.Advised)}
	if f.includesAllowed() {
		response.AllowedFromMs = keptFrom(a.logs.Allowed)
	}
	response.KeptFromMs = max(response.AllowedFromMs, response.AdvisedFromMs)
	CutPage(response, f.limit)
	for _, d := range response.Decisions {
		if err := a.addOutcomes(ctx, d); err != nil {
			return nil, err
		}
	}
	for _, log := range s.logs {
		missing, err := a.countMissing(ctx, log, f.from, cmp.Or(f.req.ToMs, math.MaxInt64))
		if err != nil {
			return nil, err
		}
		response.LeftOut += missing
	}
	return response, nil
}

// search collects the decisions for one page.
type search struct {
	*Filter
	archive *Archive
	logs    []*recordlog.Log
	work    int // units of work that the search can still do
	found   []*apiv1.Decision
	next    string // cursor of the next page
	err     error  // error while a record was added
}

// add adds the decision in a record to s.found, if it matches the filter.
func (s *search) add(ctx context.Context, record []byte) {
	s.work--
	if !s.mayMatch(record) {
		return
	}
	s.work -= readWork
	d := s.archive.decodeDecision(record)
	if d == nil || !s.matches(d) {
		return
	}
	if s.req.Outcome != "" {
		s.work -= readWork
		if s.err = s.archive.addOutcomes(ctx, d); s.err != nil || !s.matchesOutcome(d) {
			return
		}
	}
	s.found = append(s.found, d)
}

// matchesOutcome reports whether the payment has the outcome of the filter.
func (s *search) matchesOutcome(d *apiv1.Decision) bool {
	if s.req.Outcome == noOutcome {
		return len(d.Outcomes) == 0
	}
	return d.HasOutcome(s.req.Outcome)
}

func (s *search) sort() { slices.SortFunc(s.found, newestFirst) }

func newestFirst(a, b *apiv1.Decision) int { return strings.Compare(b.Id, a.Id) }

// findByKey adds the decisions between two times that have a key, such as a transaction id. It returns
// false if the logs have at least maxRecordsPerKey records with this key.
func (s *search) findByKey(ctx context.Context, key uint64, from, to int64) (isComplete bool, err error) {
	records := 0
	for _, log := range s.logs {
		err := log.FindBetween(ctx, key, from, to, func(_ recordlog.Position, _ int64, record []byte) bool {
			records++
			s.add(ctx, record)
			return s.err == nil && records < maxRecordsPerKey
		})
		if err = cmp.Or(err, s.err); err != nil {
			return false, err
		}
	}
	return records < maxRecordsPerKey, nil
}

// findByOutcome first finds outcomes and then their decisions. That is fast for rare outcomes, such as
// frauds. If there are too many outcomes, it returns false, and the caller must search by time. A search by
// time is fast for frequent outcomes, because every period has enough decisions with the outcome.
func (s *search) findByOutcome(ctx context.Context) (isComplete bool, err error) {
	ids, records := map[string]ID{}, 0
	err = s.archive.logs.Outcomes.FindBetween(ctx, resultKey(s.req.Outcome), s.from-dayMillis, math.MaxInt64, func(_ recordlog.Position, _ int64, record []byte) bool {
		records++
		if o := readOutcome(record); o != nil && (s.after == "" || o.DecisionId < s.after) {
			if id, err := ParseID(o.DecisionId); err == nil && s.from <= id.Time() && id.Time() < s.to {
				ids[o.DecisionId] = id
			}
		}
		return records < maxSliceWork
	})
	if err != nil || records == maxSliceWork {
		return false, err
	}
	newestIDs := make([]string, 0, len(ids))
	for text := range ids {
		newestIDs = append(newestIDs, text)
	}
	slices.SortFunc(newestIDs, func(a, b string) int { return strings.Compare(b, a) })
	for i, text := range newestIDs {
		if _, err := s.findByKey(ctx, ids[text].Key(), ids[text].Time(), ids[text].Time()+1); err != nil {
			return false, err
		}
		if hasMore := i+1 < len(newestIDs); hasMore && (len(s.found) >= s.limit || s.work <= 0) {
			s.next = text
			return true, nil
		}
		s.work -= readWork * readWork // findByKey searches every file of the log
	}
	return true, nil
}

// findNewestFirst reads one slice of time after the other, the newest first. In the logs, decisions
// are not exactly in the order of their ids, so each slice is sorted.
func (s *search) findNewestFirst(ctx context.Context) error {
	// Answers can have a later time than now only if the clock was set back.
	now, oldest := s.archive.now()+1, s.oldestTime()
	to := min(s.to, now+dayMillis)
	for sliceMillis := max(firstSliceMillis, to-now); to > oldest; {
		from := max(oldest, to-sliceMillis)
		slice, reached, err := s.readSlice(ctx, from, to)
		if err != nil {
			return err
		}
		if reached > from { // too much work, so try a shorter slice
			sliceMillis = max(1, (to-reached)/2)
			continue
		}
		s.found = append(s.found, slice.found...)
		to = from
		switch {
		case to <= oldest:
			return nil
		case len(s.found) >= s.limit, s.work <= 0:
			s.next = firstIDAt(to)
			return nil
		case to == now:
			sliceMillis = firstSliceMillis
		case slice.work > maxSliceWork*9/10:
			sliceMillis *= 4
		}
	}
	return nil
}

// oldestTime returns a time before which no stored answer can match.
func (s *search) oldestTime() int64 {
	oldest := int64(0)
	for _, log := range s.logs {
		_ = log.Flush() // after an error, older records can still be read
		if first := log.Stats().Oldest; first != 0 && (oldest == 0 || first < oldest) {
			oldest = first
		}
	}
	if oldest == 0 {
		return s.to
	}
	return max(s.from, oldest)
}

// readSlice reads and sorts the matching answers between two times. If it has read all these answers,
// reached is equal to from. If this takes too much work, readSlice stops at the later time reached, and the
// caller must not use the incomplete slice.
func (s *search) readSlice(ctx context.Context, from, to int64) (slice *search, reached int64, err error) {
	slice = &search{Filter: s.Filter, archive: s.archive, work: maxSliceWork}
	reached = from
	for _, log := range s.logs {
		err := log.Scan(ctx, from, to, 0, func(_ recordlog.Position, at int64, record []byte) bool {
			slice.add(ctx, record)
			if slice.work <= 0 && to-from > 1 {
				reached = max(from+1, min(at, to-1))
			}
			return slice.err == nil && reached == from
		})
		if err = cmp.Or(err, slice.err); err != nil || reached > from {
			return slice, reached, err
		}
	}
	s.work -= maxSliceWork - slice.work
	slice.sort()
	return slice, reached, nil
}

// firstIDAt returns the lowest id that an answer at a time can have. As a cursor, it leads to the
// answers before this time.
func firstIDAt(millis int64) string {
	var id ID
	binary.BigEndian.PutUint16(id[:2], uint16(millis>>32))
	binary.BigEndian.PutUint32(id[2:6], uint32(millis))
	return id.String()
}
