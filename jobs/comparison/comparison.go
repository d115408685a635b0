// Package comparison fills a scorecard from the answers that an institution's nodes have stored, and from
// the outcomes of these payments. The command line and the console show the same [Result].
//
// It reads the answers as the institution itself, and sends nothing, so own rules stay private.
package comparison

import (
	"context"
	"math"
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/scorecard"
)

// ChargebackDays is the age below which a payment may well get a chargeback yet.
const ChargebackDays = 28

// Node is the part of a client that a comparison needs.
type Node interface {
	explain.OwnRulesReader
	Decisions(ctx context.Context, filter *apiv1.ListDecisionsRequest, visit func(*apiv1.ListDecisionsResponse) error) (string, error)
	RuleSets(ctx context.Context) (*apiv1.RuleSetsResponse, error)
	RuleSource(ctx context.Context, version uint32) ([]byte, error)
}

// Request selects answers by the time at which they were given.
type Request struct {
	FromMs, ToMs int64 // ToMs is excluded; zero means no limit
	Now          time.Time
	OnProgress   func(answers int) // may be nil
}

// Result is a scorecard, with the facts that limit what it proves.
type Result struct {
	scorecard.Card
	Counts
	Gaps

	FirstMs, LastMs int64 `json:"-"` // the oldest and newest answer about a payment; zero if there is none
	// RulesErr says why the rules in force could not be read. Rules without a hit may then have no row.
	RulesErr error `json:"-"`
}

// Counts describes the answers and payments of a [Result].
type Counts struct {
	Answers     int `json:"answers"`      // about payments, with repetitions
	OtherChecks int `json:"other_checks"` // answers that are not about a pending payment

	// The other fields count payments.
	WithoutID          int `json:"without_transaction_id"`
	WithoutOutcome     int `json:"without_outcome"`
	WithoutOldDecision int `json:"without_old_decision"`
	Young              int `json:"young"`                      // good for lack of a finding, and younger than ChargebackDays
	Enforced           int `json:"enforced"`                   // stopped by an answer that was binding, and without a finding
	OutcomesDeleted    int `json:"outcomes_deleted,omitempty"` // neither fraud nor good
}

// Gaps describes the answers that a [Result] lacks.
type Gaps struct {
	Unreachable []string `json:"unreachable"` // nodes that failed to answer for at least one page
	LeftOut     uint64   `json:"left_out"`    // answers that a node could not store
	// CompleteFromMs is zero unless answers of the period were deleted. All later answers are still stored.
	CompleteFromMs int64                   `json:"-"`
	Missing        []*apiv1.MissingHistory `json:"-"`
}

// Run reads all answers of the period from all nodes of the institution. It keeps a small record of each
// check in memory, because any later page may contain another check of the same payment.
func (r Request) Run(ctx context.Context, node Node) (*Result, error) {
	counter := newCounter(r.Now)
	gaps := Gaps{Unreachable: []string{}}
	answers := 0
	filter := &apiv1.ListDecisionsRequest{FromMs: r.FromMs, ToMs: r.ToMs, Limit: math.MaxUint32} // the largest pages
	_, err := node.Decisions(ctx, filter, func(page *apiv1.ListDecisionsResponse) error {
		gaps.addPage(page, r.FromMs)
		for _, d := range page.Decisions {
			counter.addAnswer(d)
		}
		answers += len(page.Decisions)
		if r.OnProgress != nil {
			r.OnProgress(answers)
		}
		return nil
	})
	if err != nil {
		return nil, err
	}
	result := counter.finish()
	result.Gaps = gaps
	result.RulesErr = addRulesInForce(ctx, node, &result.Card)
	result.Sort()
	return result, nil
}

func (g *Gaps) addPage(page *apiv1.ListDecisionsResponse, fromMs int64) {
	for _, name := range page.Unreachable {
		if !slices.Contains(g.Unreachable, name) {
			g.Unreachable = append(g.Unreachable, name)
		}
	}
	g.Missing = page.Missing
	g.LeftOut = max(g.LeftOut, page.LeftOut) // each page counts the whole period
	if page.KeptFromMs > fromMs {
		g.CompleteFromMs = max(g.CompleteFromMs, page.KeptFromMs)
	}
}

// IsIncomplete reports whether answers of the period are missing.
func (g *Gaps) IsIncomplete() bool {
	isLost := func(m *apiv1.MissingHistory) bool { return m.SilentNode == "" }
	return len(g.Unreachable) > 0 || g.LeftOut > 0 || g.CompleteFromMs != 0 || slices.ContainsFunc(g.Missing, isLost)
}
