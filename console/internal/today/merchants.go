package today

import (
	"context"
	"maps"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/memo"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/ranking"
)

const (
	// topMerchants is the number of rows of each view on the start pages.
	topMerchants = 5
	// rankingRestFactor is how many times its own duration a ranking is cached, so a small institution sees a new
	// chargeback within a minute, and a large one loads its nodes only once an hour.
	rankingRestFactor = 200
)

// rankings holds both views of the merchant ranking, or an error.
type rankings struct {
	disputed, flagged *ranking.Table
	maxAge            time.Duration
	err               error
}

// rankingsKey is the key of the cache that the sessions of a desk share.
type rankingsKey struct{}

// loadRankings refreshes the rankings in the background. It returns the last result, or nil before the first.
func (h *Handlers) loadRankings(wait time.Duration) *rankings {
	cache := &h.rankingsCache
	if h.Desk != nil {
		shared, _ := h.Desk.Shared.LoadOrStore(rankingsKey{}, cache)
		cache = shared.(*memo.BackgroundValue[*rankings])
	}
	maxAge := benefitRetry
	if last := cache.Value(); last != nil {
		maxAge = max(maxAge, last.maxAge)
	}
	result, _ := cache.Refresh(maxAge, h.Tasks.Running.Go, func() (*rankings, error) {
		ctx, cancel := context.WithTimeout(h.Tasks.Context, benefitTimeout)
		defer cancel()
		return rankMerchants(ctx, h.Node), nil
	})(wait)
	return result
}

func rankMerchants(ctx context.Context, node web.Node) *rankings {
	start, now := time.Now(), wallclock.Now()
	disputed, err := ranking.Disputed(ctx, node, now)
	if err != nil {
		return &rankings{err: err}
	}
	flagged, err := ranking.Flagged(ctx, node, now)
	if err != nil {
		return &rankings{err: err}
	}
	for _, t := range []*ranking.Table{disputed, flagged} { // the start pages must not wait for their rows
		top, err := t.Complete(ctx, node, t.Rows[:min(len(t.Rows), topMerchants)])
		if err != nil {
			return &rankings{err: err}
		}
		copy(t.Rows, top.Rows)
	}
	r := &rankings{disputed: disputed, flagged: flagged}
	if len(disputed.Unreachable)+len(flagged.Unreachable) == 0 {
		r.maxAge = min(rankingRestFactor*time.Since(start), benefitMaxAge)
	}
	return r
}

// merchantTable is one view of the ranking, for the template "merchants".
type merchantTable struct {
	web.Table[merchantRow]
	Title, Link, Period string
	IsFlagged           bool
	Warnings            []string
	isIncomplete        bool
}

type merchantRow struct {
	*ranking.Row
	Subject   web.SubjectLink
	Sums      []string
	Why, Span string
}

func newMerchantTable(pc *web.Page, t *ranking.Table, rows web.Table[*ranking.Row]) *merchantTable {
	view := &merchantTable{
		Title:    pc.Translate("Disputed merchants"),
		Link:     pc.AbsoluteURL("merchants"),
		Period:   pc.Translate("Last %d days, as of %s", ranking.Days, pc.FormatDayTimeMillis(t.ToMs)),
		Warnings: pc.FormatAll(t.Warnings(pc.FormatDayTimeMillis)),
	}
	view.isIncomplete = len(t.Unreachable)+len(t.Missing) > 0 || t.LeftOut > 0 || t.ReadFromMs > 0 || t.CompleteFromMs > 0
	if t.IsFlagged {
		view.Title, view.IsFlagged = pc.Translate("Flagged merchants"), true
		view.Link += "?view=flagged"
	}
	view.Table = web.MapRows(rows, func(r *ranking.Row) merchantRow {
		link := pc.LinkSubject(r.Merchant.Kind, r.Merchant.Tokens...)
		return merchantRow{r, link, pc.FormatTotals(r.Amounts), pc.Format(r.ReasonText()), pc.Format(r.SpanText(pc.FormatDayTimeMillis))}
	})
	return view
}

// merchantsPanel is the part of the start pages that shows the top of each view that has rows.
type merchantsPanel struct {
	Tables    []*merchantTable
	IsLoading bool
	Error     *web.ErrorView
}

