package holds

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/fields"
)

// MaxPartnerRecords limits how many holds or warnings a page reads. The most recently changed
// records are read first.
const MaxPartnerRecords = 5_000

// HoldRow is a hold with its display texts. A hold is a request from one institution to another to
// withhold the funds for an order.
type HoldRow struct {
	*apiv1.Hold
	StateText, ReasonText, RiskType, DirectionText string
	AmountText                                     string // the amount held, or else the amount requested
	NextStep                                       string // empty once the hold has ended
	DeadlineMS                                     int64  // deadline for the next step
	IsOurTurn                                      bool
}

func NewHoldRow(l web.Locale, h *apiv1.Hold) HoldRow {
	text := func(name string) string { return l.Format(fields.Hold.Text(h, name)) }
	// A holdRank below 2 means that this institution must act.
	row := HoldRow{
		Hold:          h,
		StateText:     text("state"),
		ReasonText:    text("reason"),
		RiskType:      text("code"),
		DirectionText: text("direction"),
		AmountText:    l.FormatMoney(cmp.Or(h.Held, h.Amount), h.Currency),
		NextStep:      text("next"),
		IsOurTurn:     holdRank(h) < 2,
	}
	_, row.DeadlineMS = fields.NextStep(h)
	return row
}

// selectableHoldRow is a row that the user can select to show its details beside the list.
type selectableHoldRow struct {
	HoldRow
	Link       string
	IsSelected bool
}

type holdsView struct {
	web.Table[selectableHoldRow]
	Filter       []web.Field
	QuickFilters []web.FilterLink
	Selected     *holdView      // the hold shown beside the list
	Group        *holdGroupView // nil unless the URL selects a group
	PendingCount int            // number of holds awaiting our decision
	IsTruncated  bool
	CanRequest   bool // the user may request holds
	Error        *web.ErrorView
	// HasFilter is set if the URL contains a filter.
	HasFilter bool
}

// partnerFilter returns the filter fields shared by the lists of holds and warnings.
func (h *Handlers) partnerFilter(pc *web.Page, states fields.EnumValues) ([]web.Field, error) {
	query := pc.URL.Query()
	partners, err := pc.PartnerChoices(query.Get("partner"))
	return []web.Field{
		{
			Name:  "state",
			Label: "State",
			Value: query.Get("state"),
			Options: pc.EnumOptions(states, web.Option{Value: "", Text: pc.Translate("Open")},
				web.Option{Value: "all", Text: pc.Translate("All")}),
		},
		{
			Name:         "partner",
			Label:        "Partner",
			Value:        query.Get("partner"),
			Example:      pc.Translate("All"),
			Institutions: partners,
		},
		{
			Name:    "direction",
			Label:   "Direction",
			Value:   query.Get("direction"),
			Options: pc.EnumOptions(fields.Directions, web.Option{Value: "", Text: pc.Translate("All")}),
		},
		{Name: "order", Label: "Order", Value: query.Get("order")},
	}, err
}

// statesForFilter converts the value of the "state" filter to a list of states. An empty value
// yields openStates. "all" yields nil, which matches every state.
func statesForFilter(name string, openStates ...string) []string {
	switch name {
	case "":
		return openStates
	case "all":
		return nil
	}
	return []string{name}
}

// findHolds returns the holds that match the filter, sorted by holdRank. Within a rank, holds that
// need action are sorted by deadline, and the rest by most recent change.
func (h *Handlers) findHolds(pc *web.Page) (holds []*apiv1.Hold, isPartial bool, err error) {
	query := pc.URL.Query()
	if err := pc.ResolvePartner(query); err != nil {
		return nil, false, err
	}
	request := &apiv1.ListHoldsRequest{
		States:      statesForFilter(query.Get("state"), partner.Asked, partner.Held, partner.PartlyHeld),
		Partner:     query.Get("partner"),
		Direction:   query.Get("direction"),
		Order:       strings.TrimSpace(query.Get("order")),
		NewestFirst: true,
		Group:       query.Get("group"),
		Complaint:   query.Get("complaint"),
	}
	if request.Order != "" && query.Get("state") == "" { // a search by order includes closed holds
		request.States = nil
	}
	err = h.Node.Holds(pc.Context(), request, func(hold *apiv1.Hold) error {
		if len(holds) == MaxPartnerRecords {
			return web.ErrLimitReached
		}
		holds = append(holds, hold)
		return nil
	})
	if errors.Is(err, web.ErrLimitReached) {
		isPartial, err = true, nil
	}
	slices.SortStableFunc(holds, func(a, b *apiv1.Hold) int {
		if order := cmp.Compare(holdRank(a), holdRank(b)); order != 0 {
			return order
		}
		if holdRank(a) < 2 {
			_, deadlineA := fields.NextStep(a)
			_, deadlineB := fields.NextStep(b)
			return cmp.Compare(deadlineA, deadlineB)
		}
		return cmp.Compare(b.Cursor, a.Cursor)
	})
	return holds, isPartial, err
}

// holdRank returns 0 if a hold awaits this institution's decision, 1 if this institution must take
// some other action, and 2 otherwise.
func holdRank(h *apiv1.Hold) int {
	switch {
	case fields.WaitsForPerson(h):
		return 0
	case h.ToDo != "":
		return 1
	}
	return 2
}

