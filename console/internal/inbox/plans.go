package inbox

import (
	"maps"
	"slices"
	"strconv"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/risk"
)

// planWatch counts as an upload, because the inbox then says which of the identifiers are listed.
func (h *Handlers) planWatch(pc *web.Page) (*web.Plan, error) {
	kind, err := risk.ParseKind(pc.PostForm.Get("kind"))
	if err != nil {
		return nil, err
	}
	plan := &web.Plan{Upload: pc.WholeForm()}
	plan.Add(pc.Translate("Kind"), pc.KindTitle(kind.String()))
	if pc.PostForm.Get("none") != "" {
		plan.Add(pc.Translate("{proposal}Change"), pc.Translate("Stop watching this kind of identifier"))
		return plan, nil
	}
	identifiers, _, err := h.readCustomers(pc, kind)
	if err != nil {
		return nil, err
	}
	distinct := slices.Compact(slices.Sorted(maps.Values(identifiers)))
	plan.Add(pc.Translate("Identifiers"), strconv.Itoa(len(distinct)))
	plan.Source = pc.PostForm.Get("values")
	if text := unwatchedKindsText(pc, kind); text != "" {
		plan.Lines = []string{text}
	}
	return plan, pc.CountUpload()
}

func (h *Handlers) planLinkAnswer(pc *web.Page) (*web.Plan, error) {
	entries, err := h.InboxEntries(pc.Context(), true)
	if err != nil {
		return nil, err
	}
	found := slices.IndexFunc(entries, func(e *apiv1.InboxEntry) bool { return e.MerchantLink.GetId() == pc.PathValue("id") })
	if found < 0 {
		return nil, web.ErrPageNotFound
	}
	link := entries[found].MerchantLink
	choices := linkChoices(pc.Locale, link)
	chosen := slices.IndexFunc(choices, func(o web.Option) bool { return o.Value == pc.PostForm.Get("choice") })
	if chosen < 0 {
		return nil, web.Errorf("link: has changed in the meantime, so nothing was done; open the inbox and decide again")
	}
	plan := &web.Plan{Fields: []string{"choice"}, Lines: []string{describeEntry(pc.Locale, entries[found])}}
	if link.Merchant != nil {
		plan.Subject = &apiv1.Subject{Kind: risk.KindMerchant.String(), Tokens: []*apiv1.AskedToken{link.Merchant}}
	}
	plan.Add(pc.Translate("Listing"), link.CaseListing+" · "+pc.RiskTypeName(link.Code))
	plan.Add(pc.Translate("Your response"), choices[chosen].Text)
	return plan, nil
}
