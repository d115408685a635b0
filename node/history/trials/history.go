package trials

import (
	"context"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/node/history/answers"
	"github.com/risknet/risknet/node/serving/checklog"
	"github.com/risknet/risknet/risk"
)

// SurveyHistory tells a sibling how many checks this node has stored, and which are missing.
func (s *Service) SurveyHistory(ctx context.Context, req *apiv1.SurveyHistoryRequest) (*apiv1.HistorySurvey, error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	if s.answers.Archive == nil {
		return nil, answers.ErrDecisionsOff
	}
	survey, err := s.answers.Archive.SurveyHistory(ctx, req, s.Institution(), s.answers.Recorder)
	return survey, answers.LookupError(err)
}

// ReadHistory sends a sibling a page of this node's checks and outcomes.
func (s *Service) ReadHistory(_ context.Context, req *apiv1.ReadHistoryRequest) (*apiv1.HistoryPage, error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	if s.answers.Archive == nil {
		return nil, answers.ErrDecisionsOff
	}
	page, err := s.answers.Archive.ReadHistory(req)
	return page, answers.LookupError(err)
}

// nodeHistory reads the history of this node or of a sibling.
type nodeHistory struct {
	id      risk.ID
	name    string
	local   *Service                 // nil for a sibling
	conn    grpc.ClientConnInterface // nil for this node
	timeout time.Duration            // of each call to a sibling

	survey *apiv1.HistorySurvey
	unread []*apiv1.HistoryRecord
	next   int64 // start of the next page
	err    error // after an error, the node is not called again
}

// surveyNodes returns the histories of all the institution's nodes, starting with this one.
func (s *Service) surveyNodes(ctx context.Context, req *apiv1.SurveyHistoryRequest, timeout time.Duration) ([]*nodeHistory, error) {
	siblings, err := s.Siblings()
	if err != nil {
		return nil, err
	}
	return s.surveyWith(ctx, siblings, req, timeout)
}

func (s *Service) surveyWith(ctx context.Context, siblings []*risk.NodeRecord, req *apiv1.SurveyHistoryRequest, timeout time.Duration) (_ []*nodeHistory, err error) {
	callCtx, cancel := context.WithTimeout(ctx, timeout)
	defer cancel()
	nodes := []*nodeHistory{{id: s.ID, local: s}}
	var group sync.WaitGroup
	for _, sibling := range siblings {
		h := &nodeHistory{id: sibling.Node, name: sibling.Name, timeout: timeout}
		nodes = append(nodes, h)
		group.Go(func() {
			if h.conn, h.err = s.Dial(sibling); h.err == nil {
				h.survey, h.err = apiv1.NewTrialsClient(h.conn).SurveyHistory(callCtx, req)
			}
		})
	}
	nodes[0].survey, err = s.SurveyHistory(ctx, req)
	group.Wait()
	return nodes, err
}

func (h *nodeHistory) readPage(ctx context.Context, req *apiv1.ReadHistoryRequest) (*apiv1.HistoryPage, error) {
	if h.local != nil {
		return h.local.ReadHistory(ctx, req)
	}
	ctx, cancel := context.WithTimeout(ctx, h.timeout)
	defer cancel()
	return apiv1.NewTrialsClient(h.conn).ReadHistory(ctx, req)
}

// fetch returns one of the node's decisions, or nil.
func (h *nodeHistory) fetch(ctx context.Context, id, institution string) (d *apiv1.Decision) {
	if h.err != nil {
		return nil
	}
	if h.local != nil {
		d, h.err = h.local.answers.Archive.FindWithOutcomes(ctx, id, institution)
		return d
	}
	ctx, cancel := context.WithTimeout(ctx, h.timeout)
	defer cancel()
	d, h.err = apiv1.NewDecisionsClient(h.conn).GetDecision(ctx, &apiv1.GetDecisionRequest{Id: id, ThisNode: true, Institution: institution})
	if status.Code(h.err) == codes.NotFound {
		h.err = nil
	}
	return d
}

// peek returns the node's next record in a period, or nil.
func (h *nodeHistory) peek(ctx context.Context, period *apiv1.ReadHistoryRequest) *apiv1.HistoryRecord {
	for len(h.unread) == 0 {
		if h.err != nil || h.next >= period.ToMs || ctx.Err() != nil {
			return nil
		}
		var page *apiv1.HistoryPage
		page, h.err = h.readPage(ctx, &apiv1.ReadHistoryRequest{FromMs: h.next, ToMs: period.ToMs, OnlyOutcomes: period.OnlyOutcomes})
		h.unread, h.next = page.GetRecords(), max(page.GetToMs(), h.next+1)
	}
	return h.unread[0]
}

// mergeHistories visits the records of all nodes in a period, oldest first, until visit returns false.
func mergeHistories(ctx context.Context, nodes []*nodeHistory, period *apiv1.ReadHistoryRequest, visit func(*nodeHistory, *apiv1.HistoryRecord) bool) {
	for _, h := range nodes {
		h.unread, h.next = nil, period.FromMs
	}
	for {
		var source *nodeHistory
		var oldest *apiv1.HistoryRecord
		for _, h := range nodes {
			if record := h.peek(ctx, period); record != nil && (oldest == nil || checklog.CompareRecords(record, oldest) < 0) {
				source, oldest = h, record
			}
		}
		if source == nil || !visit(source, oldest) {
			return
		}
		source.unread = source.unread[1:]
	}
}
