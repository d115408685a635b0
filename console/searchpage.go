package console

import (
	"context"
	"errors"
	"net/http"
	"strconv"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
)

// searchHandlers serves the search pages and the subject page. It caches recent searches and
// their results in memory.
type searchHandlers struct {
	*Console
	queries    recentValues[searchQuery]
	activities recentValues[activityCache]
}

// searchQuery is a search query and its results. A query may contain raw identifiers, so it is held
// in memory only.
type searchQuery struct {
	text          string
	isOrderNumber bool                              // the user confirmed that the query is an order number
	results       [2]backgroundValue[[]resultGroup] // results in English and in Chinese
}

func (c *Console) searchPages() routeTable {
	h := &searchHandlers{Console: c}
	return routeTable{
		"GET /search":          h.searchPage,
		"POST /search":         h.search,
		"GET /search/{number}": h.resultsPage,
		"GET /about":           h.subjectPage,
	}
}

// resultsView is the search page, including any results.
type resultsView struct {
	Query          string // empty before a search
	Groups         []resultGroup
	IsLoading      bool // the search is still running
	Error          *errorView
	CanSeePayments bool // false for auditors
}

// resultGroup holds the results for one line of the query, or for one number within a line.
type resultGroup struct {
	Text string
	Hits []searchHit
	// AsksIfOrder makes the page ask whether the text is an order number. The text is looked up
	// as an order number only after the user confirms.
	AsksIfOrder   bool
	SearchedKinds string
	Failures      []string // an error message for each kind of record that failed
	MissingReason string   // why a ledger entry or listing was not found, if known
}

// searchHit is one search result.
type searchHit struct {
	Badge, BadgeClass string
	Text, Details     string
	AtMS              int64 // 0 if the hit has no time
	URL               string
}

func (h *searchHandlers) canSeePayments() bool { return h.node.Profile().Role() != roleAuditor }

func (h *searchHandlers) searchPage(pc *pageContext) error {
	return pc.render(http.StatusOK, "search.html", pc.translate("Search"), "", &resultsView{CanSeePayments: h.canSeePayments()})
}

// search stores the query and redirects to the results. The URL contains only a sequence number,
// because the query may be a raw identifier.
func (h *searchHandlers) search(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	return pc.redirect("search/" + strconv.Itoa(h.queries.add(&searchQuery{text: pc.PostForm.Get("q"), isOrderNumber: pc.PostForm.Get("as") == "order"})))
}

var errSearchExpired = problem.Errorf("path: this search is no longer available in the console; enter the query again")

// resultsPage shows the results of a search. If there is exactly one result, it redirects there,
// unless part of the search failed or the query might also be an order number.
func (h *searchHandlers) resultsPage(pc *pageContext) error {
	number, err := strconv.Atoi(pc.PathValue("number"))
	if err != nil {
		return errPageNotFound
	}
	query := h.queries.get(number)
	if query == nil {
		return errSearchExpired
	}
	page := &resultsView{Query: query.text, CanSeePayments: h.canSeePayments()}
	lines, err := client.ParseSearch(query.text)
	if err != nil {
		page.Error = pc.explainError(err)
		return pc.render(http.StatusBadRequest, "search.html", pc.translate("Search"), "", page)
	}
	groups, finishedAtMS := h.startSearch(pc, query, lines)(slowDataTimeout)
	page.Groups, page.IsLoading = groups, finishedAtMS == 0
	if len(groups) == 1 && len(groups[0].Hits) == 1 && !groups[0].AsksIfOrder && len(groups[0].Failures) == 0 {
		return pc.redirect(groups[0].Hits[0].URL)
	}
	return pc.render(http.StatusOK, "search.html", pc.translate("Search"), "", page)
}

// resultsMaxAge is how long results are cached. After that, reloading the page repeats the search.
const resultsMaxAge = 2 * time.Second

// startSearch starts searching for every line in the background. The returned function waits for
// the results up to a timeout.
func (h *searchHandlers) startSearch(pc *pageContext, query *searchQuery, lines []client.SearchText) func(time.Duration) ([]resultGroup, int64) {
	language := 0
	if pc.chinese {
		language = 1
	}
	return query.results[language].refresh(resultsMaxAge, h.tasks.running.Go, func() (groups []resultGroup, err error) {
		ctx, cancel := context.WithTimeout(h.tasks.context, requestTimeout)
		defer cancel()
		// The search may outlive the request, so it uses a separate context.
		backgroundPC := &pageContext{Request: pc.WithContext(ctx), console: pc.console, locale: pc.locale}
		for i := range lines {
			groups = append(groups, h.searchLine(backgroundPC, &lines[i], query.isOrderNumber)...)
		}
		return groups, nil
	})
}

// subjectURL returns the URL of a subject's page.
func subjectURL(s *apiv1.Subject) string {
	return pageURL("about", map[string][]string{"subject": {encodeSubject(&apiv1.Subject{Kind: s.Kind, Tokens: s.Tokens})}})
}

// isNotFound reports whether err means that a record does not exist. A malformed id also counts as
// not found.
func isNotFound(err error) bool {
	call, ok := errors.AsType[*client.CallError](err)
	return ok && (call.IsNotFound() || call.IsInvalidRequest())
}
