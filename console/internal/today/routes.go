// Package today has the start pages of a member and of the hub, and the merchant ranking that both show.
package today

import (
	"embed"

	"github.com/risknet/risknet/console/internal/auditor"
	"github.com/risknet/risknet/console/internal/inbox"
	"github.com/risknet/risknet/console/internal/ledgercount"
	"github.com/risknet/risknet/console/internal/memo"
	"github.com/risknet/risknet/console/internal/network"
	"github.com/risknet/risknet/console/internal/web"
)

//go:embed templates
var templates embed.FS

// Handlers serves the pages of this package.
type Handlers struct {
	*web.Session
	network *network.Handlers
	auditor *auditor.Handlers
	inbox   *inbox.Handlers

	todayEventCounter    ledgercount.Counter // counts ledger events for the hub's start page
	stoppedPaymentsCache memo.BackgroundValue[*stoppedSummary]
	benefitCache         memo.BackgroundValue[*benefit]
	rankingsCache        memo.BackgroundValue[*rankings]
	yesterdayCache       memo.BackgroundValue[*dayTotals]
	lastDayCache         memo.BackgroundValue[*auditor.NewestEntries] // entries of the last 24 hours
}

// New returns the handlers of one session.
func New(session *web.Session, network *network.Handlers, auditor *auditor.Handlers, inbox *inbox.Handlers) *Handlers {
	return &Handlers{Session: session, network: network, auditor: auditor, inbox: inbox}
}

// Area returns the routes, templates and labels of the pages.
func (h *Handlers) Area() web.Area {
	return web.Area{
		Templates: templates,
		Routes: web.Routes{
			"GET /inbox": h.inboxPage,

			"GET /today":     h.todayPage,
			"GET /today.csv": h.todayCSV,

			"GET /merchants":     h.merchantsPage,
			"GET /merchants.csv": h.merchantsCSV,
		},
		Labels: labels,
	}
}

var labels = web.Labels{
	"today": {"since": "Start date"},
}
