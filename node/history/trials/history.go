package trials

import (
	"context"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/node/history/answers"
	"github.com/risknet/risknet/node/history/copies"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/node/serving/decisions"
)

// mergedHistory reads the stored records of all the institution's nodes, also removed ones, in the order of time.
type mergedHistory struct {
	archive *decisions.Archive
	survey  *apiv1.HistorySurvey
	err     error // ends the reading

	onlyOrigin string // empty for all
}

// surveyHistory requires a node that keeps decisions.
func (s *Service) surveyHistory(ctx context.Context, req *apiv1.SurveyHistoryRequest) (*mergedHistory, error) {
	survey, err := s.answers.Archive.SurveyHistory(ctx, req, s.Institution(), s.answers.Recorder)
	return &mergedHistory{archive: s.answers.Archive, survey: survey}, answers.LookupError(err)
}

// fetch returns a decision with its outcomes, or nil.
func (h *mergedHistory) fetch(ctx context.Context, id, institution string) (d *apiv1.Decision) {
	if h.err == nil {
		d, h.err = h.archive.FindWithOutcomes(ctx, id, institution)
	}
	return d
}

// originHistory is the place in the records of one node.
type originHistory struct {
	name         string
	onlyOutcomes bool
	unread       []*apiv1.HistoryRecord
	next         int64 // start of the next page
}

// peek returns a node's next record before a time, or nil.
func (h *mergedHistory) peek(ctx context.Context, o *originHistory, to int64) *apiv1.HistoryRecord {
	for len(o.unread) == 0 {
		if h.err != nil || o.next >= to || ctx.Err() != nil {
			return nil
		}
		var page *apiv1.HistoryPage
		page, h.err = h.archive.ReadHistory(o.name, &apiv1.ReadHistoryRequest{FromMs: o.next, ToMs: to, OnlyOutcomes: o.onlyOutcomes})
		o.unread, o.next = page.GetRecords(), max(page.GetToMs(), o.next+1)
	}
	return o.unread[0]
}

// each visits the records in a period, oldest first, until visit returns false.
func (h *mergedHistory) each(ctx context.Context, period *apiv1.ReadHistoryRequest, visit func(record *apiv1.HistoryRecord) bool) {
	var origins []*originHistory
	for _, name := range h.archive.Origins() {
		if h.onlyOrigin == "" || h.onlyOrigin == name {
			origins = append(origins, &originHistory{name: name, onlyOutcomes: period.OnlyOutcomes, next: period.FromMs})
		}
	}
	for h.err == nil {
		var source *originHistory
		var oldest *apiv1.HistoryRecord
		for _, o := range origins {
			if record := h.peek(ctx, o, period.ToMs); record != nil && (oldest == nil || checklog.CompareRecords(record, oldest) < 0) {
				source, oldest = o, record
			}
		}
		if source == nil || !visit(oldest) {
			return
		}
		source.unread = source.unread[1:]
	}
}

// missingNodes returns the nodes whose records of a period are known to be missing. The hub may read the reasons.
func (s *Service) missingNodes(coverage copies.Coverage) (missing []*apiv1.Missing) {
	if len(coverage.Lost()) > 0 {
		missing = append(missing, newMissing(s.Config.Name, i18n.Textf("may have lost decisions of this period")))
	}
	for _, name := range coverage.Uncopied {
		reason := i18n.Textf(unreachableReason)
		if s.answers.Copies.IsAnswering(name) {
			reason = i18n.Textf("is still being copied")
		}
		missing = append(missing, newMissing(name, reason))
	}
	return missing
}
