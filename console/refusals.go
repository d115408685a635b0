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
func (v *visit) countRefusals(request *apiv1.CountRefusalsRequest) *apiv1.RefusalsResult {
	node, ok := v.console.node.(interface {
		CountRefusals(context.Context, *apiv1.CountRefusalsRequest) (*apiv1.RefusalsResult, error)
	})
	if !ok {
		return nil
	}
	ctx, cancel := context.WithTimeout(v.Context(), refusalsTimeout)
	defer cancel()
	result, err := node.CountRefusals(ctx, request)
	if err != nil {
		return nil
	}
	return result
}

// similarRefusals summarizes the outcomes of payments refused for the same reason as the given
// decision. It returns "" if that decision was not a refusal.
func (v *visit) similarRefusals(decisionID string) string {
	rows := v.countRefusals(&apiv1.CountRefusalsRequest{DecisionId: decisionID}).GetRefusals()
	if len(rows) == 0 {
		return ""
	}
	return v.format(explain.Refusals(rows[0]))
}

// addRefusals adds to each rule a summary of the outcomes of the payments it refused.
func (v *visit) addRefusals(page *rulesView) {
	texts := map[string]string{}
	for _, row := range v.countRefusals(&apiv1.CountRefusalsRequest{}).GetRefusals() {
		texts[row.Rule] = v.format(explain.Refusals(row))
	}
	for i := range page.Rules {
		page.Rules[i].Refusals = texts[page.Rules[i].ID]
	}
}

// networkRefusals summarizes the outcomes of payments refused across all members.
func (v *visit) networkRefusals() []string {
	return v.formatAll(explain.NetworkRefusals(v.countRefusals(&apiv1.CountRefusalsRequest{}).GetNetwork()))
}
