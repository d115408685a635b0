package lookback

import (
	"context"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/wire"
)

// A program has one cursor for all its nodes, such as "3fa2c4d1:17,9b0e7a55:4". Each node reads and
// changes only the part that begins with its id.

var cursorPart = regexp.MustCompile(`^([0-9a-f]{8}):(\d{1,19})$`)

// splitCursor returns the position of a node, and the parts of the others.
func splitCursor(cursor, node string) (after uint64, others []string, err error) {
	for part := range strings.FieldsFuncSeq(strings.TrimSpace(cursor), func(r rune) bool { return r == ',' }) {
		switch match := cursorPart.FindStringSubmatch(part); {
		case match == nil:
			return 0, nil, rpcerror.Errorf(problem.Invalid, "cursor: not a cursor returned by a node; pass the cursor unchanged, or omit it to start from the beginning")
		case match[1] == node:
			after, _ = strconv.ParseUint(match[2], 10, 64) // 19 digits fit
		default:
			others = append(others, part)
		}
	}
	return after, others, nil
}

// positionOf returns the alert after which a reader resumes. A journal numbers its alerts from the
// microsecond of its creation, so another journal's cursor lies below or above them all. In both
// cases, the reader starts from the beginning.
func (s *Service) positionOf(cursor uint64) uint64 {
	if cursor >= s.keeper.journal.NextAlertCursor() {
		return 0
	}
	return cursor
}

// ListAlerts returns a page of this node's alerts.
func (s *Service) ListAlerts(_ context.Context, req *apiv1.ListAlertsRequest) (*apiv1.ListAlertsResponse, error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	if s.keeper == nil {
		return nil, errNoJournal
	}
	node := s.keeper.ID.String()[:8]
	after, parts, err := splitCursor(req.Cursor, node)
	if err != nil {
		return nil, err
	}
	after = s.positionOf(after)
	response := &apiv1.ListAlertsResponse{Node: s.keeper.Config.Name}
	if response.Alerts, response.More, err = s.alertsAfter(after); err != nil {
		return nil, err
	}
	for _, alert := range response.Alerts {
		after = alert.Cursor
	}
	parts = append(parts, fmt.Sprint(node, ":", after))
	slices.Sort(parts)
	response.Cursor = strings.Join(parts, ",")
	siblings, err := s.keeper.Siblings()
	for _, sibling := range siblings {
		if sibling.HTTP != "" {
			response.OtherNodes = append(response.OtherNodes, &apiv1.AlertNode{Name: sibling.Name, Http: sibling.HTTP})
		}
	}
	return response, err
}
