package rulesets

import (
	"cmp"
	"context"
	"net/http"
	"slices"
	"strconv"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/rules"
)

// hitsView shows how many of the members' payments matched each rule.
type hitsView struct {
	TaskNumber      string
	Coverage        string
	Caveats         []string
	SuppressionNote string // explains why counts are unknown or lower bounds
	LacksMembers    bool   // some members or nodes did not answer
	Rows            []tallyRow
	// Refusals summarizes the outcomes of payments that members refused, by reason.
	Refusals []string
}

// memberHits is the last answer of the members, for the list of rules. They answer only 48 times a day.
type memberHits struct {
	*apiv1.HitsResult
	version uint32
	atMs    int64
}

// startHitCount asks the members how many of their payments matched each rule.
func (h *Handlers) startHitCount(pc *web.Page) error {
	sets, err := h.Node.RuleSets(pc.Context())
	if err != nil {
		return err
	}
	request := &apiv1.CountHitsRequest{FromMs: wallclock.Now().Add(-hitsWindow).UnixMilli(), Seconds: trialTimeoutSeconds}
	text := pc.Translate("The members' nodes are counting their payments.")
	number := h.Tasks.Start(func(ctx context.Context, t *web.Task) (any, error) {
		t.SetProgress(web.Progress{Text: text})
		result, err := h.Node.AskHits(ctx, request)
		if err == nil {
			h.memberHits.Store(&memberHits{result, sets.Active, wallclock.Now().UnixMilli()})
		}
		return result, err
	})
	return pc.Redirect("rules/hits/" + strconv.Itoa(number))
}

func newHitsView(pc *web.Page, r *apiv1.HitsResult) *hitsView {
	view := &hitsView{
		TaskNumber: pc.PathValue("number"),
		Coverage:   pc.Format(explain.TrialCoverage(r.Reach)),
		Caveats:    describeGaps(pc.Locale, r.Reach),
	}
	view.LacksMembers = len(r.GetReach().GetMissing()) > 0
	suppressedCount := uint32(0)
	for _, rule := range r.Rules {
		// A rule is now either live or in shadow mode, where it has no effect. It may have been in
		// the other mode earlier. Always show a row for the current mode. Add a row for the other
		// mode only if that mode certainly had hits. A suppressed count is not enough, because it
		// may be zero.
		isShadow := rule.Mode == rules.Shadow.String() || strings.Contains(rule.Rule, "@") // "@" marks a staged rule
		if !isShadow || rule.Live.GetAll().GetPayments() > 0 {
			row := newTallyRow(pc.Locale, pc.Translate("in force"), rule.Rule, rule.Live)
			row.AdviceCounts = adviceCounts(pc.Locale, rule.ByAdvice)
			view.Rows = append(view.Rows, row)
			suppressedCount += rule.Live.GetAll().GetFew()
		}
		if isShadow || rule.Shadow.GetAll().GetPayments() > 0 {
			row := newTallyRow(pc.Locale, pc.Translate("in shadow mode (no effect)"), rule.Rule, rule.Shadow)
			row.exportedEffect = pc.Translate("in shadow mode, without effect")
			view.Rows = append(view.Rows, row)
			suppressedCount += rule.Shadow.GetAll().GetFew()
		}
	}
	slices.SortStableFunc(view.Rows, func(a, b tallyRow) int { return cmp.Compare(b.count, a.count) })
	if suppressedCount > 0 {
		view.SuppressionNote = pc.Format(explain.ExplanationOfFew)
	}
	view.Refusals = networkRefusals(pc)
	return view
}

func adviceCounts(l web.Locale, tallies []*apiv1.Tally) string {
	var parts []string
	for _, t := range tallies {
		if t.GetAll().GetPayments() > 0 {
			parts = append(parts, l.TermLabel(t.Name)+" "+l.Format(explain.Payments(t.All)))
		}
	}
	return strings.Join(parts, ", ")
}

func (h *Handlers) hitsPage(pc *web.Page) error {
	result, err := web.TaskResult[*apiv1.HitsResult](pc, "number", "Hits across members")
	if result == nil || err != nil {
		return err
	}
	return pc.Render(http.StatusOK, "hits.html", "Hits across members", "", newHitsView(pc, result))
}

func (h *Handlers) hitsCSV(pc *web.Page) error {
	result, err := web.TaskResult[*apiv1.HitsResult](pc, "number", "Hits across members")
	if result == nil || err != nil {
		return err
	}
	return sendTallies(pc, "hits", newHitsView(pc, result).Rows)
}

// networkRefusals summarizes the outcomes of payments refused across all members.
func networkRefusals(pc *web.Page) []string {
	return pc.FormatAll(explain.NetworkRefusals(payments.CountRefusals(pc, &apiv1.CountRefusalsRequest{}).GetNetwork()))
}
