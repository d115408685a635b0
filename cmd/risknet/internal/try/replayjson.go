package try

import (
	"fmt"
	"time"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/jobs/backtest/history"
	"github.com/risknet/risknet/jobs/backtest/simulation"
	"github.com/risknet/risknet/jobs/scorecard"
)

type replayJSON struct {
	Payments       int                    `json:"payments"`
	Institutions   int                    `json:"institutions"`
	DelayHours     float64                `json:"delay_hours"`
	Frauds         int                    `json:"frauds"`
	Scenarios      map[string]int         `json:"scenarios"`
	FraudsCaught   int                    `json:"caught"`
	GenuineStopped int                    `json:"stopped"`
	ByPolicy       map[string]policyTally `json:"by_policy"`
	Seconds        float64                `json:"seconds"`

	Good                  int                 `json:"good"`
	Reviewed              int                 `json:"reviewed"` // good payments with the advice observe
	Neither               int                 `json:"neither"`
	From                  string              `json:"from"`
	To                    string              `json:"to"`
	AreInstitutionsMadeUp bool                `json:"institutions_made_up"`
	FraudsWithReportTime  int                 `json:"frauds_with_reported"`
	IsSimulated           bool                `json:"simulated"`
	AddedRule             string              `json:"added_rule,omitempty"`
	Young                 *youngPayments      `json:"too_young,omitempty"`
	Input                 history.Remarks     `json:"input"`
	Card                  scorecard.Card      `json:"scorecard"`
	CannotMatch           map[string][]string `json:"cannot_match"`
	DefaultedFacts        map[string]int      `json:"defaulted_facts"`
	Payees                reportedPayees      `json:"payees"`

	first, last int64          // the times of From and To
	zone        *time.Location // in which days are printed
	options     *simulation.Options
}

type policyTally struct {
	FraudsCaught   int            `json:"caught"`
	GenuineStopped int            `json:"stopped"`
	Scenarios      map[string]int `json:"scenarios"`
	// ProtectedAfterHours is the median time that reports take to protect a terminal. It runs from
	// the terminal's oldest report still in force until reports first help to stop a fraud there. It
	// is zero if that never happened.
	ProtectedAfterHours float64 `json:"protected_after_hours"`
}

// youngPayments are the last ones, whose labels may be missing.
type youngPayments struct {
	From     string `json:"from"`
	Payments int    `json:"payments"`

	first int64 // the time of From
}

func newReplayJSON(h *history.History, remarks history.Remarks, o *simulation.Options, r *simulation.Result) *replayJSON {
	counted := h.Since(o.Since)
	out := &replayJSON{
		Payments: len(counted), Frauds: r.Card.All.Frauds.Payments, Good: r.Card.All.Good.Payments, Neither: r.Card.All.Neither.Payments,
		first: counted[0].At, last: counted[len(counted)-1].At, zone: h.Zone, options: o,
		Institutions: r.Institutions, AreInstitutionsMadeUp: o.Institutions > 1, DelayHours: o.Delay.Hours(),
		IsSimulated: h.IsSimulated, Scenarios: countsByScenarioName(r.Frauds), ByPolicy: map[string]policyTally{},
		FraudsCaught: r.Card.Stopped.Frauds.Payments, GenuineStopped: r.Card.Stopped.Good.Payments,
		Input: remarks, Card: r.Card, CannotMatch: r.CannotMatch, DefaultedFacts: r.DefaultedFacts,
		Payees: newReportedPayees(h, r.Payees), Reviewed: r.Reviewed,
	}
	out.From, out.To = cli.TimeText(out.first), cli.TimeText(out.last)
	for name, t := range r.Policies {
		out.ByPolicy[name] = policyTally{
			FraudsCaught: t.Caught(), GenuineStopped: t.Stopped, Scenarios: countsByScenarioName(t.Frauds),
			ProtectedAfterHours: float64(t.ProtectedAfter()) / float64(time.Hour.Milliseconds()),
		}
	}
	for i := range counted {
		if p := &counted[i]; p.IsFraud() && p.ReportedAt != 0 {
			out.FraudsWithReportTime++
		}
	}
	if r.HasAmountRule {
		out.AddedRule = simulation.AmountRule
	}
	if young := h.YoungPayments(o.Delay); len(young) > 0 {
		young = young[max(0, len(young)-len(counted)):]
		out.Young = &youngPayments{From: cli.TimeText(young[0].At), Payments: len(young), first: young[0].At}
	}
	return out
}

func countsByScenarioName(scenarios map[uint8]int) map[string]int {
	out := map[string]int{}
	for scenario, n := range scenarios {
		out[fmt.Sprint(scenario)] = n
	}
	return out
}
