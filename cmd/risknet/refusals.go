package main

import (
	"context"
	"fmt"
	"io"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/i18n"
)

// refusalsJSON counts the payments that were refused for one cause: a rule, or listings with one
// risk code. It also counts how many of them turned out to be fraudulent or good.
type refusalsJSON struct {
	Rule string `json:"rule,omitempty"`
	Code uint32 `json:"code,omitempty"` // risk code of the listings
	countJSON
	Fraud countJSON `json:"fraud"`
	Good  countJSON `json:"good"`
	// FraudPercent is the estimated range of the fraud rate among payments with a known outcome. It
	// is omitted if too few outcomes are known.
	FraudPercent []int `json:"fraud_percent,omitempty"`

	row *apiv1.Refusals
}

// networkRefusalsJSON holds the totals across all members. The hub's nodes collect them once a day.
type networkRefusalsJSON struct {
	coverageJSON
	Refusals []refusalsJSON `json:"refusals"`

	result *apiv1.RefusalsResult
}

func newRefusalsList(rows []*apiv1.Refusals) []refusalsJSON {
	list := []refusalsJSON{}
	for _, r := range rows {
		list = append(list, *newRefusalsJSON(r))
	}
	return list
}

// newRefusalsJSON returns nil if r is nil.
func newRefusalsJSON(r *apiv1.Refusals) *refusalsJSON {
	if r == nil {
		return nil
	}
	row := &refusalsJSON{Rule: r.Rule, Code: r.Code, countJSON: newCountJSON(r.Payments), Fraud: newCountJSON(r.Fraud), Good: newCountJSON(r.Good), row: r}
	if minPercent, maxPercent, ok := r.FraudPercent(); ok {
		row.FraudPercent = []int{minPercent, maxPercent}
	}
	return row
}

func newNetworkRefusalsJSON(r *apiv1.RefusalsResult) *networkRefusalsJSON {
	if r == nil {
		return nil
	}
	return &networkRefusalsJSON{newCoverageJSON(r.Reach), newRefusalsList(r.Refusals), r}
}

// countRefusalsTimeout limits how long `decision show` waits for the count of similar refusals. On
// a node with millions of refusals, the first count is slow and later counts are faster.
const countRefusalsTimeout = 3 * time.Second

// countSimilarRefusals counts the refusals with the same cause as d. It returns nil if d is not a
// refusal or the node cannot provide a count.
func countSimilarRefusals(cmd *cobra.Command, c *client.Client, d *apiv1.Decision) *refusalsJSON {
	ctx, cancel := context.WithTimeout(cmd.Context(), countRefusalsTimeout)
	defer cancel()
	result, err := c.CountRefusals(ctx, &apiv1.CountRefusalsRequest{DecisionId: d.Id})
	if err != nil || len(result.Refusals) == 0 {
		return nil // the answer is shown without the count
	}
	return newRefusalsJSON(result.Refusals[0])
}

func (r *refusalsJSON) print(w io.Writer) {
	if r != nil {
		printf(w, "%s\n", explain.Refusals(r.row))
	}
}

// countRefusals fills in the refusal counts.
func (h *ruleMatchesJSON) countRefusals(cmd *cobra.Command, c *client.Client) {
	result, err := c.CountRefusals(cmd.Context(), &apiv1.CountRefusalsRequest{})
	if err != nil {
		note(cmd, "cannot count the outcomes of refused payments: %v", err)
		return
	}
	h.Refusals, h.Network = newRefusalsList(result.Refusals), newNetworkRefusalsJSON(result.Network)
}

func (h *ruleMatchesJSON) printRefusals(w io.Writer) {
	if len(h.Refusals) > 0 {
		fmt.Fprintln(w, tr("\nrefused payments, in all stored checks:"))
	}
	for _, r := range h.Refusals {
		printf(w, "{refusals}  %s: %s\n", explain.RefusalGroup(r.row), explain.Refusals(r.row))
	}
	if h.Network == nil {
		return
	}
	fmt.Fprintln(w)
	for i, line := range explain.NetworkRefusals(h.Network.result) {
		if i > 0 {
			fmt.Fprint(w, "  ")
		}
		printf(w, "%s\n", line)
	}
}

// refusalsAnswerText summarizes a member's answer to the hub, the network's operator. For each
// refusal reason, the answer has either a count or, if the count is small, the word "few".
func refusalsAnswerText(list []refusalsJSON) string {
	withCount := 0
	for _, r := range list {
		if r.Payments > 0 {
			withCount++
		}
	}
	return tr("counts for %s, and \"few\" for %d more", i18n.Count(withCount, "reason"), len(list)-withCount)
}
