package rulesets

import (
	"cmp"
	"fmt"
	"net/http"
	"slices"
	"strconv"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/payments"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

const (
	// hitsWindow is how far back rule hits are counted. A hit is a payment that a rule matched.
	hitsWindow = 24 * time.Hour
	// hitsTimeoutSeconds limits how long a node spends counting hits. It must be below
	// RequestTimeout, because a download waits for the result.
	hitsTimeoutSeconds = 20
)

// rulesView is the page that shows one rule set and the history of all sets. By default, the page
// shows the active set.
type rulesView struct {
	Version       uint32
	IsActive      bool
	WasActive     bool  // active earlier, but not now
	ActiveSinceMS int64 // 0 if unknown
	ruleList
	Staged         *apiv1.StagedRules
	StageText      string
	CanAddOwn      bool
	Notices        []string
	History        web.Table[historyRow]
	CanCountHits   bool // the page offers the hub to count in its own payments
	CanAskMembers  bool // the hub may ask the members for their hits
	CanChangeRules bool // the hub may change the active rules
	ActiveVersion  uint32
}

// historyRow is a published rule set.
type historyRow struct {
	*apiv1.RuleSet
	WasEverActive bool   // such a set can be restored with one signature
	Stage         string // how far a gradual rollout has come; empty if there is none
	ActiveSinceMS int64  // 0 if inactive or unknown
}

// historyPageSize is the page size of the history.
const historyPageSize = 20

func ruleSetHistory(pc *web.Page, sets *apiv1.RuleSetsResponse) (web.Table[historyRow], error) {
	newestFirst := slices.Clone(sets.RuleSets)
	slices.SortFunc(newestFirst, func(a, b *apiv1.RuleSet) int { return cmp.Compare(b.Version, a.Version) })
	table := web.NewTable(pc, "rules", newestFirst)
	err := table.SelectPage(historyPageSize)
	return web.MapRows(table, func(set *apiv1.RuleSet) historyRow {
		row := historyRow{RuleSet: set, WasEverActive: set.State != risk.RulesPublished.String()}
		if sets.Staged != nil && set.Version == sets.Staged.Version {
			row.Stage = pc.Format(explain.Stage(sets.Staged))
		}
		if set.Version == sets.Active {
			row.ActiveSinceMS = sets.ActiveSinceMs
		}
		return row
	}), err
}

func (h *Handlers) rulesPage(pc *web.Page) error {
	page, err := h.readRules(pc)
	if err != nil {
		return err
	}
	sharedURL := web.URL(strings.TrimPrefix(pc.URL.Path, "/"), pc.URL.Query())
	return pc.Render(http.StatusOK, "rules.html", "Rules", sharedURL, page)
}

func (h *Handlers) readRules(pc *web.Page) (*rulesView, error) {
	sets, err := h.Node.RuleSets(pc.Context())
	if err != nil {
		return nil, err
	}
	role := h.Node.Profile().Role()
	page := &rulesView{Version: sets.Active, ActiveVersion: sets.Active, CanChangeRules: role == web.RoleHub}
	page.CanAddOwn = h.Role == web.RoleMember && h.CanWrite()
	if sets.Staged != nil {
		page.Staged, page.StageText = sets.Staged, pc.Format(explain.Stage(sets.Staged))
	}
	if page.History, err = ruleSetHistory(pc, sets); err != nil {
		return nil, err
	}
	if text := pc.URL.Query().Get("version"); text != "" {
		number, err := strconv.ParseUint(text, 10, 32)
		if err != nil {
			return nil, web.Errorf("version: invalid rule set number; choose a rule set from the history")
		}
		page.Version = uint32(number)
	}
	page.IsActive = page.Version == sets.Active && sets.Active != 0
	page.WasActive = !page.IsActive && slices.ContainsFunc(sets.RuleSets, func(set *apiv1.RuleSet) bool {
		return set.Version == page.Version && set.State != risk.RulesPublished.String()
	})
	if page.Version == 0 {
		return page, nil // no rule set is active yet
	}
	if staged := sets.Staged; staged != nil && staged.Version == sets.Running {
		page.Notices = append(page.Notices,
			pc.Translate("Rule set %d is being rolled out to your institution first. The other institutions still run rule set %d.", sets.Running, sets.Active))
	} else if sets.Running != sets.Active {
		page.Notices = append(page.Notices,
			pc.Translate("This node still runs rule set %d, because its version of risknet cannot read the newer set. Ask its operator to upgrade risknet.", sets.Running))
	}
	source, err := h.Node.RuleSource(pc.Context(), page.Version)
	if err != nil {
		return nil, err
	}
	set, err := rules.Parse(source)
	if err != nil {
		return nil, web.Errorf("version: this rule set requires a newer version of risknet; upgrade risknet")
	}
	offUntil := map[string]int64{}
	if page.IsActive {
		page.ActiveSinceMS = sets.ActiveSinceMs
		for _, o := range sets.Off {
			offUntil[o.Rule] = o.UntilMs
		}
	}
	for _, r := range set.Rules {
		page.Rules = append(page.Rules, ruleRow{Rule: r, IsShadow: r.Mode == rules.Shadow, OffUntil: offUntil[r.ID]})
	}
	query := pc.URL.Query()
	page.ExportURL = web.URL("rules.csv", query)
	page.CanAskMembers = page.IsActive && role == web.RoleHub
	page.CanCountHits = page.CanAskMembers && !query.Has("hits")
	if page.IsActive && role != web.RoleAuditor {
		err = h.addHits(pc, page)
	}
	page.filter(pc)
	return page, err
}

// addHits gives the hub the last count of the members, unless it asks for its own payments.
func (h *Handlers) addHits(pc *web.Page, page *rulesView) error {
	if page.CanCountHits {
		if last := h.memberHits.Load(); last != nil && last.version == page.Version {
			page.HitNotes = []string{pc.Translate("Hits across members in the 24 hours before %s. The figures include added noise.", pc.FormatDayTimeMillis(last.atMs))}
			page.addHits(pc.Locale, last.HitsResult)
		}
		return nil
	}
	wait := web.BriefWait
	if strings.HasSuffix(pc.URL.Path, ".csv") {
		wait = web.RequestTimeout
	}
	err := h.addOwnHits(pc, &page.ruleList, fmt.Sprint(page.Version), false, wait)
	if err != nil && !pc.URL.Query().Has("hits") { // the rules can be read without their hits
		page.HitNotes = []string{pc.ExplainError(err).Text}
		return nil
	}
	addRefusalSummaries(pc, page)
	return err
}

func (h *Handlers) rulesCSV(pc *web.Page) error {
	page, err := h.readRules(pc)
	if err != nil {
		return err
	}
	return page.sendCSV(pc, "rules-"+strconv.FormatUint(uint64(page.Version), 10))
}

// addRefusalSummaries adds to each rule a summary of the outcomes of its refused payments.
func addRefusalSummaries(pc *web.Page, page *rulesView) {
	texts := map[string]string{}
	for _, row := range payments.CountRefusals(pc, &apiv1.CountRefusalsRequest{}).GetRefusals() {
		texts[row.Rule] = pc.Format(explain.Refusals(row))
	}
	for i := range page.Rules {
		page.Rules[i].Refusals = texts[page.Rules[i].ID]
	}
}
