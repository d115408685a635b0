// Package rulesets has the pages about rule sets: reading, comparing, editing, trying and activating them.
package rulesets

import (
	"embed"
	"sync"
	"sync/atomic"

	"github.com/risknet/risknet/console/internal/memo"
	"github.com/risknet/risknet/console/internal/signing"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

//go:embed templates
var templates embed.FS

// Handlers serves the pages of this package.
type Handlers struct {
	*web.Session
	signing *signing.Handlers

	hits           sync.Map // maps a set and a period to its *memo.BackgroundValue[countedHits]
	memberHits     atomic.Pointer[memberHits]
	proposedTrials memo.RecentValues[proposedTrial]
	ownWarnings    atomic.Pointer[usecase.Warnings] // of the last change of the own rules, until a page shows them
}

// New returns the handlers of one session.
func New(session *web.Session, signing *signing.Handlers) *Handlers {
	return &Handlers{Session: session, signing: signing}
}

// Area returns the routes, templates and labels of the pages.
func (h *Handlers) Area() web.Area {
	return web.Area{
		Templates: templates,
		Routes: web.Routes{
			"GET /rules":                           h.rulesPage,
			"GET /rules.csv":                       h.rulesCSV,
			"GET /rules/compare":                   h.comparePage,
			"GET /rules/compare.csv":               h.compareCSV,
			"GET /own-rules":                       h.ownRulesPage,
			"GET /own-rules.csv":                   h.ownRulesCSV,
			"GET /rules/new":                       h.newRulePage,
			"GET /rules/edit":                      h.editPage,
			"GET /rules/edit/{number}":             h.editResultPage,
			"GET /rules/trials/{number}":           h.trialPage,
			"GET /rules/trials/{number}/sheet.csv": h.trialCSV,
			"GET /rules/hits/{number}":             h.hitsPage,
			"GET /rules/hits/{number}/sheet.csv":   h.hitsCSV,
			"GET /rules/change":                    h.signing.Preview(h.buildRuleCommand, nil),
		},
		Changes: web.Changes{
			"POST /rules/edit":   {MaxFileBytes: risk.MaxRuleSetBytes, Apply: h.editRules},
			"POST /rules/trials": {Apply: h.startPublishedTrial},
			"POST /rules/hits":   {Apply: h.startHitCount},
			"POST /rules/new":    {Apply: h.newRulePage},
			"POST /own-rules": {
				MaxFileBytes: risk.MaxRuleSetBytes,
				Preview:      h.previewOwnRules,
				ConfirmedBy:  "propose",
				Plan:         h.planOwnRules,
				Apply:        h.changeOwnRules,
				Show:         h.showOwnRules,
			},
			"POST /rules/change": {
				Apply: h.signing.Sign(h.buildRuleCommand),
			},
		},
		Forms:  map[string][]web.Field{"rules/new": newRuleForm},
		Labels: labels,
	}
}

var labels = web.Labels{
	"rules": {
		"from":     "From rule set",
		"to":       "To rule set",
		"hours":    "Hours",
		"fact":     "What to compare",
		"may_stop": "Limit on additional stopped payments (percent of all payments)",
		"days":     "Period to test (days)",
		"file":     "{field}File to use instead of this text",
		"source":   "{field}Enter a complete rule set, or enter individual rules to add them to the active set.",
	},
}