// loadMerchantsPanel never waits for the nodes. Call it after the page's other searches, because a node runs only a
// few searches at a time, and a refresh would delay them.
func (h *Handlers) loadMerchantsPanel(pc *web.Page) (panel merchantsPanel) {
	r := h.loadRankings(0)
	switch {
	case r == nil:
		return merchantsPanel{IsLoading: true}
	case problem.KindOf(r.err) == problem.WrongState: // the institution stores no decisions
		return panel
	case r.err != nil:
		return merchantsPanel{Error: pc.ExplainError(r.err)}
	}
	for _, t := range []*ranking.Table{r.disputed, r.flagged} {
		if len(t.Rows) > 0 || len(t.Unreachable) > 0 {
			top := web.NewTable(pc, "merchants", t.Rows)
			top.Rows = top.Rows[:min(len(top.Rows), topMerchants)]
			panel.Tables = append(panel.Tables, newMerchantTable(pc, t, top))
		}
	}
	return panel
}

// readRanking returns the view in the URL, or nil while the first ranking is being computed.
func (h *Handlers) readRanking(pc *web.Page, wait time.Duration, pageSize int) (*merchantTable, error) {
	name := pc.URL.Query().Get("view")
	if name != "" && name != "disputed" && name != "flagged" {
		return nil, web.Errorf("view: must be disputed or flagged")
	}
	r := h.loadRankings(wait)
	if r == nil {
		return nil, nil
	}
	if r.err != nil {
		return nil, r.err
	}
	t := r.disputed
	if name == "flagged" {
		t = r.flagged
	}
	rows := web.NewTable(pc, "merchants", t.Rows)
	if err := rows.SelectPage(pageSize); err != nil {
		return nil, err
	}
	shown, err := t.Complete(pc.Context(), h.Node, rows.Rows)
	if err != nil {
		return nil, err
	}
	rows.Rows = shown.Rows
	return newMerchantTable(pc, shown, rows), nil
}

func (h *Handlers) merchantsPage(pc *web.Page) error {
	view, err := h.readRanking(pc, web.BriefWait, web.RowsPerPage)
	if err != nil {
		return err
	}
	return pc.Render(http.StatusOK, "merchants.html", "Merchant ranking", web.URL("merchants", pc.URL.Query()), view)
}

// maxExportedMerchants is lower than other exports' limit, because each row takes requests to the nodes.
const maxExportedMerchants = 2000

func (h *Handlers) merchantsCSV(pc *web.Page) error {
	view, err := h.readRanking(pc, web.SlowDataTimeout, maxExportedMerchants)
	if err != nil {
		return err
	}
	if view == nil {
		return pc.Redirect(web.URL("merchants", pc.URL.Query())) // the page shows that it is loading
	}
	count, share := "Disputes", "Dispute rate"
	if view.IsFlagged {
		count, share = "Flagged payments", "Share of attempts"
	}
	view.AddColumn(count, func(r merchantRow) string { return web.NumberCell(r.Count) })
	view.AddColumn("Payments", func(r merchantRow) string { return strings.ReplaceAll(r.PaymentsText(), ",", "") })
	view.AddColumn(share, func(r merchantRow) string { return r.ShareText() })
	view.AddColumn("Payers", func(r merchantRow) string { return web.NumberCell(r.Payers) })
	currencies := map[string]int64{}
	for _, r := range view.Rows {
		maps.Copy(currencies, r.Amounts)
	}
	for _, currency := range slices.Sorted(maps.Keys(currencies)) {
		view.AddTitledColumn(pc.Translate("Amount")+" ("+currency+")", func(r merchantRow) string { return web.AmountCell(r.Amounts[currency], currency) })
	}
	if view.IsFlagged {
		view.AddColumn("Most common reason", func(r merchantRow) string { return r.Why })
	}
	view.AddColumn("Terminated", func(r merchantRow) string { return strconv.FormatBool(r.IsTerminated) })
	view.AddMerchantColumns(func(r merchantRow) *apiv1.Subject { return r.Merchant })
	return view.SendCSV(web.CSVName("merchants", view.PageCount > 1 || view.isIncomplete))
}
