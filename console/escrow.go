package console

import (
	"context"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/escrow"
	"github.com/risknet/risknet/fields"
)

// escrowNode is the part of the node API that the page of an escrow uses.
type escrowNode interface {
	Escrows(ctx context.Context, id string) ([]*apiv1.Escrow, error)
	EscrowOrders(ctx context.Context, filter *apiv1.ListEscrowOrdersRequest) ([]*apiv1.EscrowOrder, error)
	EscrowNotice(ctx context.Context, in *apiv1.GetEscrowNoticeRequest) (string, error)
	ChangeEscrow(ctx context.Context, in *apiv1.ChangeEscrowRequest) (*apiv1.Escrow, error)
}

var _ escrowNode = (*client.Client)(nil)

// escrowView is the escrow page. In an escrow, an acquirer withholds the money of a merchant's
// orders until delivery. An order whose money is still withheld is called "kept".
type escrowView struct {
	*apiv1.Escrow
	pager
	Facts              []option   // the label of each fact as Text, and its value as Value
	SumRows, OrderRows [][]string // the first row holds the column titles
	HasExcess          bool
	CanDecide          bool
	Form               url.Values // the submitted form, shown again after an error
	Notice             string
	Fault              *errorView
}

const escrowOrdersPerPage = 100

var (
	errNoEscrow      = newPageError("没有该资金监管记录；全部记录见 risknet escrow list", "id: there is no such escrow; see risknet escrow list")
	errNoDecision    = newPageError("请选择决定", "decision: is missing; choose one")
	errEscrowDate    = newPageError("请填写下次决定的日期，如 2027-12-31", "until: give the date of the next decision, such as 2027-12-31")
	errEscrowChanged = newPageError("监管中的订单刚刚发生变化，请重新查看后再决定", "orders: the kept orders have just changed; look at them again, and then decide")
)

func (c *Console) escrowFromURL(v *visit) (escrowNode, *apiv1.Escrow, error) {
	node, hasEscrows := c.node.(escrowNode)
	if !hasEscrows {
		return nil, nil, errNoEscrow
	}
	list, err := node.Escrows(v.Context(), v.PathValue("id"))
	if err != nil {
		return nil, nil, err
	}
	if len(list) == 0 {
		return nil, nil, errNoEscrow
	}
	return node, list[0], nil
}

func (c *Console) escrowPage(v *visit) error { return c.showEscrow(v, nil) }

func (c *Console) showEscrow(v *visit, formErr error) error {
	node, found, err := c.escrowFromURL(v)
	if err != nil {
		return err
	}
	orders, err := node.EscrowOrders(v.Context(), &apiv1.ListEscrowOrdersRequest{Id: found.Id})
	if err != nil {
		return err
	}
	now := v.now().UnixMilli()
	page := &escrowView{Escrow: found, Form: v.PostForm, Fault: v.explainError(formErr), CanDecide: c.canWrite() && (escrow.NeedsDecision(found, now) || escrow.ExpiresSoon(found, now)),
		HasExcess: slices.ContainsFunc(found.Sums, func(sum *apiv1.EscrowSum) bool { return sum.Excess > 0 })}
	if page.Notice, err = node.EscrowNotice(v.Context(), &apiv1.GetEscrowNoticeRequest{Id: found.Id, Language: v.either("en", "zh")}); err != nil {
		return err
	}
	path := "escrows/" + found.Id
	if page.pager, err = v.newPager(path, len(orders), escrowOrdersPerPage); err != nil {
		return err
	}
	facts := fields.Escrow.Sheet([]*apiv1.Escrow{found}, v.format, "state", "end_reason", "ended_at", "suspended_until", "decide_by", "expires_at", "words", "code", "clause", "started_at", "started_by", "id")
	for i, value := range facts[1] {
		if value != "" {
			page.Facts = append(page.Facts, option{Value: value, Text: facts[0][i]})
		}
	}
	slices.SortFunc(orders, func(a, b *apiv1.EscrowOrder) int { return strings.Compare(a.Order, b.Order) })
	page.SumRows = fields.EscrowSum.Sheet(found.Sums, v.format, "currency", "taken_in", "open", "paid_out", "refunded", "returned")
	page.OrderRows = fields.EscrowOrder.Sheet(orders[page.from:page.to], v.format, "order", "paid_by", "amount", "open", "currency", "state", "reason", "hold")
	status := http.StatusOK
	if formErr != nil {
		status = httpStatus(formErr)
	}
	return v.show(status, "escrow.html", "Escrow", path, page)
}

// decideEscrow records the user's decision about all kept orders: to pay the money out, return it,
// or keep it longer. Paying and returning cannot be undone, so decideEscrow refuses them if the
// number of kept orders has changed since the page was shown.
func (c *Console) decideEscrow(v *visit) error {
	if err := v.ParseForm(); err != nil {
		return errForm
	}
	node, found, err := c.escrowFromURL(v)
	if err != nil {
		return err
	}
	in := &apiv1.ChangeEscrowRequest{Id: found.Id, Change: v.PostForm.Get("decision"), Words: v.PostForm.Get("words")}
	switch {
	case in.Change == escrow.Keep:
		if in.UntilMs, err = client.ParseUntil(v.PostForm.Get("until")); err != nil || in.UntilMs == 0 {
			return c.showEscrow(v, errEscrowDate)
		}
	case in.Change != escrow.Pay && in.Change != escrow.Return:
		return c.showEscrow(v, errNoDecision)
	case v.PostForm.Get("kept") != strconv.Itoa(int(found.KeptOrders)):
		return c.showEscrow(v, errEscrowChanged)
	}
	if _, err := node.ChangeEscrow(v.Context(), in); err != nil {
		return c.showEscrow(v, err)
	}
	return v.redirect("escrows/" + url.PathEscape(found.Id))
}
