package console

import (
	"cmp"
	"errors"
	"net/http"
	"net/url"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/partner"
)

// maxReadHolds limits how many holds or warnings a page reads. The most recently changed are read
// first.
const maxReadHolds = 5_000

// holdRow is a hold with its display texts. A hold is one institution's request that another
// withhold the money of an order.
type holdRow struct {
	*apiv1.Hold
	StateText, Why, Type, DirectionText string // Why is the reason given with the answer
	Money                               string // the amount held or, if none, the amount requested
	Next                                string // the next step; empty once the hold has ended
	NextMS                              int64  // deadline of the next step, in Unix ms
	Ours                                bool   // it is this institution's turn
}

func (l locale) holdRow(h *apiv1.Hold) holdRow {
	text := func(name string) string { return l.format(fields.Hold.Text(h, name)) }
	row := holdRow{Hold: h, StateText: text("state"), Why: text("reason"), Type: text("code"), DirectionText: text("direction"), Money: l.money(cmp.Or(h.Held, h.Amount), h.Currency), Next: text("next"), Ours: holdRank(h) < 2}
	_, row.NextMS = fields.NextStep(h)
	return row
}

// openRow is a row that the user can select, or "open", to show its details beside the list.
type openRow struct {
	holdRow
	Link string
	Open bool
}

type holdsView struct {
	Filter  []field
	Choices []filterLink
	Rows    []openRow
	Open    *holdView      // the selected hold
	Group   *holdGroupView // nil unless the URL selects a group
	Waiting int            // number of holds awaiting our decision
	Partly  bool           // the list is truncated
	CanAsk  bool           // the user may request holds
	Sheet   string
	Fault   *errorView
	// Filtered is set if the URL contains a filter.
	Filtered bool
	pager
}

// partnerFilter returns the filter fields shared by the lists of holds and warnings.
func (c *Console) partnerFilter(v *visit, states fields.Words) ([]field, error) {
	query := v.URL.Query()
	partners, err := v.partnerChoices(query.Get("partner"))
	return []field{
		{Name: "state", Label: "State", Value: query.Get("state"), Options: v.wordOptions(states, option{"", v.translate("Open")}, option{"all", v.translate("All")})},
		{Name: "partner", Label: "Partner", Value: query.Get("partner"), Example: v.translate("All"), Institutions: partners},
		{Name: "direction", Label: "Direction", Value: query.Get("direction"), Options: v.wordOptions(fields.Directions, option{"", v.translate("All")})},
		{Name: "order", Label: "Order", Value: query.Get("order")}}, err
}

// wordOptions returns the leading options followed by one option per word.
func (l locale) wordOptions(words fields.Words, options ...option) []option {
	for _, w := range words {
		options = append(options, option{w.Name, l.either(w.English, w.Chinese)})
	}
	return options
}

// allowedStates converts the value of the "state" filter to a list of states. An empty value yields
// openStates. "all" yields nil, which matches every state.
func allowedStates(name string, openStates ...string) []string {
	switch name {
	case "":
		return openStates
	case "all":
		return nil
	}
	return []string{name}
}

var errLimitReached = errors.New("enough was read")

