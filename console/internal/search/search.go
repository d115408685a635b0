package search

import (
	"context"
	"net/http"
	"strconv"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/memo"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/problem"
)

// searchQuery is a search query and its results. A query may contain raw identifiers, so it is held
// in memory only.
type searchQuery struct {
	text          string
	isOrderNumber bool                                   // the user confirmed that the query is an order number
	results       [2]memo.BackgroundValue[[]resultGroup] // results in English and in Chinese
}

// resultsView is the search page, including any results.
type resultsView struct {
	Query          string // empty before a search
	Groups         []resultGroup
	IsLoading      bool // the search is still running
	Error          *web.ErrorView
	CanSeePayments bool // false for auditors
}

// resultGroup holds the results for one line of the query, or for one number within a line.
type resultGroup struct {
	Text string
	Hits []searchHit
	// AsksIfOrder makes the page ask whether the text is an order number. The text is looked up
	// as an order number only after the user confirms.
	AsksIfOrder    bool
	SearchedKinds  string
	Failures       []string // an error message for each kind of record that failed
	MissingReason  string   // why a ledger entry or listing was not found, if known
	MayHaveExpired bool     // the text may be that of a payment that is no longer retained
}

// searchHit is one search result.
type searchHit struct {
	Badge, BadgeClass string
	Text, Details     string
	AtMS              int64 // 0 if the hit has no time
	URL               string
	Caveat            string // stands below the hits
}

func (h *Handlers) canSeePayments() bool { return h.Node.Profile().Role() != web.RoleAuditor }

func (h *Handlers) searchPage(pc *web.Page) error {
	return pc.Render(http.StatusOK, "search.html", pc.Translate("Search"), "", &resultsView{CanSeePayments: h.canSeePayments()})
}

// search stores the query and redirects to the results. The URL contains only a sequence number,
// because the query may be a raw identifier.
func (h *Handlers) search(pc *web.Page) error {
	return pc.Redirect("search/" + strconv.Itoa(h.queries.Add(&searchQuery{
		text:          pc.PostForm.Get("q"),
		isOrderNumber: pc.PostForm.Get("as") == "order",
	})))
}

var errSearchExpired = problem.Errorf("path: this search is no longer available in the console; enter the query again")

// resultsPage shows the results of a search. If there is exactly one result, it redirects there,
// unless part of the search failed or the query might also be an order number.
func (h *Handlers) resultsPage(pc *web.Page) error {
	number, err := strconv.Atoi(pc.PathValue("number"))
	if err != nil {
		return web.ErrPageNotFound
	}
	query := h.queries.Get(number)
	if query == nil {
		return errSearchExpired
	}
	page := &resultsView{Query: query.text, CanSeePayments: h.canSeePayments()}
	lines, err := client.ParseSearch(query.text)
	if err != nil {
		page.Error = pc.ExplainError(err)
		return pc.Render(http.StatusBadRequest, "search.html", pc.Translate("Search"), "", page)
	}
	groups, finishedAtMS := h.startSearch(pc, query, lines)(web.SlowDataTimeout)
	page.Groups = groups
	page.IsLoading = finishedAtMS == 0
	if len(groups) == 1 && len(groups[0].Hits) == 1 && !groups[0].AsksIfOrder && len(groups[0].Failures) == 0 {
		return pc.Redirect(groups[0].Hits[0].URL)
	}
	return pc.Render(http.StatusOK, "search.html", pc.Translate("Search"), "", page)
}

// resultsMaxAge is how long results are cached. After that, reloading the page repeats the search.
const resultsMaxAge = 2 * time.Second

// startSearch starts searching for every line in the background. The returned function waits for
// the results up to a timeout.
func (h *Handlers) startSearch(
	pc *web.Page, query *searchQuery, lines []client.SearchText,
) func(time.Duration) ([]resultGroup, int64) {
	language := 0
	if pc.Chinese {
		language = 1
	}
	return query.results[language].Refresh(resultsMaxAge, h.Tasks.Running.Go, func() (groups []resultGroup, err error) {
		ctx, cancel := context.WithTimeout(h.Tasks.Context, web.RequestTimeout)
		defer cancel()
		// The search may outlive the request, so it uses a separate context.
		backgroundPC := &web.Page{Request: pc.WithContext(ctx), Session: h.Session, Locale: pc.Locale}
		for i := range lines {
			groups = append(groups, h.searchLine(backgroundPC, &lines[i], query.isOrderNumber)...)
		}
		return groups, nil
	})
}
