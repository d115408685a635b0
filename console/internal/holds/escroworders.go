package holds

import (
	"net/url"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/jobs/fields"
	"github.com/risknet/risknet/jobs/ordertable"
	"github.com/risknet/risknet/jobs/usecase"
	"github.com/risknet/risknet/risk"
)

// escrowOrderForm has the fields of one order. They also fill the missing columns of a file.
var escrowOrderForm = []web.Field{
	{Name: "order", Label: "Or a single order"},
	{Name: "amount", Label: "Amount", Example: "12.50"},
	{Name: "currency", Label: "Currency", Value: "CNY"},
	{Name: "paid_by", Label: "Buyer's institution (if not in the file)"},
}

func escrowOrderFields(pc *web.Page) ([]web.Field, error) {
	form := pc.Filled(escrowOrderForm...)
	partners, err := pc.PartnerChoices("")
	own := pc.Session.Node.Profile().Institution
	others := []web.InstitutionChoice{{Value: own, Name: own}, {Value: "other", Name: "other", Aliases: pc.Translate("Institution without a node")}}
	form[len(form)-1].Institutions = slices.Concat(partners, others)
	return form, err
}

// readEscrowOrders reads the typed order or the file. notes are about the file's lines.
func readEscrowOrders(pc *web.Page) (request usecase.EscrowOrders, notes []string, err error) {
	table := &ordertable.EscrowTable{Name: pc.File.Name, PaidBy: pc.PostForm.Get("paid_by"), Currency: pc.PostForm.Get("currency")}
	number, amount := strings.TrimSpace(pc.PostForm.Get("order")), strings.TrimSpace(pc.PostForm.Get("amount"))
	switch {
	case (number == "") == (len(pc.File.Content) == 0):
		return request, nil, web.Errorf("file: choose a file or enter a single order, but not both")
	case number != "":
		order, err := table.ParseOrder(fields.Texts{"order": number, "amount": amount})
		request.Orders = []*apiv1.NewEscrowOrder{order}
		return request, nil, err
	case amount != "":
		return request, nil, web.Errorf("amount: applies only to a single order entered here; leave it empty, and put the amounts in the file")
	}
	rows, err := pc.OpenTable(table.OpenRows)
	if err != nil && table.PaidBy == "" {
		table.PaidBy = "other"
		if _, err := pc.OpenTable(table.OpenRows); err == nil {
			return request, nil, web.Errorf("paid_by: not in the file; select it in the form")
		}
	}
	if err != nil {
		return request, nil, err
	}
	request.Orders, err = table.Read(rows)
	request.FileMerchant = table.Merchant
	return request, slices.Concat(pc.TableNotes(rows), pc.FormatAll(table.Notes)), err
}

// maxPlannedOrders is how many orders a plan names.
const maxPlannedOrders = 5

// planSubmittedOrders returns the plan, and how to show it.
func (h *Handlers) planSubmittedOrders(pc *web.Page) (*usecase.EscrowOrdersPlan, *web.Plan, error) {
	node, err := h.Client()
	if err != nil {
		return nil, nil, err
	}
	record, err := h.escrowFromURL(pc)
	if err != nil {
		return nil, nil, err
	}
	request, notes, err := readEscrowOrders(pc)
	if err != nil {
		return nil, nil, err
	}
	request.EscrowID = record.Id
	request.NamedMerchant = pc.LinkSubject(risk.KindMerchant.String(), record.Token).Identifier
	plan, err := request.Plan(pc.Context(), node)
	if err != nil {
		return nil, nil, err
	}
	view := &web.Plan{Subject: merchantOf(record), Upload: pc.WholeForm(), Lines: notes}
	for _, order := range request.Orders[:min(len(request.Orders), maxPlannedOrders)] {
		view.Lines = append(view.Lines, pc.JoinWords(order.Order, order.PaidBy, pc.FormatMoney(order.Amount, order.Currency)))
	}
	if len(request.Orders) > maxPlannedOrders {
		view.Lines = append(view.Lines, "…")
	}
	view.Add(pc.Translate("{field}File"), pc.File.Name)
	view.Add(pc.Translate("New orders"), explain.FormatNumber(int(plan.Expected.Added)))
	view.Add(pc.Translate("Already in escrow"), explain.FormatNumber(int(plan.Expected.Known)))
	view.Add(pc.Translate("Amount"), strings.Join(pc.FormatSums(plan.Sums), " + "))
	return plan, view, nil
}

func (h *Handlers) planEscrowOrders(pc *web.Page) (*web.Plan, error) {
	_, view, err := h.planSubmittedOrders(pc)
	return view, err
}

func (h *Handlers) previewEscrowOrders(pc *web.Page) error {
	plan, err := h.planEscrowOrders(pc)
	if err != nil {
		return err
	}
	return pc.ShowPlan(web.Confirmation{
		Plan: plan, Title: "Add orders to an escrow", BackURL: "escrows/" + pc.PathValue("id"),
		ButtonText: pc.Translate("Add these orders to escrow"),
	})
}

func (h *Handlers) addEscrowOrders(pc *web.Page) error {
	plan, _, err := h.planSubmittedOrders(pc)
	if err != nil {
		return err
	}
	if _, err := plan.Apply(pc.Context()); err != nil {
		return err
	}
	return pc.Redirect("escrows/" + url.PathEscape(pc.PathValue("id")))
}
