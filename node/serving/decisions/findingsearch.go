package decisions

import (
	"bytes"
	"cmp"
	"context"
	"math"
	"slices"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/recordlog"
	"github.com/risknet/risknet/risk/outcome"
)

// Only a search by id, by transaction or by finding reads the Findings log. In a search by time or subject, the
// frauds would appear without the deleted payments around them, and distort every share.

const findingHourMillis = dayMillis / 24

// hourKey is the index key of the findings with a result whose decisions were made in one hour.
func hourKey(result string, decidedAt int64) uint64 {
	return mixBits(resultKey(result) + uint64(decidedAt/findingHourMillis))
}

func appendHourKey(keys []uint64, record []byte) []uint64 {
	if o := readOutcome(record); o != nil {
		if id, err := ParseID(o.DecisionId); err == nil {
			return append(keys, hourKey(o.Result, id.Time()))
		}
	}
	return keys
}

// storedResult returns the result that every decision which matches the filter has had, or None.
func (f *Filter) storedResult() outcome.Result {
	if f.req.Outcome == stored.WithdrawnFraud {
		return outcome.ConfirmedFraud
	}
	return outcome.Parse(f.req.Outcome)
}

// addCopies adds the copied decisions with a key whose findings precede to, unless s.found has them.
func (s *search) addCopies(ctx context.Context, key uint64, from, to int64) error {
	err := s.archive.logs.Findings.FindBetween(ctx, key, from-dayMillis, to, func(origin string, _ int64, record []byte) bool {
		d := s.archive.decodeDecision(record)
		if d != nil && !slices.ContainsFunc(s.found, func(other *apiv1.Decision) bool { return other.Id == d.Id }) {
			s.add(ctx, origin, d.AtMs, record)
		}
		return s.err == nil
	})
	return cmp.Or(err, s.err)
}

// addFindings merges a page of the Findings log into the page that s holds.
func (s *search) addFindings(ctx context.Context) error {
	pageFilter := *s.Filter
	if cursor, err := ParseID(s.next); err == nil { // older findings belong to later pages
		pageFilter.from = max(s.from, cursor.Time())
	}
	kept := &search{Filter: &pageFilter, archive: s.archive, budget: maxWork}
	if err := kept.findFindings(ctx); err != nil {
		return err
	}
	s.next, s.searchedFrom = max(s.next, kept.next), max(s.searchedFrom, kept.searchedFrom)
	s.found = filter(append(s.found, kept.found...), func(d *apiv1.Decision) bool { return d.Id >= s.next })
	s.sort()
	s.found = slices.CompactFunc(s.found, func(a, b *apiv1.Decision) bool { return a.Id == b.Id })
	return nil
}

// findFindings goes back hour by hour if there are many findings, so that a page does not read them all.
func (s *search) findFindings(ctx context.Context) error {
	logs, result := s.archive.logs, s.storedResult().String()
	ids, isComplete, err := s.findIDs(ctx, logs.Findings, resultKey(result), maxRecordsPerKey)
	if err != nil {
		return err
	}
	if isComplete {
		return s.addCopiesOf(ctx, ids)
	}
	oldest := max(s.from, logs.Findings.Stats().Oldest-max(logs.keep.Milliseconds(), maxPaymentAgeMillis))
	newest := min(s.to-1, s.archive.now()+dayMillis)
	for at := newest; at > oldest-findingHourMillis && s.next == ""; at -= findingHourMillis {
		if ids, _, err = s.findIDs(ctx, logs.Findings, hourKey(result, at), math.MaxInt); err != nil {
			return err
		}
		if err := s.addCopiesOf(ctx, ids); err != nil {
			return err
		}
	}
	return nil
}

// addCopiesOf sets the cursor if the page is full before the last id.
func (s *search) addCopiesOf(ctx context.Context, ids []ID) error {
	for _, id := range ids {
		if len(s.found) >= s.limit || s.budget <= 0 {
			s.next = s.lastCopy.String()
			return nil
		}
		if err := s.addCopies(ctx, id.Key(), id.Time(), math.MaxInt64); err != nil {
			return err
		}
		s.budget -= decodeCost
		s.lastCopy = id
	}
	return nil
}

// findIDs returns the decision ids of the outcomes with a key, newest first, as far as they can be on this page.
func (s *search) findIDs(ctx context.Context, log *recordlog.Log, key uint64, maxRecords int) (ids []ID, isComplete bool, err error) {
	recordCount := 0
	err = log.FindBetween(ctx, key, s.from-dayMillis, math.MaxInt64, func(_ string, _ int64, record []byte) bool {
		recordCount++
		if o := readOutcome(record); o != nil && (s.belowID == "" || o.DecisionId < s.belowID) {
			if id, err := ParseID(o.DecisionId); err == nil && s.from <= id.Time() && id.Time() < s.to {
				ids = append(ids, id)
			}
		}
		return recordCount < maxRecords
	})
	slices.SortFunc(ids, func(a, b ID) int { return bytes.Compare(b[:], a[:]) })
	return slices.Compact(ids), recordCount < maxRecords, err
}
