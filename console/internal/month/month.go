package month

import (
	"bytes"
	"context"
	"crypto/sha256"
	"encoding/base64"
	"errors"
	"net/http"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/client/days"
	"github.com/risknet/risknet/console/internal/memo"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/workbook"
	"github.com/risknet/risknet/risk/figures"
)

// maxSelectableMonths is how many months the user can choose from. It roughly matches how far back
// institutions can submit figures.
const maxSelectableMonths = 24

var errNoDecryptionKey = web.Errorf("profile: the daily figures are encrypted, and your profile has no key to read them; create a sealing key on the Complaints page or run `risknet key seal`")

var errFiguresUndecryptable = web.Errorf("month: none of your keys can decrypt this month's figures; add your older keys to the profile, or ask the institutions to send the figures again as a correction with `risknet report close`")

type monthView struct {
	Month        string
	Months       []string
	IsEmpty      bool
	CanClose     bool
	IsJustClosed bool
	Charts       []figures.Chart
	Tables       []figures.Table
	Remarks      *figures.Table
	IsLoading    bool // some counts are still loading
	Error        *web.ErrorView
}

// readSelectedMonth returns the figures of the month in the URL. The default is the latest month
// for which any institution has submitted figures or, failing that, last month.
func (h *Handlers) readSelectedMonth(pc *web.Page) (*figures.Month, error) {
	if month := pc.URL.Query().Get("month"); month != "" {
		return h.readMonth(pc, month)
	}
	months := recentMonths(wallclock.Now())
	var emptyMonth *figures.Month
	for _, month := range months[:2] {
		m, err := h.readMonth(pc, month)
		if err != nil || m.Closed > 0 || m.IsUnreadable() { // Closed counts the days submitted
			return m, err
		}
		emptyMonth = m
	}
	// Neither recent month has figures. List the older days in one request, which is faster than
	// reading month by month.
	_, until, err := figures.Span(months[2])
	if err != nil {
		return nil, err
	}
	olderDays, err := h.Node.KeptDays(pc.Context(), months[len(months)-1]+"-01", until, false)
	if err != nil || len(olderDays) == 0 {
		return emptyMonth, err
	}
	newest := slices.MaxFunc(olderDays, func(a, b *apiv1.ClosedDay) int { return strings.Compare(a.Date, b.Date) })
	return h.readMonth(pc, newest.Date[:len(months[0])])
}

// recentMonths returns the selectable months, starting with the current one.
func recentMonths(now time.Time) (months []string) {
	firstOfMonth := now.AddDate(0, 0, 1-now.Day())
	for i := range maxSelectableMonths {
		months = append(months, firstOfMonth.AddDate(0, -i, 0).Format("2006-01"))
	}
	return months
}

func (h *Handlers) readMonth(pc *web.Page, month string) (*figures.Month, error) {
	h.KeysMu.RLock()
	defer h.KeysMu.RUnlock()
	m, err := days.BuildMonthReport(pc.Context(), h.Node, month, wallclock.Now())
	if err == nil && h.Role == web.RoleAuditor {
		openings, openingsErr := admin.LoadOpenings(h.InstitutionNamesPath)
		if openingsErr != nil {
			return nil, openingsErr
		}
		err = days.AddMembersWithoutFigures(pc.Context(), h.Node, m, openings, wallclock.Now())
	}
	if err != nil && len(h.Node.Profile().SealingKeys) == 0 {
		if _, isCallError := errors.AsType[*client.CallError](err); !isCallError {
			return nil, errNoDecryptionKey
		}
	}
	return m, err
}

// networkCountsMaxAge is how long the result of startCountingNetworkActivity is cached.
const networkCountsMaxAge = 5 * time.Minute

// startCountingNetworkActivity starts counting a month's activity, such as payments checked and
// listings reported. It runs in the background, because counting can take seconds. The returned
// function waits up to the given timeout, then returns the counts and their timestamp. The timestamp
// is zero until the first count has finished. If counting fails, the counts are empty.
func (h *Handlers) startCountingNetworkActivity(month string) func(time.Duration) ([]figures.RiskStatistic, int64) {
	cached, _ := h.monthCounts.LoadOrStore(month, &memo.BackgroundValue[[]figures.RiskStatistic]{})
	return cached.(*memo.BackgroundValue[[]figures.RiskStatistic]).Refresh(networkCountsMaxAge, h.Tasks.Running.Go,
		func() ([]figures.RiskStatistic, error) {
			ctx, cancel := context.WithTimeout(h.Tasks.Context, web.RequestTimeout)
			defer cancel()
			counts, _ := days.RiskStatistics(ctx, h.Node, month) // only exports and the printable page show this error
			return counts, nil
		})
}

