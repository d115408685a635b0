package console

import (
	"bytes"
	"cmp"
	"context"
	"embed"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/ownwrites"
)

//go:embed templates console.css old.css icon.svg live.js
var embeddedFiles embed.FS

var errPageNotFound = newPageError("path: there is no such page; choose one from the menu")

// requestTimeout limits how long a page waits for nodes.
const requestTimeout = 30 * time.Second

// pageContext holds one HTTP request and everything that a page handler needs to respond.
type pageContext struct {
	*http.Request
	console *Console
	w       http.ResponseWriter
	locale
	cachedPartners []*apiv1.Partner // see [pageContext.partners]
	headline       *headline        // copied to layoutData.Headline
}

// layoutData is the data passed to the layout template. Page holds the page's own data; the other fields
// fill the menu and the header.
type layoutData struct {
	Root     string // secret prefix of all links
	Language string // BCP 47
	Theme    string // light or dark; empty to follow the system
	Title    string
	// SharedURL lets a colleague open the same page in `risknet console`. It is empty for pages
	// that exist only in this process, such as a task's result.
	SharedURL    string
	Institution  string
	IsDemo       bool   // the console shows sample data
	Node         string // node label, to tell several open consoles apart
	Menu         []menuEntry
	Counts       map[string]string // number of pending tasks, by menu path
	ActiveEntry  menuEntry         // the menu entry of this page
	ActiveTab    string            // path of the open tab
	SearchHint   string            // placeholder of the search field; empty hides the field
	Headline     *headline         // only on the hub's start page
	RelatedEntry *relatedEntry     // the inbox entry about this page, or nil
	CopyWarning  string            // set if no second node has confirmed the user's last write
	Page         any

	path  string // path of the page
	query url.Values
}

// LinkWith returns a link to this page with one query parameter set, such as the language or the
// theme.
func (f layoutData) LinkWith(param, value string) string {
	query := maps.Clone(f.query)
	query.Set(param, value)
	return f.Root + "/" + pageURL(f.path, query)
}

func (c *Console) serve(w http.ResponseWriter, r *http.Request, handler func(*pageContext) error) {
	ctx, cancel := context.WithTimeout(c.writes.Track(r.Context()), requestTimeout)
	defer cancel()
	pc := &pageContext{Request: r.WithContext(ctx), console: c, w: w, locale: parseLocale(r.Header.Get("Accept-Language"))}
	query := r.URL.Query()
	if c.applyLanguageAndTheme(query) {
		_ = pc.redirect(pageURL(strings.TrimPrefix(r.URL.Path, "/"), query))
		return
	}
	if selected := c.language.Load(); selected != nil {
		pc.locale = *selected
	}
	if err := handler(pc); err != nil {
		pc.showError(err)
	}
}

// applyLanguageAndTheme applies the "lang" and "theme" parameters and removes them from query.
func (c *Console) applyLanguageAndTheme(query url.Values) (hasChanged bool) {
	if language := query.Get("lang"); language != "" {
		l := parseLocale(language)
		c.language.Store(&l)
		query.Del("lang")
		hasChanged = true
	}
	if theme := query.Get("theme"); theme != "" {
		if theme != "light" && theme != "dark" {
			theme = ""
		}
		c.theme.Store(&theme)
		query.Del("theme")
		hasChanged = true
	}
	return hasChanged
}

// pageURL returns a page's relative URL in the form that [ParsePage] accepts. The URL needs no
// escaping when quoted in a shell command.
func pageURL(path string, query url.Values) string {
	if len(query) == 0 {
		return path
	}
	return path + "?" + query.Encode()
}

// redirect responds with 303 See Other, so that reloading the target page does not resubmit a form.
func (pc *pageContext) redirect(page string) error {
	if pc.Method == http.MethodPost { // submitting the form may have completed a pending task
		pc.console.menuCounts.expire()
	}
	pc.w.Header().Set("Location", "/"+pc.console.guard.secret+"/"+page)
	pc.w.WriteHeader(http.StatusSeeOther)
	return nil
}

// render renders the named template with a translated title.
func (pc *pageContext) render(status int, name, title, sharedURL string, page any) error {
	c := pc.console
	pageFrame := layoutData{Root: "/" + c.guard.secret, Language: pc.languageTag(), Title: pc.translate(title), SharedURL: sharedURL,
		Institution: cmp.Or(c.node.Profile().Institution, c.role), IsDemo: c.isDemo, Node: nodeLabel(c.node), Menu: c.menu, Counts: c.menuBadges(pc.Context()), Headline: pc.headline, Page: page,
		path: strings.TrimPrefix(pc.URL.Path, "/"), query: pc.URL.Query()}
	pageFrame.ActiveEntry, pageFrame.ActiveTab = c.findMenuEntry(pageFrame.path)
	pageFrame.RelatedEntry = c.findRelatedEntry(pc, pageFrame.path)
	// A progress page reloads itself, so a warning on it would vanish.
	if name != "progress.html" && c.writes.Wait(pc.Context()) {
		pageFrame.CopyWarning = pc.translate(ownwrites.Warning)
	}
	if theme := c.theme.Load(); theme != nil {
		pageFrame.Theme = *theme
	}
	if c.hasSearch {
		pageFrame.SearchHint = pc.translate(searchHints[c.role])
	}
	var out bytes.Buffer
	if err := pc.template(name).ExecuteTemplate(&out, "layout.html", pageFrame); err != nil {
		return fmt.Errorf("page %s: %w", name, err)
	}
	pc.w.Header().Set("Content-Type", "text/html; charset=utf-8")
	pc.w.WriteHeader(status)
	_, _ = pc.w.Write(escapeControls(out.Bytes())) // fails only if the browser disconnected
	return nil
}

func nodeLabel(n Node) string {
	profile := n.Profile()
	endpoint := profile.Endpoint
	if withEndpoint, ok := n.(interface{ Endpoint() string }); ok { // may differ from the profile's endpoint
		endpoint = withEndpoint.Endpoint()
	}
	return strings.TrimPrefix(profile.Institution+" "+endpoint, " ")
}

func httpStatus(err error) int {
	call, isCallError := errors.AsType[*client.CallError](err)
	switch {
	case errors.Is(err, errPageNotFound), errors.Is(err, errNoPartnerRecord):
		return http.StatusNotFound
	case isCallError && call.Temporary():
		return http.StatusBadGateway
	}
	return http.StatusBadRequest
}

func (pc *pageContext) showError(err error) {
	if renderErr := pc.render(httpStatus(err), "error.html", "Error", "", pc.explainError(err)); renderErr != nil {
		http.Error(pc.w, renderErr.Error(), http.StatusInternalServerError)
	}
}
