package holds

import (
	"cmp"
	"slices"
	"strconv"
	"strings"

	"github.com/risknet/risknet/api/escrow"
	"github.com/risknet/risknet/api/partner"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/risk"
)

var errHoldChanged = web.Errorf("hold: has changed in the meantime, so nothing was done; reopen it and decide again")

func (h *Handlers) planHoldAct(pc *web.Page) (*web.Plan, error) {
	hold, err := h.holdByID(pc, pc.PathValue("id"))
	if err != nil {
		return nil, err
	}
	act, said := pc.PostForm.Get("act"), strconv.Itoa(int(hold.Said))
	forms := holdForms(pc.Locale, hold, pc.Now().UnixMilli(), pc.PostForm)
	chosen := slices.IndexFunc(forms, func(f holdForm) bool { return f.Action == act })
	if chosen < 0 || pc.PostForm.Has("said") && pc.PostForm.Get("said") != said {
		return nil, errHoldChanged
	}
	planned, err := h.planSubmittedAct(pc, hold)
	if err != nil || !planned.NeedsSecondPerson {
		return nil, err
	}
	pc.PostForm.Set("said", said)
	plan := &web.Plan{Fields: []string{"act", "said"}, Lines: pc.WarningLines(planned.Warnings)}
	plan.Add(pc.Translate("{proposal}Change"), forms[chosen].Title)
	plan.Add(pc.Translate("Partner"), hold.Partner)
	plan.Add(pc.Translate("Order"), hold.Order)
	plan.Add(pc.Translate("Amount"), partner.Amount(cmp.Or(hold.Held, hold.Amount), hold.Currency))
	plan.Add(pc.Translate("State"), NewHoldRow(pc.Locale, hold).StateText)
	for _, field := range forms[chosen].Fields {
		value := pc.PostForm.Get(field.Name)
		plan.Add(pc.Translate(field.Label), pc.ValueText(field, value))
		if strings.HasSuffix(field.Name, "-words") || strings.HasSuffix(field.Name, "-reference") {
			plan.Notes = append(plan.Notes, field.Name)
		} else {
			plan.Fields = append(plan.Fields, field.Name)
		}
	}
	return plan, nil
}

func (h *Handlers) planEscrowDecision(pc *web.Page) (*web.Plan, error) {
	request, planned, err := h.planSubmittedDecision(pc)
	if err != nil {
		return nil, err
	}
	pc.PostForm.Set("kept", strconv.Itoa(planned.Withheld.Orders))
	pc.PostForm.Set("open", planned.Withheld.Amounts)
	plan := &web.Plan{Fields: []string{"decision", "kept", "open"}, Notes: []string{"words"}}
	plan.Subject = merchantOf(planned.Escrow)
	switch request.Decision {
	case escrow.End:
		plan.Lines = []string{pc.Translate("The escrow ends, and the funds are paid to the merchant. This cannot be undone.")}
	case escrow.Pay:
		plan.Lines = []string{pc.Translate("The funds are paid to the merchant. This cannot be undone.")}
	case escrow.Return:
		plan.Lines = []string{pc.Translate("The funds are returned to the buyers. This cannot be undone.")}
	default:
		plan.Lines = []string{pc.Translate("The funds remain in escrow until %s.", web.FormatTime(request.UntilMs))}
		plan.Fields = []string{"decision", "until"}
	}
	plan.Add(pc.Translate("Orders in escrow"), strconv.Itoa(planned.Withheld.Orders))
	plan.Add(pc.Translate("Amount"), planned.Withheld.Amounts)
	plan.Add(pc.Translate("{escrow}Reason"), request.Reason)
	return plan, nil
}

// merchantOf returns nil if the escrow has no token.
func merchantOf(record *apiv1.Escrow) *apiv1.Subject {
	if record.Token == nil {
		return nil
	}
	return &apiv1.Subject{Kind: risk.KindMerchant.String(), Tokens: []*apiv1.AskedToken{record.Token}}
}

func (h *Handlers) planAutoApproval(pc *web.Page) (*web.Plan, error) {
	request, err := submittedAutoApproval(pc)
	if err != nil {
		return nil, err
	}
	partners, err := pc.PartnerChoices("")
	if err != nil {
		return nil, err
	}
	if !slices.ContainsFunc(partners, func(p web.InstitutionChoice) bool { return p.Value == request.Partner }) {
		return nil, web.Errorf("partner: not an institution in this network; select one from the list")
	}
	plan := &web.Plan{Fields: []string{"partner", "currency", "amount", "hours"}}
	plan.Add(pc.Translate("Partner"), request.Partner)
	plan.Add(pc.Translate("Maximum amount"), partner.Amount(request.Amount, request.Currency))
	plan.Add(pc.Translate("Maximum hours"), strconv.Itoa(cmp.Or(int(request.Hours), partner.MaxHoldHours)))
	plan.Lines = []string{pc.Translate("Within these limits, this partner's hold requests are approved automatically. An amount of 0 turns automatic approval off.")}
	present, err := presentAutoApproval(pc, request)
	if err != nil {
		return nil, err
	}
	if present != nil {
		amount := partner.Amount(present.Amount, present.Currency)
		plan.Add(pc.Translate("Current automatic approval"), pc.Translate("%s for up to %d hours", amount, cmp.Or(int(present.Hours), partner.MaxHoldHours)))
	}
	return plan, pc.VerifyUnchanged(present.GetAmount(), present.GetHours())
}

// presentAutoApproval returns the limit that a request replaces, or nil.
func presentAutoApproval(pc *web.Page, request *apiv1.SetAcceptanceRequest) (*apiv1.Acceptance, error) {
	list, err := pc.Partners()
	for _, p := range list {
		for _, a := range p.Acceptances {
			if p.Institution == request.Partner && a.Currency == request.Currency {
				return a, nil
			}
		}
	}
	return nil, err
}
