// Package network has the page about the health of the nodes, and tracks their outages.
package network

import (
	"embed"
	"html/template"

	"github.com/risknet/risknet/console/internal/web"
)

//go:embed templates
var templates embed.FS

// Handlers serves the pages of this package.
type Handlers struct {
	*web.Session

	NodeStatus nodeStatusCache
	Outages    outageTracker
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
			"GET /network":     h.networkPage,
			"GET /network.csv": h.networkCSV,
		},
		Funcs: func(l web.Locale) template.FuncMap {
			return template.FuncMap{"downSince": func(n NodeView) string { return DownSinceText(l, &n) }}
		},
	}
}
