package console

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"strconv"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/fields"
	"github.com/risknet/risknet/partner"
)

// roleOperator is the role of system administrators. They can read requests between institutions,
// but cannot send or answer them.
const roleOperator = "operator"

// partnerNode is the part of the node API used by the pages about holds, warnings and partners. A
// hold is a request to withhold the money of an order. The partner is the institution at the other
// end.
type partnerNode interface {
	Holds(ctx context.Context, filter *apiv1.ListHoldsRequest, each func(*apiv1.Hold) error) error
	AskHold(ctx context.Context, request *apiv1.AskHoldRequest) (*apiv1.Hold, error)
	ChangeHold(ctx context.Context, request *apiv1.ChangeHoldRequest) (*apiv1.Hold, error)
	AnswerHold(ctx context.Context, request *apiv1.AnswerHoldRequest) (*apiv1.Hold, error)
	HoldNotice(ctx context.Context, request *apiv1.GetHoldNoticeRequest) (string, error)
	Warnings(ctx context.Context, filter *apiv1.ListWarningsRequest, each func(*apiv1.OrderWarning) error) error
	SendWarning(ctx context.Context, request *apiv1.SendWarningRequest) (*apiv1.OrderWarning, error)
	AnswerWarning(ctx context.Context, request *apiv1.AnswerWarningRequest) (*apiv1.OrderWarning, error)
	Partners(ctx context.Context) ([]*apiv1.Partner, error)
	SetAcceptance(ctx context.Context, request *apiv1.SetAcceptanceRequest) (*apiv1.Partner, error)
	PartnerMessages(ctx context.Context, about string, each func(*apiv1.KeptMessage) error) error
}

func (c *Console) partnerPages() routeTable {
	return routeTable{
		"GET /holds":             c.holdsPage,
		"GET /holds.csv":         c.holdsCSV,
		"GET /holds/ask":         c.askHoldPage,
		"POST /holds/ask":        c.submitHoldRequest,
		"POST /holds/group":      c.answerHoldGroup,
		"GET /holds/{id}":        c.holdPage,
		"POST /holds/{id}":       c.actOnHold,
		"GET /holds/{id}/notice": c.holdNotice,

		"GET /warnings":       c.warningsPage,
		"GET /warnings.csv":   c.warningsCSV,
		"GET /warnings/send":  c.sendWarningPage,
		"POST /warnings/send": c.sendWarning,
		"GET /warnings/{id}":  c.warningPage,
		"POST /warnings/{id}": c.answerWarning,

		"GET /escrows/{id}":  c.escrowPage,
		"POST /escrows/{id}": c.decideEscrow,

		"GET /holds/partners":     c.partnersPage,
		"GET /holds/partners.csv": c.partnersCSV,
		"POST /holds/partners":    c.setAutoApproval,
	}
}

// canWrite reports whether the user may send and answer requests.
func (c *Console) canWrite() bool { return c.node.Profile().Role() != roleOperator }

// partnersView shows each partner's track record. It also lists the partners whose hold
// requests are approved automatically.
type partnersView struct {
	Tables        []partnerTable
	AutoApprovals []autoApprovalRow
	Form          []field // empty for read-only users
	Error         *errorView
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

func (c *Console) partnersPage(pc *pageContext) error { return c.showPartners(pc, pc.URL.Query(), nil) }

func (c *Console) showPartners(pc *pageContext, values url.Values, formErr error) error {
	list, err := pc.partners()
	if err != nil {
		return err
	}
	partners, err := pc.partnerChoices(values.Get("partner"))
	if err != nil {
		return err
	}
	page := &partnersView{Tables: pc.partnerTables(list), Error: pc.explainError(formErr)}
	for _, p := range list {
		for _, a := range p.Acceptances {
			page.AutoApprovals = append(page.AutoApprovals, autoApprovalRow{p.Institution, partner.Amount(a.Amount, a.Currency), a})
		}
	}
	if c.canWrite() {
		page.Form = partnerFormFields(pc.locale, fields.AcceptanceForm, values, partners)
	}
	status := http.StatusOK
	if formErr != nil {
		status = httpStatus(formErr)
	}
	return pc.render(status, "partners.html", "Partners", "holds/partners", page)
}

func (l locale) partnerTables(list []*apiv1.Partner) []partnerTable {
	received, sent := partnerTable{Title: l.translate("Requests from partners")}, partnerTable{Title: l.translate("Requests to partners")}
	for _, p := range list {
		received.Rows = append(received.Rows, partnerRow{p.Institution, cmp.Or(p.Received, &apiv1.PartnerRecord{})})
		sent.Rows = append(sent.Rows, partnerRow{p.Institution, cmp.Or(p.Sent, &apiv1.PartnerRecord{})})
	}
	return []partnerTable{received, sent}
}

// partnerFormFields converts the definition of a partner message into form fields, prefilled from
// values.
func partnerFormFields[M any](l locale, form fields.Form[M], values url.Values, partners []institutionChoice) (list []field) {
	for _, f := range form {
		input := field{Name: f.Name, Label: f.EnglishLabel, Type: f.Type, Value: f.Default, Example: f.Example}
		switch f.Name {
		case "partner":
			input.Institutions = partners
		case "code":
			input.Options = append([]option{{}}, l.suspectRiskTypes()...)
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
func (c *Console) setAutoApproval(pc *pageContext) error {
	if err := pc.ParseForm(); err != nil {
		return errUnreadableForm
	}
	request := &apiv1.SetAcceptanceRequest{}
	err := pc.resolvePartner(pc.PostForm)
	if err == nil {
		err = fields.AcceptanceForm.Read(request, pc.PostForm)
	}
	if err == nil {
		_, err = c.node.SetAcceptance(pc.Context(), request)
	}
	if err != nil {
		return c.showPartners(pc, pc.PostForm, err)
	}
	return pc.redirect("holds/partners")
}

func (c *Console) partnersCSV(pc *pageContext) error {
	list, err := c.node.Partners(pc.Context())
	if err != nil {
		return err
	}
	sheet := [][]string{{pc.translate("Partner"), pc.translate("Direction"), pc.translate("Hold requests"), pc.translate("Still open"), pc.translate("Proved right"), pc.translate("Proved wrong"), pc.translate("Not their customer, or no such order"),
		pc.translate("Too late"), pc.translate("Not answered"), pc.translate("Taken back"), pc.translate("Expired"), pc.translate("Warnings"), pc.translate("Confirmed"), pc.translate("Not confirmed")}}
	for _, table := range pc.partnerTables(list) {
		for _, r := range table.Rows {
			row := []string{r.Institution, table.Title}
			for _, n := range []uint32{r.Holds, r.Open, r.Right, r.Wrong, r.NotTheirs, r.TooLate, r.Unanswered, r.Withdrawn, r.Expired, r.Warnings, r.Confirmed, r.NotConfirmed} {
				row = append(row, strconv.FormatUint(uint64(n), 10))
			}
			sheet = append(sheet, row)
		}
	}
	return pc.sendCSV("partners", sheet)
}
