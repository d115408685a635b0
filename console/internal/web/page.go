package web

import (
	"bytes"
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"time"
	"unicode/utf8"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/ownwrites"
	"github.com/risknet/risknet/console/internal/markup"
	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/demostory"
)

var ErrPageNotFound = Errorf("path: page not found; choose one from the menu")

// RequestTimeout limits how long a page waits for nodes.
const RequestTimeout = 30 * time.Second

// Page holds one HTTP request and everything that a page handler needs to respond.
type Page struct {
	*http.Request
	Session *Session
	Out     http.ResponseWriter
	Locale
	File           File             // see [Change.MaxFileBytes]
	cachedPartners []*apiv1.Partner // see [Page.Partners]
	Headline       *Headline        // copied to layoutData.Headline

	// Proposal is set if the form comes from a proposal, and not from the browser.
	Proposal *team.Proposal
	deskRequest
	mistakes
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
	Menu         []MenuEntry
	Counts       map[string]string // number of pending tasks, by menu path
	ActiveEntry  MenuEntry         // the menu entry of this page
	ActiveTab    string            // path of the open tab
	SearchHint   string            // placeholder of the search field; empty hides the field
	Headline     *Headline         // only on the hub's start page
	RelatedEntry *RelatedEntry     // the inbox entry about this page, or nil
	CopyWarning  string            // set if no second node has confirmed the user's last write
	CanWrite     bool
	HasMerchants bool       // the desk has a table of them
	Desk         *deskFrame // nil in a console
	Page         any

	path  string // path of the page
	query url.Values
}

// LinkWith returns a link to this page with one query parameter set, such as the language or the
// theme.
func (f layoutData) LinkWith(param, value string) string {
	query := maps.Clone(f.query)
	query.Set(param, value)
	return f.Root + "/" + URL(f.path, query)
}

func (s *Session) serve(w http.ResponseWriter, r *http.Request, handler func(*Page) error) {
	ctx, cancel := context.WithTimeout(s.writes.Track(r.Context()), RequestTimeout)
	defer cancel()
	pc := &Page{Request: r.WithContext(ctx), Session: s, Out: w, Locale: ParseLocale(r.Header.Get("Accept-Language"))}
	query := r.URL.Query()
	if s.applyLanguageAndTheme(query) {
		_ = pc.Redirect(URL(strings.TrimPrefix(r.URL.Path, "/"), query))
		return
	}
	if selected := s.language.Load(); selected != nil {
		pc.Locale = *selected
	}
	if err := handler(pc); err != nil {
		pc.showError(err)
	}
}

// applyLanguageAndTheme applies the "lang" and "theme" parameters and removes them from query.
func (s *Session) applyLanguageAndTheme(query url.Values) (hasChanged bool) {
	if language := query.Get("lang"); language != "" {
		l := ParseLocale(language)
		s.language.Store(&l)
		query.Del("lang")
		hasChanged = true
	}
	if theme := query.Get("theme"); theme != "" {
		if theme != "light" && theme != "dark" {
			theme = ""
		}
		s.theme.Store(&theme)
		query.Del("theme")
		hasChanged = true
	}
	return hasChanged
}

// URL returns a page's relative URL in the form that [ParsePage] accepts. The URL needs no
// escaping when quoted in a shell command.
func URL(path string, query url.Values) string {
	if len(query) == 0 {
		return path
	}
	return path + "?" + query.Encode()
}

// Redirect responds with 303 See Other, so that reloading the target page does not resubmit a form.
func (pc *Page) Redirect(page string) error {
	if pc.Method == http.MethodPost { // submitting the form may have completed a pending task
		pc.Session.inbox.ExpireCounts()
		pc.Session.redirected.Store(&redirectedForm{"/" + page, *pc.submission()})
	}
	pc.Out.Header().Set("Location", pc.AbsoluteURL(page))
	pc.nextPage = page
	pc.Out.WriteHeader(http.StatusSeeOther)
	return nil
}

// Render renders the named template with a translated title.
func (pc *Page) Render(status int, name, title, sharedURL string, page any) error {
	c := pc.Session
	pageFrame := layoutData{
		Root:         c.root,
		CanWrite:     c.CanWrite(),
		HasMerchants: c.Identifiers.Merchants != nil,
		Language:     pc.LanguageTag(),
		Title:        pc.Translate(title),
		SharedURL:    sharedURL,
		Institution:  cmp.Or(c.Node.Profile().Institution, c.Role),
		IsDemo:       c.IsDemo,
		Node:         nodeLabel(c.Node),
		Menu:         c.Menu,
		Counts:       c.inbox.MenuBadges(pc.Context()),
		Headline:     pc.Headline,
		Page:         page,
		path:         strings.TrimPrefix(pc.URL.Path, "/"),
		query:        pc.URL.Query(),
	}
	pageFrame.ActiveEntry, pageFrame.ActiveTab = c.FindMenuEntry(pageFrame.path)
	if tabs := pageFrame.ActiveEntry.Tabs; slices.ContainsFunc(tabs, needsPartners) && c.IsAlone(pc.Context()) {
		pageFrame.ActiveEntry.Tabs = slices.DeleteFunc(slices.Clone(tabs), needsPartners)
	}
	pageFrame.RelatedEntry = c.inbox.FindRelatedEntry(pc, pageFrame.path)
	// A progress page reloads itself, so a warning on it would vanish.
	if name != "progress.html" && c.writes.Wait(pc.Context()) {
		pageFrame.CopyWarning = pc.Translate(ownwrites.Warning)
	}
	if theme := c.theme.Load(); theme != nil {
		pageFrame.Theme = *theme
	}
	if c.hasSearch {
		pageFrame.SearchHint = pc.Translate(SearchHints[c.Role])
	}
	if c.Desk != nil {
		c.Desk.fillFrame(pc, &pageFrame)
	}
	var out bytes.Buffer
	if err := pc.Session.template(pc.Locale, name).ExecuteTemplate(&out, layoutFile, pageFrame); err != nil {
		return fmt.Errorf("page %s: %w", name, err)
	}
	content, err := pc.keepInput(status, escapeControls(out.Bytes()))
	if err != nil {
		return err
	}
	return pc.sendPage(status, content)
}