// readMonthWithCounts returns a month's submitted figures together with the network's own counts,
// for exports and the printable page.
func (h *Handlers) readMonthWithCounts(pc *web.Page) (*figures.Month, error) {
	m, err := h.readSelectedMonth(pc)
	if err == nil {
		m.Known, err = days.RiskStatistics(pc.Context(), h.Node, m.Name) // Known holds the network's own counts
	}
	return m, err
}

func figuresLanguage(pc *web.Page) figures.Language {
	if pc.Chinese {
		return figures.Chinese
	}
	return figures.English
}

func (h *Handlers) monthPage(pc *web.Page) error {
	page := &monthView{Month: pc.URL.Query().Get("month"), Months: recentMonths(wallclock.Now())}
	page.CanClose = h.Role != web.RoleAuditor && h.CanWrite()
	page.IsJustClosed = pc.URL.Query().Has("closed")
	status := http.StatusOK
	if m, err := h.readSelectedMonth(pc); err != nil {
		status = web.StatusOf(err)
		page.Error = pc.ExplainError(err)
	} else {
		page.Month = m.Name
		if !slices.Contains(page.Months, page.Month) {
			page.Months = append(page.Months, page.Month)
		}
		lang := figuresLanguage(pc)
		if m.Closed > 0 {
			counts, countedMS := h.startCountingNetworkActivity(m.Name)(web.BriefWait)
			m.Known, page.IsLoading = counts, countedMS == 0
		}
		if m.IsUnreadable() {
			page.Error = pc.ExplainError(errFiguresUndecryptable)
		}
		page.IsEmpty = m.Closed == 0 && page.Error == nil
		page.Charts = m.Charts(lang)
		page.Tables = m.Tables(lang)
		page.Remarks = m.Remarks(lang)
	}
	return pc.Render(status, "month.html", "Monthly report", web.URL("month", pc.URL.Query()), page)
}

func (h *Handlers) monthCSV(pc *web.Page) error {
	m, err := h.readMonthWithCounts(pc)
	if err != nil {
		return err
	}
	var out bytes.Buffer
	if err := m.WriteCSV(&out, figuresLanguage(pc)); err != nil {
		return err
	}
	pc.Out.Header().Set("Content-Type", "text/csv; charset=utf-8")
	pc.Out.Header().Set("Content-Disposition", `attachment; filename="`+m.Name+`.csv"`)
	_, _ = pc.Out.Write(out.Bytes())
	return nil
}

func (h *Handlers) monthWorkbook(pc *web.Page) error {
	m, err := h.readMonthWithCounts(pc)
	if err != nil {
		return err
	}
	var out bytes.Buffer
	if err := workbook.Write(&out, m, figuresLanguage(pc)); err != nil {
		return err
	}
	pc.Out.Header().Set("Content-Type", workbook.MediaType)
	pc.Out.Header().Set("Content-Disposition", `attachment; filename="`+m.Name+`.xlsx"`)
	_, _ = pc.Out.Write(out.Bytes())
	return nil
}

// monthPrintPage serves the page that `risknet report month --out` writes. That page has inline
// CSS, which the console's Content-Security-Policy forbids. This response therefore allows that one
// style sheet by its hash.
func (h *Handlers) monthPrintPage(pc *web.Page) error {
	m, err := h.readMonthWithCounts(pc)
	if err != nil {
		return err
	}
	var out bytes.Buffer
	if err := m.WriteHTML(&out, figuresLanguage(pc), wallclock.Now()); err != nil {
		return err
	}
	style := sha256.Sum256([]byte(figures.Style))
	pc.Out.Header().Set("Content-Security-Policy",
		"default-src 'none'; style-src 'sha256-"+base64.StdEncoding.EncodeToString(style[:])+
			"'; form-action 'none'; base-uri 'none'; frame-ancestors 'none'")
	pc.Out.Header().Set("Content-Type", "text/html; charset=utf-8")
	_, _ = pc.Out.Write(out.Bytes())
	return nil
}
