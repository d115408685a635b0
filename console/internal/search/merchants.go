package search

import (
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/web"
)

// maxMerchantHits keeps the search from being a way to copy the table.
const maxMerchantHits = 20

// findMerchants searches the names in the desk's table. If it finds any, that counts as one look-up.
func (h *Handlers) findMerchants(pc *web.Page, s *client.SearchText) (hits []searchHit, err error) {
	found, hasMore := h.Identifiers.Merchants.Search(s.Text, maxMerchantHits)
	if len(found) == 0 {
		return nil, nil
	}
	if err := h.CountLookups(web.SubjectRow{Value: s.Text}); err != nil {
		return nil, err
	}
	for _, merchant := range found {
		hits = append(hits, searchHit{
			Badge: pc.KindTitle(merchant.Subject.Kind), BadgeClass: "badge",
			Text: merchant.Name, Details: merchant.Number, URL: web.SubjectURL(merchant.Subject),
		})
	}
	if hasMore {
		hits[len(hits)-1].Caveat = pc.Translate("More merchants match this name. Enter more of the name.")
	}
	return hits, nil
}