func (pc *Page) sendPage(status int, page []byte) (err error) {
	pc.status = status
	if status >= http.StatusBadRequest { // submitted values have been added
		page = escapeControls(page)
	}
	if pc.Session.IsDemo {
		page = []byte(demostory.TranslateNotes(string(page), pc.Chinese))
	}
	if pc.Session.Desk != nil {
		if page, err = markup.Limit(page, pc.Session.mayRequest); err != nil {
			return err
		}
	}
	pc.Out.Header().Set("Content-Type", "text/html; charset=utf-8")
	pc.Out.WriteHeader(status)
	_, _ = pc.Out.Write(page) // fails only if the browser disconnected
	return nil
}

func nodeLabel(n Node) string {
	return strings.TrimPrefix(n.Profile().Institution+" "+n.Endpoint(), " ")
}

// StatusOf returns the HTTP status of a page that shows err, which may be nil.
func StatusOf(err error) int {
	call, isCallError := errors.AsType[*client.CallError](err)
	switch {
	case err == nil:
		return http.StatusOK
	case errors.Is(err, ErrPageNotFound), errors.Is(err, ErrNoPartnerRecord):
		return http.StatusNotFound
	case isCallError && call.Temporary():
		return http.StatusBadGateway
	case isCallError:
		return http.StatusBadRequest
	}
	return cmp.Or(statusByKind[problem.KindOf(err)], http.StatusBadRequest)
}

var statusByKind = map[problem.Kind]int{
	problem.Forbidden: http.StatusForbidden,
	problem.TooMuch:   http.StatusTooManyRequests,
	problem.NotNow:    http.StatusServiceUnavailable,
}

func (pc *Page) showError(err error) {
	if renderErr := pc.ShowError(StatusOf(err), pc.ExplainError(err)); renderErr != nil {
		http.Error(pc.Out, renderErr.Error(), http.StatusInternalServerError)
	}
}

func (pc *Page) Now() time.Time { return wallclock.Now() }

// Root returns the secret prefix of all paths of the console.
func (pc *Page) Root() string { return pc.Session.root }

// AbsoluteURL returns the absolute path of a page, including the console's secret path prefix. The
// templates of the components in parts.go cannot access that prefix, so their links must already
// contain it.
func (pc *Page) AbsoluteURL(page string) string {
	return pc.Session.root + "/" + page
}

// BriefWait is how long a page waits for optional data, such as the stopped payments on the
// start page. Data that takes longer appears on the next reload.
const BriefWait = 150 * time.Millisecond

// SlowDataTimeout is how long a page waits for slow data such as listings. Nodes do not index
// listings by institution, so a search may scan millions of keys between two matches.
const SlowDataTimeout = 150 * time.Millisecond

// escapeControls replaces characters that could disguise text with JSON-style escapes such as
// \u202e. This is needed because much of a page's text comes from other institutions. The function
// is applied to the whole rendered page, so that templates need not call it.
func escapeControls(page []byte) []byte {
	if bytes.IndexFunc(page, isControl) < 0 {
		return page
	}
	out := make([]byte, 0, len(page)+64)
	for len(page) > 0 {
		r, size := utf8.DecodeRune(page)
		if isControl(r) {
			out = fmt.Appendf(out, `\u%04x`, r)
		} else {
			out = utf8.AppendRune(out, r)
		}
		page = page[size:]
	}
	return out
}

// isControl reports whether r is a control character other than \t and newline, a Unicode line or
// paragraph separator, or a bidirectional text control.
func isControl(r rune) bool {
	return r < ' ' && r != '\n' && r != '\t' || 0x7f <= r && r < 0xa0 || r == 0x061c || r == 0x200e || r == 0x200f ||
		0x2028 <= r && r <= 0x202e || 0x2066 <= r && r <= 0x2069
}

// RelatedEntry is the inbox entry for the record on the current page, such as a complaint. The user
// can claim the entry there without going to the inbox.
type RelatedEntry struct {
	*apiv1.InboxEntry
	Text              string // one-sentence description
	IsClaimedByUser   bool
	UserName          string // empty if unknown
	TaskURL, TaskText string // of its own page, which only a desk has
}
