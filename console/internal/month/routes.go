// Package month has the report of a month, as a page and as files.
package month

import (
	"embed"
	"sync"

	"github.com/risknet/risknet/console/internal/web"
)

//go:embed templates
var templates embed.FS

// Handlers serves the pages of this package.
type Handlers struct {
	*web.Session

	monthCounts sync.Map // maps a month to its *memo.BackgroundValue[[]figures.RiskStatistic]
}

// New returns the handlers of one session.
func New(session *web.Session) *Handlers {
	return &Handlers{Session: session}
}

// Area returns the routes, templates and labels of the pages.
func (h *Handlers) Area() web.Area {
	return web.Area{
		Templates: templates,
		Routes: web.Routes{
			"GET /month":       h.monthPage,
			"GET /month.csv":   h.monthCSV,
			"GET /month.xlsx":  h.monthWorkbook,
			"GET /month/print": h.monthPrintPage,
			"GET /month/close": h.closePage,
		},
		Changes: web.Changes{
			"POST /month/close": {
				MaxFileBytes: web.MaxTableBytes,
				Preview:      h.previewClosing,
				ConfirmedBy:  web.Confirmed,
				Plan:         h.planClosing,
				Apply:        h.closeDays,
				Show:         h.showClose,
			},
		},
		Forms:  map[string][]web.Field{"month/close": closeForm(web.Locale{})},
		Labels: labels,
	}
}

var labels = web.Labels{
	"month": {"month": "Report month", "file": "{field}File"},
}
