package console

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
	"github.com/risknet/risknet/figures"
	"github.com/risknet/risknet/figures/workbook"
	"github.com/risknet/risknet/internal/wallclock"
)

// maxSelectableMonths is how many months the user can choose from. It roughly matches how far back
// institutions can submit figures.
const maxSelectableMonths = 24

var errNoDecryptionKey = newPageError("profile: the daily figures are encrypted, and your profile has no key to read them; create a sealing key on the Complaints page or run `risknet key seal`")

var errFiguresUndecryptable = newPageError("month: none of your keys can decrypt this month's figures; add your older keys to the profile, or ask the institutions to send the figures again as a correction with `risknet report close`")

type monthView struct {
	Month     string
	Months    []string
	IsEmpty   bool
	Charts    []figures.Chart
	Tables    []figures.Table
	Remarks   *figures.Table
	IsLoading bool // some counts are still loading
	Error     *errorView
}

// readSelectedMonth returns the figures of the month in the URL. The default is the latest month
// for which any institution has submitted figures or, failing that, last month.
func (c *Console) readSelectedMonth(pc *pageContext) (*figures.Month, error) {
	if month := pc.URL.Query().Get("month"); month != "" {
		return c.readMonth(pc, month)
	}
	months := recentMonths(wallclock.Now())
	var emptyMonth *figures.Month
	for _, month := range months[:2] {
		m, err := c.readMonth(pc, month)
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
	olderDays, err := c.node.KeptDays(pc.Context(), months[len(months)-1]+"-01", until, false)
	if err != nil || len(olderDays) == 0 {
		return emptyMonth, err
	}
	newest := slices.MaxFunc(olderDays, func(a, b *apiv1.ClosedDay) int { return strings.Compare(a.Date, b.Date) })
	return c.readMonth(pc, newest.Date[:len(months[0])])
}

// recentMonths returns the selectable months, starting with the current one.
func recentMonths(now time.Time) (months []string) {
	firstOfMonth := now.AddDate(0, 0, 1-now.Day())
	for i := range maxSelectableMonths {
		months = append(months, firstOfMonth.AddDate(0, -i, 0).Format("2006-01"))
	}
	return months
}

func (c *Console) readMonth(pc *pageContext, month string) (*figures.Month, error) {
	c.keysMu.RLock()
	defer c.keysMu.RUnlock()
	m, err := client.BuildMonthReport(pc.Context(), c.node, month, wallclock.Now())
	if err == nil && c.role == roleAuditor {
		openings, openingsErr := client.LoadOpenings(c.institutionNamesPath)
		if openingsErr != nil {
			return nil, openingsErr
		}
		err = client.AddMembersWithoutFigures(pc.Context(), c.node, m, openings, wallclock.Now())
	}
	if err != nil && len(c.node.Profile().SealingKeys) == 0 {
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
func (c *Console) startCountingNetworkActivity(month string) func(time.Duration) ([]figures.RiskStatistic, int64) {
	node, ok := c.node.(client.RiskNode)
	if !ok {
		return func(time.Duration) ([]figures.RiskStatistic, int64) { return nil, 1 }
	}
	cached, _ := c.monthCounts.LoadOrStore(month, &backgroundValue[[]figures.RiskStatistic]{})
	return cached.(*backgroundValue[[]figures.RiskStatistic]).refresh(networkCountsMaxAge, c.tasks.running.Go, func() ([]figures.RiskStatistic, error) {
		ctx, cancel := context.WithTimeout(c.tasks.context, requestTimeout)
		defer cancel()
		counts, _ := client.RiskStatistics(ctx, node, month) // only exports and the printable page show this error
		return counts, nil
	})
}

// readMonthWithCounts returns a month's submitted figures together with the network's own counts,
// for exports and the printable page.
func (c *Console) readMonthWithCounts(pc *pageContext) (*figures.Month, error) {
	m, err := c.readSelectedMonth(pc)
	if node, ok := c.node.(client.RiskNode); ok && err == nil {
		m.Known, err = client.RiskStatistics(pc.Context(), node, m.Name) // Known holds the network's own counts
	}
	return m, err
}

func (pc *pageContext) figuresLanguage() figures.Language {
	if pc.chinese {
		return figures.Chinese
	}
	return figures.English
}

func (c *Console) monthPage(pc *pageContext) error {
	page := &monthView{Month: pc.URL.Query().Get("month"), Months: recentMonths(wallclock.Now())}
	status := http.StatusOK
	if m, err := c.readSelectedMonth(pc); err != nil {
		status, page.Error = httpStatus(err), pc.explainError(err)
	} else {
		if page.Month = m.Name; !slices.Contains(page.Months, page.Month) {
			page.Months = append(page.Months, page.Month)
		}
		lang := pc.figuresLanguage()
		if m.Closed > 0 {
			counts, countedMS := c.startCountingNetworkActivity(m.Name)(briefWait)
			m.Known, page.IsLoading = counts, countedMS == 0
		}
		if m.IsUnreadable() {
			page.Error = pc.explainError(errFiguresUndecryptable)
		}
		page.IsEmpty, page.Charts, page.Tables, page.Remarks = m.Closed == 0 && page.Error == nil, m.Charts(lang), m.Tables(lang), m.Remarks(lang)
	}
	return pc.render(status, "month.html", "Month", pageURL("month", pc.URL.Query()), page)
}

func (c *Console) monthCSV(pc *pageContext) error {
	m, err := c.readMonthWithCounts(pc)
	if err != nil {
		return err
	}
	var out bytes.Buffer
	if err := m.WriteCSV(&out, pc.figuresLanguage()); err != nil {
		return err
	}
	pc.w.Header().Set("Content-Type", "text/csv; charset=utf-8")
	pc.w.Header().Set("Content-Disposition", `attachment; filename="`+m.Name+`.csv"`)
	_, _ = pc.w.Write(out.Bytes())
	return nil
}

func (c *Console) monthWorkbook(pc *pageContext) error {
	m, err := c.readMonthWithCounts(pc)
	if err != nil {
		return err
	}
	var out bytes.Buffer
	if err := workbook.Write(&out, m, pc.figuresLanguage()); err != nil {
		return err
	}
	pc.w.Header().Set("Content-Type", workbook.MediaType)
	pc.w.Header().Set("Content-Disposition", `attachment; filename="`+m.Name+`.xlsx"`)
	_, _ = pc.w.Write(out.Bytes())
	return nil
}

// monthPrintPage serves the page that `risknet report month --out` writes. That page has inline
// CSS, which the console's Content-Security-Policy forbids. This response therefore allows that one
// style sheet by its hash.
func (c *Console) monthPrintPage(pc *pageContext) error {
	m, err := c.readMonthWithCounts(pc)
	if err != nil {
		return err
	}
	var out bytes.Buffer
	if err := m.WriteHTML(&out, pc.figuresLanguage(), wallclock.Now()); err != nil {
		return err
	}
	style := sha256.Sum256([]byte(figures.Style))
	pc.w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'sha256-"+base64.StdEncoding.EncodeToString(style[:])+"'; form-action 'none'; base-uri 'none'; frame-ancestors 'none'")
	pc.w.Header().Set("Content-Type", "text/html; charset=utf-8")
	_, _ = pc.w.Write(out.Bytes())
	return nil
}
