package decisions

import (
	"bytes"
	"context"
	"errors"
	"math"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/cores"
	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/node/serving/checklog"
)

// The history is the stored checks and outcomes in the order of time. A trial rebuilds counters from it.

// historyPageBytes is roughly how much each log adds to a page. A page never ends within a millisecond.
const historyPageBytes = 1 << 20

// mayBeCheckOf reports whether a record is a decision or a refund, and may be the institution's.
func mayBeCheckOf(institution, record []byte) bool {
	return (isDecision(record) || checklog.IsFor(checklog.Refunds, record)) && bytes.Contains(record, institution)
}

// SurveyHistory reports how many checks of an institution are stored, and which are missing. recorder may be nil.
func (a *Archive) SurveyHistory(ctx context.Context, req *apiv1.SurveyHistoryRequest, institution string, recorder *Recorder) (*apiv1.HistorySurvey, error) {
	survey := &apiv1.HistorySurvey{KeptFromMs: a.CompleteSince(), OutcomesFromMs: a.OutcomesSince()}
	if oldest := a.OldestTime(); oldest != math.MaxInt64 {
		survey.OldestMs = oldest
	}
	addGap := func(from, to int64, checks uint64) {
		if from < req.ToMs && req.FromMs <= to {
			survey.Gaps = append(survey.Gaps, &apiv1.HistoryGap{FromMs: from, ToMs: to, Checks: checks})
		}
	}
	if recorder != nil && recorder.skippedSinceGap.Load() > 0 { // their gap is not written yet
		addGap(a.now()-gapInterval.Milliseconds(), a.now(), recorder.skippedSinceGap.Load())
	}
	name, gaps := []byte(institution), gapReader{}
	for _, log := range []*recordlog.Log{a.logs.Advised, a.logs.Allowed} {
		count := uint32(0)
		err := log.Scan(ctx, req.FromMs, req.ToMs, func(_ string, at int64, record []byte) bool {
			if !mayBeCheckOf(name, record) {
				return true
			}
			if count++; count%checklog.ChecksPerMark == 0 {
				survey.MarksMs = append(survey.MarksMs, at)
			}
			return count < req.Limit
		})
		if err != nil {
			return nil, err
		}
		if _, err := gaps.countMissing(ctx, log, req.FromMs, req.ToMs); err != nil {
			return nil, err
		}
		for _, gap := range gaps[log].gaps {
			addGap(gap.From, gap.To, gap.Count)
		}
		for _, gap := range log.Gaps() {
			addGap(gap.From, gap.To, 0)
		}
	}
	return survey, nil
}

// historyPart selects the records that one log adds to the history.
type historyPart struct {
	log      *recordlog.Log
	origin   string
	until    int64
	isWanted func(record []byte) bool
}

func (p historyPart) each(from, to int64, visit recordlog.Visit) error {
	segments, err := p.log.Segments(max(from, p.log.ExpiredBefore()), min(to, p.until))
	if err != nil {
		return err
	}
	for _, segment := range filter(segments, func(s recordlog.Segment) bool { return s.Origin() == p.origin }) {
		if err := segment.Each(visit); err != nil {
			return err
		}
	}
	return nil
}

var errPageFull = errors.New("the page is full")

// findPageEnd returns the time at which the log has filled its share of a page.
func (p historyPart) findPageEnd(from, to int64) (int64, error) {
	size := 0
	err := p.each(from, to, func(at int64, record []byte) error {
		if size += len(record); size < historyPageBytes {
			return nil
		}
		to = at + 1
		return errPageFull
	})
	if errors.Is(err, errPageFull) {
		return to, nil
	}
	return to, err
}

// Origins returns the names of the nodes whose records the logs may have, starting with this one.
func (a *Archive) Origins() []string {
	others := slices.Concat(a.logs.Allowed.Origins(), a.logs.Advised.Origins(), a.logs.Outcomes.Origins(), a.logs.Findings.Origins())
	slices.Sort(others)
	return slices.Insert(slices.Compact(others), 0, a.logs.news.node)
}

// ReadHistory returns the first page of one node's records in a period. It includes those of guests.
func (a *Archive) ReadHistory(origin string, req *apiv1.ReadHistoryRequest) (page *apiv1.HistoryPage, err error) {
	cores.BeginWork()
	defer cores.EndWork()
	var parts []historyPart
	if !req.OnlyOutcomes {
		isCheck := func(record []byte) bool { return mayBeCheckOf(nil, record) }
		parts = []historyPart{{a.logs.Allowed, origin, math.MaxInt64, isCheck}, {a.logs.Advised, origin, math.MaxInt64, isCheck}}
	}
	parts = append(parts, historyPart{a.logs.Outcomes, origin, math.MaxInt64, isOutcomeOrUnverified}, historyPart{a.logs.Findings, origin, a.OutcomesSince(), checklog.IsOutcome})
	page = &apiv1.HistoryPage{ToMs: req.ToMs}
	for _, part := range parts {
		if page.ToMs, err = part.findPageEnd(req.FromMs, page.ToMs); err != nil {
			return nil, err
		}
	}
	for _, part := range parts {
		err := part.each(req.FromMs, page.ToMs, func(at int64, record []byte) error {
			if part.isWanted(record) {
				page.Records = append(page.Records, &apiv1.HistoryRecord{AtMs: at, Data: bytes.Clone(record)})
			}
			return nil
		})
		if err != nil {
			return nil, err
		}
	}
	slices.SortStableFunc(page.Records, checklog.CompareRecords)
	return page, nil
}

// FindWithOutcomes returns a decision of the history, or nil.
func (a *Archive) FindWithOutcomes(ctx context.Context, decisionID, institution string) (*apiv1.Decision, error) {
	id, err := ParseID(decisionID)
	if err != nil {
		return nil, err
	}
	d, err := a.findByID(ctx, id, institution)
	if d == nil {
		return nil, err
	}
	return d, a.addOutcomes(ctx, d)
}
