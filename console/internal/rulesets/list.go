package rulesets

import (
	"cmp"
	"context"
	"fmt"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/risknet/risknet/api/stored"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/memo"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// hitsMaxAge is how long counted hits are shown again. Counting reads the stored answers of a payment node.
const hitsMaxAge = 5 * time.Minute

var hitPeriods = map[string]time.Duration{"24h": hitsWindow, "30d": 30 * 24 * time.Hour}

// ruleList is the table of the hub's rules, or of an own set.
type ruleList struct {
	Rules        []ruleRow
	HasHitCounts bool
	IsCounting   bool
	HitNotes     []string
	Filters      []web.FilterLink
	Periods      []web.ViewLink
	Path         string
	ExportURL    string
	Query        url.Values
}

type ruleRow struct {
	*rules.Rule
	IsShadow       bool
	OffUntil, Hits int64
	HitsText       string
	Precision      string // empty if there are too few findings
	Known          string // such as "5 of 6"
	Refusals       string // outcomes of the payments that the rule refused
}

// countedHits is a count, or why it has failed.
type countedHits struct {
	*apiv1.HitsResult
	err error
}

// addOwnHits counts in the institution's own payments, in the background. set names the rules that run now.
func (h *Handlers) addOwnHits(pc *web.Page, list *ruleList, set string, isOwn bool, wait time.Duration) error {
	period := pc.URL.Query().Get("hits")
	if hitPeriods[period] == 0 {
		period = "24h"
	}
	for _, choice := range []web.Option{{Value: "24h", Text: pc.Translate("Hits (24 hours)")}, {Value: "30d", Text: pc.Translate("Hits (30 days)")}} {
		list.Periods = append(list.Periods, web.ViewLink{Title: choice.Text, URL: linkWith(pc, "hits", choice.Value), IsSelected: choice.Value == period})
	}
	request := &apiv1.CountHitsRequest{FromMs: pc.Now().Add(-hitPeriods[period]).UnixMilli(), Seconds: hitsTimeoutSeconds, Own: isOwn}
	entry, _ := h.hits.LoadOrStore(set+" "+period, &memo.BackgroundValue[countedHits]{})
	cached, maxAge := entry.(*memo.BackgroundValue[countedHits]), hitsMaxAge
	if cached.Value().err != nil {
		maxAge = 0
	}
	counted, atMs := cached.Refresh(maxAge, h.Tasks.Running.Go, func() (countedHits, error) {
		ctx, cancel := context.WithTimeout(h.Tasks.Context, web.RequestTimeout)
		defer cancel()
		result, err := h.Node.CountHits(ctx, request)
		return countedHits{result, err}, nil
	})(wait)
	if list.IsCounting = atMs == 0; list.IsCounting || counted.err != nil {
		return counted.err
	}
	list.HitNotes = []string{pc.Translate("Hits were counted in your institution's payments from %s to %s. Payments examined: %d.",
		pc.FormatDayTimeMillis(counted.GetReach().GetFromMs()), pc.FormatDayTimeMillis(atMs), counted.GetReach().GetPayments().GetPayments())}
	list.addHits(pc.Locale, counted.HitsResult)
	return nil
}

func (list *ruleList) addHits(l web.Locale, result *apiv1.HitsResult) {
	list.HasHitCounts = true
	list.HitNotes = append(list.HitNotes, describeGaps(l, result.GetReach())...)
	byRule := map[string]*apiv1.RuleHits{}
	for _, hits := range result.GetRules() {
		byRule[hits.Rule] = hits
	}
	for i := range list.Rules {
		list.Rules[i].setHits(l, byRule[list.Rules[i].ID])
	}
}

func (r *ruleRow) setHits(l web.Locale, hits *apiv1.RuleHits) {
	all := &apiv1.Count{}
	for _, tally := range []*apiv1.Tally{hits.GetLive(), hits.GetShadow()} {
		isCurrentMode := (tally == hits.GetShadow()) == r.IsShadow
		if isCurrentMode || tally.GetAll().GetPayments() > 0 {
			all.Payments += tally.GetAll().GetPayments()
			all.Few += tally.GetAll().GetFew()
		}
	}
	r.Hits, r.HitsText = int64(all.Payments), l.Format(explain.Payments(all))
	precision := stored.RulePrecision(hits)
	if share, ok := precision.Share(); ok {
		r.Precision = fmt.Sprintf("%.0f%%", 100*share)
	}
	if precision.Findings() > 0 {
		r.Known = l.Translate("{precision}%d of %d", precision.Frauds, precision.Findings())
	}
}

var ruleFilters = []struct {
	name    string
	title   web.Phrase
	matches func(ruleRow) bool
}{
	{"", web.Phrase("All"), func(ruleRow) bool { return true }},
	{"hit", web.Phrase("With hits"), func(r ruleRow) bool { return r.Hits > 0 }},
	{"deny", web.Phrase("Deny rules"), func(r ruleRow) bool { return r.Advice == risk.Deny }},
	{"idle", web.Phrase("Shadow mode or off"), func(r ruleRow) bool { return r.IsShadow || r.OffUntil != 0 }},
}

// filter keeps the rules that the URL asks for, with the most hits first.
func (list *ruleList) filter(pc *web.Page) {
	list.Path, list.Query = pc.URL.Path, pc.URL.Query()
	word := strings.ToLower(strings.TrimSpace(list.Query.Get("word")))
	found := slices.DeleteFunc(list.Rules, func(r ruleRow) bool {
		text := strings.Join([]string{r.ID, r.When, r.ReasonEN, r.ReasonZH, pc.TermLabel(r.Advice.String())}, "\n")
		return !strings.Contains(strings.ToLower(text), word)
	})
	slices.SortStableFunc(found, func(a, b ruleRow) int { return cmp.Compare(b.Hits, a.Hits) })
	list.Rules = found
	for _, f := range ruleFilters {
		matching := slices.DeleteFunc(slices.Clone(found), func(r ruleRow) bool { return !f.matches(r) })
		isSelected := f.name == list.Query.Get("only")
		if isSelected {
			list.Rules = matching
		}
		if isSelected || len(matching) > 0 {
			list.Filters = append(list.Filters, web.FilterLink{
				Text: pc.Translate(string(f.title)), URL: linkWith(pc, "only", f.name), Count: strconv.Itoa(len(matching)), IsSelected: isSelected,
			})
		}
	}
}

func (list *ruleList) sendCSV(pc *web.Page, name string) error {
	table := web.NewTable(pc, name, list.Rules)
	table.AddColumn("Rule", func(r ruleRow) string { return r.ID })
	table.AddColumn("Advice", func(r ruleRow) string { return r.Advice.String() })
	table.AddColumn("Phase", func(r ruleRow) string { return strings.Join(r.PhaseNames(), " ") })
	table.AddColumn("Explanation", func(r ruleRow) string { return pc.Localize(r.ReasonEN, r.ReasonZH) })
	table.AddColumn("Condition", func(r ruleRow) string { return r.When })
	table.AddColumn("State", func(r ruleRow) string {
		if r.OffUntil != 0 {
			return "off"
		}
		return r.Mode.String()
	})
	table.AddColumn("Hits", func(r ruleRow) string {
		if !list.HasHitCounts {
			return ""
		}
		return web.NumberCell(r.Hits)
	})
	return table.SendCSV(name)
}

func linkWith(pc *web.Page, name, value string) string {
	query := pc.URL.Query()
	query.Set(name, value)
	return web.URL(strings.TrimPrefix(pc.URL.Path, "/"), web.NormalizeQuery(query))
}
