package shared

import (
	"context"
	"io"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/explain"
)

// RefusalsJSON counts the payments that were refused for one cause: a rule, or listings with one
// risk code. It also counts how many of them turned out to be fraudulent or good.
type RefusalsJSON struct {
	Rule string `json:"rule,omitempty"`
	Code uint32 `json:"code,omitempty"` // risk code of the listings
	CountJSON
	Fraud CountJSON `json:"fraud"`
	Good  CountJSON `json:"good"`
	// FraudPercent is the estimated range of the fraud rate among payments with a known outcome. It
	// is omitted if too few outcomes are known.
	FraudPercent []int `json:"fraud_percent,omitempty"`

	Row *apiv1.Refusals `json:"-"`
}

// NetworkRefusalsJSON holds the totals across all members. The hub's nodes collect them once a day.
type NetworkRefusalsJSON struct {
	CoverageJSON
	Refusals []RefusalsJSON `json:"refusals"`

	Result *apiv1.RefusalsResult `json:"-"`
}

func NewRefusalsList(rows []*apiv1.Refusals) []RefusalsJSON {
	list := []RefusalsJSON{}
	for _, r := range rows {
		list = append(list, *NewRefusalsJSON(r))
	}
	return list
}

// NewRefusalsJSON returns nil if r is nil.
func NewRefusalsJSON(r *apiv1.Refusals) *RefusalsJSON {
	if r == nil {
		return nil
	}
	row := &RefusalsJSON{
		Rule:      r.Rule,
		Code:      r.Code,
		CountJSON: NewCountJSON(r.Payments),
		Fraud:     NewCountJSON(r.Fraud),
		Good:      NewCountJSON(r.Good),
		Row:       r,
	}
	if minPercent, maxPercent, ok := r.FraudPercent(); ok {
		row.FraudPercent = []int{minPercent, maxPercent}
	}
	return row
}

func NewNetworkRefusalsJSON(r *apiv1.RefusalsResult) *NetworkRefusalsJSON {
	if r == nil {
		return nil
	}
	return &NetworkRefusalsJSON{NewCoverageJSON(r.Reach), NewRefusalsList(r.Refusals), r}
}

// countRefusalsTimeout limits how long `decision show` waits for the count of similar refusals. On
// a node with millions of refusals, the first count is slow and later counts are faster.
const countRefusalsTimeout = 3 * time.Second

// CountSimilarRefusals counts the refusals with the same cause as d. It returns nil if d is not a
// refusal or the node cannot provide a count.
func CountSimilarRefusals(cmd *cobra.Command, c *client.Client, d *apiv1.Decision) *RefusalsJSON {
	ctx, cancel := context.WithTimeout(cmd.Context(), countRefusalsTimeout)
	defer cancel()
	result, err := c.CountRefusals(ctx, &apiv1.CountRefusalsRequest{DecisionId: d.Id})
	if err != nil || len(result.Refusals) == 0 {
		return nil // the answer is shown without the count
	}
	return NewRefusalsJSON(result.Refusals[0])
}

func (r *RefusalsJSON) Print(w io.Writer) {
	if r != nil {
		cli.Printf(w, "%s\n", explain.Refusals(r.Row))
	}
}

// RefusalsAnswerText summarizes a member's answer to the hub, the network's operator. For each
// refusal reason, the answer has either a count or, if the count is small, the word "few".
func RefusalsAnswerText(list []RefusalsJSON) string {
	withCount := 0
	for _, r := range list {
		if r.Payments > 0 {
			withCount++
		}
	}
	return cli.Tr("counts for %s, and \"few\" for %d more", i18n.Count(withCount, "reason"), len(list)-withCount)
}

// CoverageJSON describes which past payments a trial or `rules hits` examined. A trial replays past
// payments against a rule set.
type CoverageJSON struct {
	From             string                  `json:"from"`
	To               string                  `json:"to"`
	Payments         CountJSON               `json:"payments"`
	LeftOut          uint64                  `json:"left_out"` // checks that a node failed to store
	Institutions     uint32                  `json:"institutions"`
	QuietMembers     uint32                  `json:"quiet,omitempty"` // members with few or no payments
	Missing          []missingRespondentJSON `json:"missing"`
	WhyShortened     string                  `json:"cut,omitempty"` // empty if the whole period was examined
	OutcomesTimedOut bool                    `json:"outcomes_cut,omitempty"`
	OutcomesDeleted  bool                    `json:"outcomes_deleted,omitempty"`
	WithoutBrake     uint32                  `json:"without_brake,omitempty"`  // institutions that know too few payers
	WithoutMemory    uint32                  `json:"without_memory,omitempty"` // institutions at which the counters may not fit
	CounterGaps      []string                `json:"counter_gaps,omitempty"`
	EndedEarly       bool                    `json:"ended_early,omitempty"`

	reach *apiv1.Reach
}

type missingRespondentJSON struct {
	Name string `json:"name"`
	Why  string `json:"why"`

	WhyInChinese string `json:"-"`
}

// CountJSON is a number of payments. For privacy, a member institution reports the word "few"
// instead of a small count. Few is the number of members that did so.
type CountJSON struct {
	Payments uint64 `json:"payments"`
	Few      uint32 `json:"few,omitempty"`
	// Incomplete is "at_least" or "unknown" if a trial lacked data, which makes Payments a lower bound.
	Incomplete string `json:"incomplete,omitempty"`
}

func NewCountJSON(c *apiv1.Count) CountJSON {
	out := CountJSON{Payments: c.GetPayments(), Few: c.GetFew()}
	switch {
	case c.GetIncomplete() && out.Payments > 0:
		out.Incomplete = "at_least"
	case c.GetIncomplete():
		out.Incomplete = "unknown"
	}
	return out
}

func NewCoverageJSON(r *apiv1.Reach) CoverageJSON {
	out := CoverageJSON{
		From:             cli.TimeText(r.GetFromMs()),
		To:               cli.TimeText(r.GetToMs()),
		Payments:         NewCountJSON(r.GetPayments()),
		LeftOut:          r.GetLeftOut(),
		Institutions:     r.GetInstitutions(),
		QuietMembers:     r.GetQuiet(),
		Missing:          []missingRespondentJSON{},
		WhyShortened:     r.GetCut(),
		OutcomesTimedOut: r.GetOutcomesCut(),
		OutcomesDeleted:  r.GetOutcomesDeleted(),
		WithoutBrake:     r.GetWithoutBrake(),
		WithoutMemory:    r.GetWithoutMemory(),
		CounterGaps:      r.GetCounterGaps(),
		EndedEarly:       r.GetEndedEarly(),
		reach:            r,
	}
	for _, m := range r.GetMissing() {
		out.Missing = append(out.Missing, missingRespondentJSON{m.Name, m.Why, m.WhyZh})
	}
	return out
}

// String returns the number, or "few" if members reported only small counts.
func (c CountJSON) String() string {
	return cli.Tr("%s", explain.Payments(&apiv1.Count{Payments: c.Payments, Few: c.Few, Incomplete: c.Incomplete != ""}))
}

func (r *CoverageJSON) Print(w io.Writer) {
	cli.Printf(w, "%s\n", explain.TrialCoverage(r.reach))
	for _, gap := range explain.Gaps(r.reach) {
		cli.Printf(w, "%s\n", gap)
	}
}
