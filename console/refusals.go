package console

import (
	"context"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/explain"
)

// refusalsTimeout is how long a page waits for statistics on refused payments before rendering
// without them.
const refusalsTimeout = 3 * time.Second

// countRefusals fetches statistics on refused payments. It returns nil on error or timeout.
func (pc *pageContext) countRefusals(request *apiv1.CountRefusalsRequest) *apiv1.RefusalsResult {
	node, ok := pc.console.node.(interface {
		CountRefusals(context.Context, *apiv1.CountRefusalsRequest) (*apiv1.RefusalsResult, error)
	})
	if !ok {
		return nil
	}
	ctx, cancel := context.WithTimeout(pc.Context(), refusalsTimeout)
	defer cancel()
	result, err := node.CountRefusals(ctx, request)
	if err != nil {
		return nil
	}
	return result
}

// similarRefusals summarizes the outcomes of the refusals that share the given decision's
// reason. It returns "" if that decision was not a refusal.
func (pc *pageContext) similarRefusals(decisionID string) string {
	rows := pc.countRefusals(&apiv1.CountRefusalsRequest{DecisionId: decisionID}).GetRefusals()
	if len(rows) == 0 {
		return ""
	}
	return pc.format(explain.Refusals(rows[0]))
}

// addRefusalSummaries adds to each rule a summary of the outcomes of its refused payments.
func (pc *pageContext) addRefusalSummaries(page *rulesView) {
	texts := map[string]string{}
	for _, row := range pc.countRefusals(&apiv1.CountRefusalsRequest{}).GetRefusals() {
		texts[row.Rule] = pc.format(explain.Refusals(row))
	}
	for i := range page.Rules {
		page.Rules[i].Refusals = texts[page.Rules[i].ID]
	}
}

// networkRefusals summarizes the outcomes of payments refused across all members.
func (pc *pageContext) networkRefusals() []string {
	return pc.formatAll(explain.NetworkRefusals(pc.countRefusals(&apiv1.CountRefusalsRequest{}).GetNetwork()))
}
