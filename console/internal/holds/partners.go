package holds

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"

	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/jobs/fields"
	"github.com/risknet/risknet/risk"
)

// partnersView shows each partner's track record. It also lists the partners whose hold
// requests are approved automatically.
type partnersView struct {
	Tables        []partnerTable
	AutoApprovals []autoApprovalRow
	Form          []web.Field // empty for read-only users
	Error         *web.ErrorView
}

// partnerTable holds the track records for one direction, sent or received.
type partnerTable struct {
	Title string
	Rows  []partnerRow
}

type partnerRow struct {
	Institution string
	*apiv1.PartnerRecord
}

// autoApprovalRow shows the largest amount for which a partner's hold requests are approved
// automatically. The API calls this limit an acceptance.
type autoApprovalRow struct {
	Partner, Amount string
	*apiv1.Acceptance
}

func (h *Handlers) partnersPage(pc *web.Page) error { return h.showPartners(pc, nil) }

func (h *Handlers) showPartners(pc *web.Page, formErr error) error {
	values := pc.Input()
	list, err := pc.Partners()
	if err != nil {
		return err
	}
	partners, err := pc.PartnerChoices(values.Get("partner"))
	if err != nil {
		return err
	}
	page := &partnersView{Tables: partnerTables(pc.Locale, list), Error: pc.ExplainError(formErr)}
	for _, p := range list {
		for _, a := range p.Acceptances {
			page.AutoApprovals = append(page.AutoApprovals, autoApprovalRow{
				p.Institution,
				partner.Amount(a.Amount, a.Currency),
				a,
			})
		}
	}
	if h.CanWrite() {
		page.Form = partnerFormFields(pc.Locale, fields.AcceptanceForm, values, partners)
	}
	return pc.Render(web.StatusOf(formErr), "partners.html", "Partners", "holds/partners", page)
}

func partnerTables(l web.Locale, list []*apiv1.Partner) []partnerTable {
	received := partnerTable{Title: l.Translate("Requests from partners")}
	sent := partnerTable{Title: l.Translate("Requests to partners")}
	for _, p := range list {
		received.Rows = append(received.Rows, partnerRow{p.Institution, cmp.Or(p.Received, &apiv1.PartnerRecord{})})
		sent.Rows = append(sent.Rows, partnerRow{p.Institution, cmp.Or(p.Sent, &apiv1.PartnerRecord{})})
	}
	return []partnerTable{received, sent}
}

// partnerFormFields converts the definition of a partner message into form fields, prefilled from
// values.
func partnerFormFields[M any](
	l web.Locale, form fields.Form[M], values url.Values, partners []web.InstitutionChoice,
) (list []web.Field) {
	for _, f := range form {
		input := web.Field{Name: f.Name, Label: f.EnglishLabel, Type: f.Type, Value: f.Default, Example: f.Example}
		switch f.Name {
		case "partner":
			input.Institutions = partners
		case "code":
			input.Options = append([]web.Option{{}}, suspectRiskTypes(l)...)
		}
		if values.Has(f.Name) {
			input.Value = values.Get(f.Name)
		}
		if f.EnglishLabel != "" {
			list = append(list, input)
		}
	}
	return list
}

// setAutoApproval sets the largest amount for which a partner's hold requests are approved
// automatically. An amount of 0 disables automatic approval.
func (h *Handlers) setAutoApproval(pc *web.Page) error {
	request, err := submittedAutoApproval(pc)
	if err == nil {
		_, err = h.Node.SetAcceptance(pc.Context(), request)
	}
	if err != nil {
		return err
	}
	return pc.Redirect("holds/partners")
}

func submittedAutoApproval(pc *web.Page) (*apiv1.SetAcceptanceRequest, error) {
	request := &apiv1.SetAcceptanceRequest{}
	err := pc.ResolvePartner(pc.PostForm)
	if err == nil {
		err = fields.AcceptanceForm.Read(request, pc.PostForm)
	}
	return request, err
}

func (h *Handlers) partnersCSV(pc *web.Page) error {
	list, err := h.Node.Partners(pc.Context())
	if err != nil {
		return err
	}
	type record struct {
		partnerRow
		direction string
	}
	var rows []record
	for _, direction := range partnerTables(pc.Locale, list) {
		for _, row := range direction.Rows {
			rows = append(rows, record{row, direction.Title})
		}
	}
	table := web.NewTable(pc, "holds/partners", rows)
	table.AddColumn("Partner", func(r record) string { return r.Institution })
	table.AddColumn("Direction", func(r record) string { return r.direction })
	table.AddColumn("Hold requests", func(r record) string { return web.NumberCell(r.Holds) })
	table.AddColumn("Still open", func(r record) string { return web.NumberCell(r.Open) })
	table.AddColumn("Proved right", func(r record) string { return web.NumberCell(r.Right) })
	table.AddColumn("Proved wrong", func(r record) string { return web.NumberCell(r.Wrong) })
	table.AddColumn("Not their customer, or no such order", func(r record) string { return web.NumberCell(r.NotTheirs) })
	table.AddColumn("Too late", func(r record) string { return web.NumberCell(r.TooLate) })
	table.AddColumn("Not answered", func(r record) string { return web.NumberCell(r.Unanswered) })
	table.AddColumn("Taken back", func(r record) string { return web.NumberCell(r.Withdrawn) })
	table.AddColumn("Expired", func(r record) string { return web.NumberCell(r.Expired) })
	table.AddColumn("Warnings", func(r record) string { return web.NumberCell(r.Warnings) })
	table.AddColumn("Confirmed", func(r record) string { return web.NumberCell(r.Confirmed) })
	table.AddColumn("Not confirmed", func(r record) string { return web.NumberCell(r.NotConfirmed) })
	return table.SendCSV("partners")
}

// suspectRiskTypes returns the risk types that can justify a hold request or a warning. Holds and
// warnings concern suspects, so the types for victims are omitted.
func suspectRiskTypes(l web.Locale) []web.Option {
	return slices.DeleteFunc(l.RiskTypeOptions(), func(o web.Option) bool {
		code, err := strconv.ParseUint(o.Value, 10, 16)
		return err == nil && risk.IsVictimType(uint16(code))
	})
}