// findHolds returns the holds that match the filter, sorted by holdRank. Within a rank, holds that
// need action are sorted by deadline, and the rest by most recent change.
func (c *Console) findHolds(v *visit) (list []*apiv1.Hold, isPartial bool, err error) {
	query := v.URL.Query()
	if err := v.resolvePartner(query); err != nil {
		return nil, false, err
	}
	request := &apiv1.ListHoldsRequest{States: allowedStates(query.Get("state"), partner.Asked, partner.Held, partner.PartlyHeld), Partner: query.Get("partner"),
		Direction: query.Get("direction"), Order: strings.TrimSpace(query.Get("order")), NewestFirst: true,
		Group: query.Get("group"), Complaint: query.Get("complaint")}
	if request.Order != "" && query.Get("state") == "" { // a search by order includes closed holds
		request.States = nil
	}
	err = c.node.Holds(v.Context(), request, func(hold *apiv1.Hold) error {
		if len(list) == maxReadHolds {
			return errLimitReached
		}
		hold.WaitsInChinese = cmp.Or(hold.WaitsInChinese, translatePartnerFault(hold.Waits))
		list = append(list, hold)
		return nil
	})
	if errors.Is(err, errLimitReached) {
		isPartial, err = true, nil
	}
	slices.SortStableFunc(list, func(a, b *apiv1.Hold) int {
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
	return list, isPartial, err
}

// holdRank returns 0 if a hold awaits this institution's decision, 1 if it needs another action
// here, and 2 otherwise.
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
	english, chinese, name string
	matches                func(*apiv1.Hold) bool
}{
	{"All open", "全部未结", "", func(*apiv1.Hold) bool { return true }},
	{"Waiting for you", "待本机构处理", "ours", func(h *apiv1.Hold) bool { return holdRank(h) < 2 }},
	{"Waiting for the partner", "待对方答复", "partners", func(h *apiv1.Hold) bool { return holdRank(h) == 2 && h.State == partner.Asked }},
	{"Money held", "止付中", "held", fields.IsHeld},
}

// filterLink is a link to a filtered list, with the number of matching rows.
type filterLink struct {
	Text, Address string
	Count         string
	Chosen        bool
}

// filterHolds returns the quick filter links and the holds that match the selected filter. When the
// URL filters by state or order, it returns no links and all holds.
func (v *visit) filterHolds(list []*apiv1.Hold) (choices []filterLink, selected []*apiv1.Hold, err error) {
	query := v.URL.Query()
	kind := query.Get("kind")
	if query.Get("state") != "" || query.Get("order") != "" {
		return nil, list, nil
	}
	err = errHoldKind
	for _, name := range []string{"open", "page", "kind"} {
		query.Del(name)
	}
	for _, k := range holdFilters {
		var matching []*apiv1.Hold
		for _, hold := range list {
			if k.matches(hold) {
				matching = append(matching, hold)
			}
		}
		if k.name != "" {
			query.Set("kind", k.name)
		}
		choices = append(choices, filterLink{v.either(k.english, k.chinese), pageURL("holds", query), explain.FormatNumber(len(matching)), k.name == kind})
		if k.name == kind {
			selected, err = matching, nil
		}
	}
	return choices, selected, err
}

var errHoldKind = newPageError("没有这种筛选方式，请在页面上选择", "kind: must be ours, partners or held, or be left out")

func (c *Console) holdsPage(v *visit) error { return c.showHolds(v, url.Values{}, nil) }

// showHolds renders the list of holds. Holds that were requested together form a group, and can be
// answered with one form. If submitting that form failed, groupErr is the error and values holds
// the user's input.
func (c *Console) showHolds(v *visit, values url.Values, groupErr error) error {
	query := v.URL.Query()
	page := &holdsView{CanAsk: c.canWrite(), Filtered: query.Has("state") && !query.Has("group") && !query.Has("complaint") || query.Has("order") || query.Has("partner") || query.Has("direction"), Sheet: pageURL("holds.csv", query)}
	var err error
	if page.Filter, err = c.partnerFilter(v, fields.HoldStates); err != nil {
		return err
	}
	list, isPartial, err := c.findHolds(v)
	for _, hold := range list {
		if fields.WaitsForPerson(hold) {
			page.Waiting++
		}
	}
	if err == nil {
		page.Partly = isPartial
		page.Choices, list, err = v.filterHolds(list)
	}
	if err == nil {
		page.pager, err = v.newPager("holds", len(list), rowsPerPage)
	}
	if err == nil {
		list = list[page.from:page.to]
	}
	if err == nil && (query.Get("group") == "" || query.Get("open") != "") { // with a group selected, show a hold only on request
		page.Open, err = c.openHold(v, query.Get("open"), list)
	}
	if err == nil {
		page.Group, err = c.holdGroupViewOf(v, query.Get("group"), values)
	}
	status := http.StatusOK
	if err != nil {
		status, page.Fault, list = httpStatus(err), v.explainError(err), nil
	} else if groupErr != nil {
		status, page.Fault = httpStatus(groupErr), v.explainError(groupErr)
	}
	for _, h := range list {
		query.Set("open", h.Id)
		page.Rows = append(page.Rows, openRow{v.holdRow(h), pageURL("holds", query), page.Open != nil && page.Open.Id == h.Id})
	}
	return v.show(status, "holds.html", "Hold requests", pageURL("holds", v.URL.Query()), page)
}

// openHold returns the hold to show beside the list: the one with the given id or, by default, the
// first.
func (c *Console) openHold(v *visit, id string, list []*apiv1.Hold) (*holdView, error) {
	if id == "" {
		if len(list) == 0 {
			return nil, nil
		}
		return c.newHoldView(v, list[0], url.Values{})
	}
	hold, err := c.holdByID(v, id)
	if err != nil {
		return nil, err
	}
	return c.newHoldView(v, hold, url.Values{})
}

func (c *Console) holdsCSV(v *visit) error {
	list, _, err := c.findHolds(v)
	if err == nil {
		_, list, err = v.filterHolds(list)
	}
	if err != nil {
		return err
	}
	return v.sendCSV("holds", fields.Hold.Sheet(list, v.format, "id", "asked_at", "direction", "partner", "order", "currency", "amount", "held", "state", "reason", "next", "by_when", "code", "words",
		"reference", "answer_words", "ended_at", "waits", "returned_at"))
}
