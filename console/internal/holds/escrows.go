package holds

import (
	"cmp"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/fields"
	"github.com/risknet/risknet/risk"
)

type escrowsView struct {
	web.Table[escrowRow]
	Form  []web.Field
	Error *web.ErrorView
}

type escrowRow struct {
	*apiv1.Escrow
	Merchant            web.SubjectLink
	RiskType, StateText string
	Kept                []string // the open amounts
}

var escrowForm = []web.Field{
	{Name: "value", Label: "Merchant", Example: "0102/4711"},
	{Name: "clause", Label: "Contract clause that permits the escrow"},
}

func newEscrowRow(pc *web.Page, record *apiv1.Escrow) escrowRow {
	row := escrowRow{Escrow: record, RiskType: pc.RiskTypeName(record.Code), StateText: pc.Format(fields.EscrowStates.Text(record.State))}
	row.Merchant = pc.LinkSubject(risk.KindMerchant.String(), record.Token)
	for _, sum := range record.Sums {
		row.Kept = append(row.Kept, pc.FormatKnownMoney(sum.Open, sum.Currency))
	}
	return row
}

func (h *Handlers) escrowsPage(pc *web.Page) error { return h.showEscrows(pc, nil) }

func (h *Handlers) showEscrows(pc *web.Page, formErr error) error {
	records, err := h.Node.Escrows(pc.Context(), "")
	if err != nil {
		return err
	}
	table := web.NewTable(pc, "escrows", records)
	if err := table.SelectPage(web.RowsPerPage); err != nil {
		return err
	}
	page := escrowsView{Form: pc.Filled(escrowForm...), Error: pc.ExplainError(formErr)}
	page.Form[0].Value = cmp.Or(page.Form[0].Value, h.SubjectFromURL(pc.URL.Query()).Get("value"))
	page.Table = web.MapRows(table, func(record *apiv1.Escrow) escrowRow { return newEscrowRow(pc, record) })
	return pc.Render(web.StatusOf(formErr), "escrows.html", "Escrows", "escrows", page)
}

// escrowsCSV has a line for each currency of an escrow, so that the amounts can be added up.
func (h *Handlers) escrowsCSV(pc *web.Page) error {
	records, err := h.Node.Escrows(pc.Context(), "")
	if err != nil {
		return err
	}
	var escrows []*apiv1.Escrow
	var sums []*apiv1.EscrowSum
	for _, record := range records {
		for _, sum := range record.Sums {
			escrows, sums = append(escrows, record), append(sums, sum)
		}
		if len(record.Sums) == 0 {
			escrows, sums = append(escrows, record), append(sums, &apiv1.EscrowSum{})
		}
	}
	sheet := fields.Escrow.Sheet(escrows, pc.Format, "id", "state", "code", "started_at", "decide_by")
	for i, amounts := range fields.EscrowSum.Sheet(sums, pc.Format, "currency", "open", "taken_in", "paid_out", "refunded", "returned") {
		sheet[i] = append(sheet[i], amounts...)
	}
	pc.AddMerchantCells(sheet, func(row int) *apiv1.Subject {
		return &apiv1.Subject{Kind: risk.KindMerchant.String(), Tokens: []*apiv1.AskedToken{escrows[row].Token}}
	})
	return pc.SendSheet("escrows", sheet)
}

func (h *Handlers) planEscrowStart(pc *web.Page) (plan *web.Plan, err error) {
	plan = &web.Plan{Notes: []string{"clause"}}
	if plan.Subject, err = pc.TypedSubject(risk.KindMerchant.String(), pc.SubmittedSubject().Value); err != nil {
		return nil, err
	}
	clause := strings.TrimSpace(pc.PostForm.Get("clause"))
	if clause == "" {
		return nil, web.Errorf("clause: required; enter the relevant clause of your contract with the merchant")
	}
	plan.Add(pc.Translate("Contract clause that permits the escrow"), clause)
	return plan, nil
}

func (h *Handlers) startEscrow(pc *web.Page) error {
	node, err := h.Client()
	if err != nil {
		return err
	}
	if _, err := h.planEscrowStart(pc); err != nil {
		return err
	}
	record, err := node.StartEscrow(pc.Context(), pc.SubmittedSubject().Value, strings.TrimSpace(pc.PostForm.Get("clause")))
	if err != nil {
		return err
	}
	return pc.Redirect("escrows/" + record.Id)
}
