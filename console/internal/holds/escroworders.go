package holds

import (
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/internal/ordertable"
	"github.com/risknet/risknet/risk"
)

// escrowOrderForm has the fields of one order. They also fill the missing columns of a file.
var escrowOrderForm = []web.Field{
	{Name: "order", Label: "Or one order"},
	{Name: "amount", Label: "Amount", Example: "12.50"},
	{Name: "currency", Label: "Currency", Value: "CNY"},
	{Name: "paid_by", Label: "The buyer's institution, if the file has none"},
}

func escrowOrderFields(pc *web.Page) ([]web.Field, error) {
	form := pc.Filled(escrowOrderForm...)
	partners, err := pc.PartnerChoices("")
	own := pc.Session.Node.Profile().Institution
	others := []web.InstitutionChoice{{Value: own, Name: own}, {Value: "other", Name: "other", Aliases: pc.Translate("It has no node")}}
	form[len(form)-1].Institutions = slices.Concat(partners, others)
	return form, err
}

// newOrders is a valid form of orders for an escrow.
type newOrders struct {
	ordertable.EscrowTable
	node   *client.Client
	record *apiv1.Escrow
	orders []*apiv1.NewEscrowOrder
	notes  []string
}

func (h *Handlers) submittedOrders(pc *web.Page) (n *newOrders, err error) {
	n = &newOrders{}
	n.Name, n.PaidBy, n.Currency = pc.File.Name, pc.PostForm.Get("paid_by"), pc.PostForm.Get("currency")
	if n.node, err = h.Client(); err != nil {
		return nil, err
	}
	if _, n.record, err = h.escrowFromURL(pc); err != nil {
		return nil, err
	}
	number := strings.TrimSpace(pc.PostForm.Get("order"))
	if (number == "") == (len(pc.File.Content) == 0) {
		return nil, web.Errorf("file: choose a file or type one order, but not both")
	}
	if number != "" {
		order, err := n.ParseOrder(fields.Texts{"order": number, "amount": pc.PostForm.Get("amount")})
		n.orders = []*apiv1.NewEscrowOrder{order}
		return n, err
	}
	rows, err := pc.OpenTable(n.OpenRows)
	if err != nil && n.PaidBy == "" {
		n.PaidBy = "other"
		if _, err := pc.OpenTable(n.OpenRows); err == nil {
			return nil, web.Errorf("paid_by: the file does not name it; choose it in the form")
		}
	}
	if err != nil {
		return nil, err
	}
	if n.orders, err = n.Read(rows); err != nil {
		return nil, err
	}
	n.notes = slices.Concat(pc.TableNotes(rows), pc.FormatAll(n.Notes))
	merchant := pc.LinkSubject(risk.KindMerchant.String(), n.record.Token).Identifier
	return n, n.VerifyMerchant(pc.Context(), n.node, n.record.Id, merchant)
}

// maxPlannedOrders is how many orders a plan names.
const maxPlannedOrders = 5

func (h *Handlers) planEscrowOrders(pc *web.Page) (*web.Plan, error) {
	n, err := h.submittedOrders(pc)
	if err != nil {
		return nil, err
	}
	tried, err := ordertable.AddToEscrow(pc.Context(), n.node, n.record.Id, n.orders, true)
	if err != nil {
		return nil, err
	}
	sums := map[string]int64{}
	for _, order := range n.orders {
		sums[order.Currency] += order.Amount
	}
	plan := &web.Plan{Upload: pc.WholeForm(), Lines: n.notes}
	if n.record.Token != nil {
		plan.Subject = &apiv1.Subject{Kind: risk.KindMerchant.String(), Tokens: []*apiv1.AskedToken{n.record.Token}}
	}
	for _, order := range n.orders[:min(len(n.orders), maxPlannedOrders)] {
		plan.Lines = append(plan.Lines, pc.JoinWords(order.Order, order.PaidBy, pc.FormatMoney(order.Amount, order.Currency)))
	}
	if len(n.orders) > maxPlannedOrders {
		plan.Lines = append(plan.Lines, "…")
	}
	plan.Add(pc.Translate("{field}A file"), pc.File.Name)
	plan.Add(pc.Translate("New orders"), explain.FormatNumber(int(tried.Added)))
	plan.Add(pc.Translate("Already in the escrow"), explain.FormatNumber(int(tried.Known)))
	plan.Add(pc.Translate("Amount"), strings.Join(pc.FormatSums(sums), " + "))
	return plan, nil
}

func (h *Handlers) previewEscrowOrders(pc *web.Page) error {
	plan, err := h.planEscrowOrders(pc)
	if err != nil {
		return err
	}
	return pc.ShowPlan(web.Confirmation{
		Plan: plan, Title: "Add orders to an escrow", BackURL: "escrows/" + pc.PathValue("id"),
		ButtonText: pc.Translate("Withhold the money of these orders"),
	})
}

func (h *Handlers) addEscrowOrders(pc *web.Page) error {
	n, err := h.submittedOrders(pc)
	if err != nil {
		return err
	}
	for _, isDryRun := range []bool{true, false} { // a long table takes several calls
		if _, err := ordertable.AddToEscrow(pc.Context(), n.node, n.record.Id, n.orders, isDryRun); err != nil {
			return err
		}
	}
	return pc.Redirect("escrows/" + n.record.Id)
}
