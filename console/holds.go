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

// maxReadHolds is the largest number of holds or warnings that a page reads. It reads the most
// recently changed ones. A hold is a request to keep the money of an order back.
const maxReadHolds = 5_000

// holdRow is one hold in words.
type holdRow struct {
	*apiv1.Hold
	StateText, Why, Type, DirectionText string // state, reason of the answer, risk type, direction
	Money                               string // the amount held, or else the requested amount
	Next                                string // the next step; empty once the hold is over
	NextMS                              int64  // deadline of the next step, in Unix ms
	Ours                                bool   // this institution has to take the next step
}

func (l locale) holdRow(h *apiv1.Hold) holdRow {
	text := func(name string) string { return l.format(fields.Hold.Text(h, name)) }
	row := holdRow{Hold: h, StateText: text("state"), Why: text("reason"), Type: text("code"), DirectionText: text("direction"), Money: l.money(cmp.Or(h.Held, h.Amount), h.Currency), Next: text("next"), Ours: holdRank(h) < 2}
	_, row.NextMS = fields.NextStep(h)
	return row
}

// openRow is a row whose details open beside the list.
type openRow struct {
	holdRow
	Link string
	Open bool
}

type holdsView struct {
	Filter  []field
	Choices []kindChoice
	Rows    []openRow
	Open    *holdView      // the hold whose details are beside the list
	Group   *holdGroupView // nil unless the address names a group
	Waiting int            // holds that wait for a decision here
	Partly  bool           // there are more holds than were read
	CanAsk  bool           // the person is allowed to ask for holds
	Sheet   string
	Fault   *errorView
	// Filtered is set if the address names a filter.
	Filtered bool
	pager
}

// partnerFilter returns the fields of the filter for holds and warnings.
func (c *Console) partnerFilter(v *visit, states fields.Words) ([]field, error) {
	query := v.URL.Query()
	partners, err := v.partnerChoices(query.Get("partner"))
	return []field{
		{Name: "state", Label: "State", Value: query.Get("state"), Options: v.optionsOf(states, option{"", v.translate("Open")}, option{"all", v.translate("All")})},
		{Name: "partner", Label: "Partner", Value: query.Get("partner"), Example: v.translate("All"), Institutions: partners},
		{Name: "direction", Label: "Direction", Value: query.Get("direction"), Options: v.optionsOf(fields.Directions, option{"", v.translate("All")})},
		{Name: "order", Label: "Order", Value: query.Get("order")}}, err
}

// optionsOf returns the first choices, followed by the words that a field can have.
func (l locale) optionsOf(words fields.Words, first ...option) []option {
	for _, w := range words {
		first = append(first, option{w.Name, l.either(w.English, w.Chinese)})
	}
	return first
}

// allowedStates returns the states that a filter allows. Without a name, it returns the open
// states. For the name "all" it returns nil, which allows every state.
func allowedStates(name string, open ...string) []string {
	switch name {
	case "":
		return open
	case "all":
		return nil
	}
	return []string{name}
}

var errLimitReached = errors.New("enough was read")

// holds returns the holds that match the filter. Holds that wait for a decision here come first,
// then holds with another task for this institution. The others are sorted by their last change,
// the newest first.
func (c *Console) holds(v *visit) (list []*apiv1.Hold, isPartial bool, err error) {
	query := v.URL.Query()
	if err := v.resolvePartner(query); err != nil {
		return nil, false, err
	}
	request := &apiv1.ListHoldsRequest{States: allowedStates(query.Get("state"), partner.Asked, partner.Held, partner.PartlyHeld), Partner: query.Get("partner"),
		Direction: query.Get("direction"), Order: strings.TrimSpace(query.Get("order")), NewestFirst: true,
		Group: query.Get("group"), Complaint: query.Get("complaint")}
	if request.Order != "" && query.Get("state") == "" { // a search for one order also finds closed holds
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
			_, first := fields.NextStep(a)
			_, second := fields.NextStep(b)
			return cmp.Compare(first, second)
		}
		return cmp.Compare(b.Cursor, a.Cursor)
	})
	return list, isPartial, err
}

// holdRank returns the rank of a hold in lists: 0 if this institution has to decide about it, 1 if
// this institution has another task, and 2 otherwise.
func holdRank(h *apiv1.Hold) int {
	switch {
	case fields.WaitsForPerson(h):
		return 0
	case h.ToDo != "":
		return 1
	}
	return 2
}