// holdFilters lists the quick filters for open holds. name is the value of the "kind" query
// parameter.
var holdFilters = []struct {
	title, name string
	matches     func(*apiv1.Hold) bool
}{
	{"{hold filter}All open", "", func(*apiv1.Hold) bool { return true }},
	{"{hold filter}Needs your action", "ours", func(h *apiv1.Hold) bool { return holdRank(h) < 2 }},
	{
		"{hold filter}Awaiting the partner", "partners",
		func(h *apiv1.Hold) bool { return holdRank(h) == 2 && h.State == partner.Asked },
	},
	{"{hold filter}Funds held", "held", fields.IsHeld},
}

// filterHolds returns the quick filter links and the holds that match the selected filter. When the
// URL filters by state or order, it returns no links and all holds.
func filterHolds(pc *web.Page, holds []*apiv1.Hold) (choices []web.FilterLink, selected []*apiv1.Hold, err error) {
	query := pc.URL.Query()
	filterName := query.Get("kind")
	if query.Get("state") != "" || query.Get("order") != "" {
		return nil, holds, nil
	}
	err = errUnknownHoldFilter
	for _, name := range []string{"open", "page", "kind"} {
		query.Del(name)
	}
	for _, filter := range holdFilters {
		var matching []*apiv1.Hold
		for _, hold := range holds {
			if filter.matches(hold) {
				matching = append(matching, hold)
			}
		}
		if filter.name != "" {
			query.Set("kind", filter.name)
		}
		choices = append(choices, web.FilterLink{
			Text:       pc.Translate(filter.title),
			URL:        web.URL("holds", query),
			Count:      explain.FormatNumber(len(matching)),
			IsSelected: filter.name == filterName,
		})
		if filter.name == filterName {
			selected, err = matching, nil
		}
	}
	return choices, selected, err
}

var errUnknownHoldFilter = web.Errorf("kind: must be ours, partners or held, or be omitted")

func (h *Handlers) holdsPage(pc *web.Page) error { return h.showHolds(pc, url.Values{}, nil) }

// showHolds renders the list of holds. Holds that were requested together form a group, and can be
// answered with one form. If submitting that form failed, groupErr is the error and values holds
// the user's input.
func (h *Handlers) showHolds(pc *web.Page, values url.Values, groupErr error) error {
	query := pc.URL.Query()
	page := &holdsView{
		CanRequest: h.CanWrite(),
		HasFilter: query.Has("state") && !query.Has("group") && !query.Has("complaint") || query.Has("order") ||
			query.Has("partner") || query.Has("direction"),
	}
	var err error
	if page.Filter, err = h.partnerFilter(pc, fields.HoldStates); err != nil {
		return err
	}
	holds, isPartial, err := h.findHolds(pc)
	for _, hold := range holds {
		if fields.WaitsForPerson(hold) {
			page.PendingCount++
		}
	}
	if err == nil {
		page.IsTruncated = isPartial
		page.QuickFilters, holds, err = filterHolds(pc, holds)
	}
	table := web.NewTable(pc, "holds", holds)
	if err == nil {
		err = table.SelectPage(web.RowsPerPage)
	}
	if err == nil && (query.Get("group") == "" || query.Get("open") != "") { // a group's page preselects no hold
		page.Selected, err = h.selectedHoldView(pc, query.Get("open"), table.Rows)
	}
	if err == nil {
		page.Group, err = h.newHoldGroupView(pc, query.Get("group"), values)
	}
	status := http.StatusOK
	if err != nil {
		status = web.StatusOf(err)
		page.Error = pc.ExplainError(err)
		table.Rows = nil
	} else if groupErr != nil {
		status = web.StatusOf(groupErr)
		page.Error = pc.ExplainError(groupErr)
	}
	page.Table = web.MapRows(table, func(hold *apiv1.Hold) selectableHoldRow {
		query.Set("open", hold.Id)
		isSelected := page.Selected != nil && page.Selected.Id == hold.Id
		return selectableHoldRow{NewHoldRow(pc.Locale, hold), web.URL("holds", query), isSelected}
	})
	return pc.Render(status, "holds.html", "Hold requests", web.URL("holds", pc.URL.Query()), page)
}

// selectedHoldView returns the hold to show beside the list: the one with the given id or, by
// default, the first.
func (h *Handlers) selectedHoldView(pc *web.Page, id string, holds []*apiv1.Hold) (*holdView, error) {
	if id == "" {
		if len(holds) == 0 {
			return nil, nil
		}
		return h.newHoldView(pc, holds[0], url.Values{})
	}
	hold, err := h.holdByID(pc, id)
	if err != nil {
		return nil, err
	}
	return h.newHoldView(pc, hold, url.Values{})
}

func (h *Handlers) holdsCSV(pc *web.Page) error {
	holds, isPartial, err := h.findHolds(pc)
	if err == nil {
		_, holds, err = filterHolds(pc, holds)
	}
	if err != nil {
		return err
	}
	sheet := fields.Hold.Sheet(holds, pc.Format, "id", "asked_at", "direction", "partner", "order", "currency", "amount", "held",
		"state", "reason", "next", "by_when", "code", "words",
		"reference", "answer_words", "ended_at", "waits", "returned_at")
	pc.AddMerchantCells(sheet, func(row int) *apiv1.Subject { return &apiv1.Subject{Tokens: holds[row].MerchantTokens} })
	return pc.SendSheet(web.CSVName("holds", isPartial), sheet)
}