// holdKinds has the filters for open holds that the page offers as links. The address of the page
// has the name of the chosen filter.
var holdKinds = []struct {
	english, chinese, name string
	matches                func(*apiv1.Hold) bool
}{
	{"All open", "全部未结", "", func(*apiv1.Hold) bool { return true }},
	{"Waiting for you", "待本机构处理", "ours", func(h *apiv1.Hold) bool { return holdRank(h) < 2 }},
	{"Waiting for the partner", "待对方答复", "partners", func(h *apiv1.Hold) bool { return holdRank(h) == 2 && h.State == partner.Asked }},
	{"Money held", "止付中", "held", fields.IsHeld},
}

// kindChoice is a link that filters a list, with the number of rows that the filter matches.
type kindChoice struct {
	Text, Address string
	Count         string
	Chosen        bool
}

// chooseHolds returns the links that filter the open holds, and the holds that match the chosen
// filter. If the address names a state or an order, the person searches for something else. Then it
// returns no links, and the whole list.
func (v *visit) chooseHolds(list []*apiv1.Hold) (choices []kindChoice, chosen []*apiv1.Hold, err error) {
	query := v.URL.Query()
	kind := query.Get("kind")
	if query.Get("state") != "" || query.Get("order") != "" {
		return nil, list, nil
	}
	err = errHoldKind
	for _, name := range []string{"open", "page", "kind"} {
		query.Del(name)
	}
	for _, k := range holdKinds {
		var matching []*apiv1.Hold
		for _, hold := range list {
			if k.matches(hold) {
				matching = append(matching, hold)
			}
		}
		if k.name != "" {
			query.Set("kind", k.name)
		}
		choices = append(choices, kindChoice{v.either(k.english, k.chinese), pageURL("holds", query), explain.Many(len(matching)), k.name == kind})
		if k.name == kind {
			chosen, err = matching, nil
		}
	}
	return choices, chosen, err
}

var errHoldKind = newPageError("没有这种筛选方式，请在页面上选择", "kind: must be ours, partners or held, or be left out")

func (c *Console) holdsPage(v *visit) error { return c.showHolds(v, url.Values{}, nil) }

// showHolds shows the list of holds. groupFault is the error of an answer to a group, whose form still has the person's
// entries.
func (c *Console) showHolds(v *visit, values url.Values, groupFault error) error {
	query := v.URL.Query()
	page := &holdsView{CanAsk: c.canWrite(), Filtered: query.Has("state") && !query.Has("group") && !query.Has("complaint") || query.Has("order") || query.Has("partner") || query.Has("direction"), Sheet: pageURL("holds.csv", query)}
	var err error
	if page.Filter, err = c.partnerFilter(v, fields.HoldStates); err != nil {
		return err
	}
	list, isPartial, err := c.holds(v)
	for _, hold := range list {
		if fields.WaitsForPerson(hold) {
			page.Waiting++
		}
	}
	if err == nil {
		page.Partly = isPartial
		page.Choices, list, err = v.chooseHolds(list)
	}
	if err == nil {
		page.pager, err = v.newPager("holds", len(list), rowsPerPage)
	}
	if err == nil {
		list = list[page.from:page.to]
	}
	if err == nil && (query.Get("group") == "" || query.Get("open") != "") { // a group's page has only the buttons for all orders
		page.Open, err = c.openHold(v, query.Get("open"), list)
	}
	if err == nil {
		page.Group, err = c.holdGroupViewOf(v, query.Get("group"), values)
	}
	status := http.StatusOK
	if err != nil {
		status, page.Fault, list = httpStatus(err), v.explainError(err), nil
	} else if groupFault != nil {
		status, page.Fault = httpStatus(groupFault), v.explainError(groupFault)
	}
	for _, h := range list {
		query.Set("open", h.Id)
		page.Rows = append(page.Rows, openRow{v.holdRow(h), pageURL("holds", query), page.Open != nil && page.Open.Id == h.Id})
	}
	return v.show(status, "holds.html", "Hold requests", pageURL("holds", v.URL.Query()), page)
}

// openHold returns the hold whose details the page shows beside the list. That is the hold with the
// given id or, without an id, the first hold of the list.
func (c *Console) openHold(v *visit, id string, list []*apiv1.Hold) (*holdView, error) {
	if id == "" {
		if len(list) == 0 {
			return nil, nil
		}
		return c.holdViewOf(v, list[0], url.Values{})
	}
	hold, err := c.holdByID(v, id)
	if err != nil {
		return nil, err
	}
	return c.holdViewOf(v, hold, url.Values{})
}

func (c *Console) holdsCSV(v *visit) error {
	list, _, err := c.holds(v)
	if err == nil {
		_, list, err = v.chooseHolds(list)
	}
	if err != nil {
		return err
	}
	return v.sendCSV("holds", fields.Hold.Sheet(list, v.format, "id", "asked_at", "direction", "partner", "order", "currency", "amount", "held", "state", "reason", "next", "by_when", "code", "words",
		"reference", "answer_words", "ended_at", "waits", "returned_at"))
}
