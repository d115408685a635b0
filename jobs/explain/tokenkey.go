package explain

import (
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk/listname"
)

// explainTokenKey explains an inbox entry about a new or a closed token key.
func explainTokenKey(e *apiv1.InboxEntry) (texts []Text) {
	left := e.TokenKey
	isAnyLeft := len(left.OwnLists) > 0 || left.Exceptions > 0
	switch {
	case e.State == "done" && !isAnyLeft:
		return []Text{i18n.Textf("none of your own lists or exceptions depends on a token key older than epoch %d", left.Epoch)}
	case e.What == "token_key_closed":
		texts = append(texts, i18n.Textf("the hub has retired their token key, so these own lists and exceptions no longer apply"))
	default:
		texts = append(texts, i18n.Textf("the hub has opened epoch %d; before it closes the old one, reimport the lists that you report", left.Epoch))
	}
	for _, list := range left.OwnLists {
		if listname.IsSingle(list.Source) {
			texts = append(texts, i18n.Textf("add a single entry again with risknet list add --only-here %s, and then remove the old one with risknet list undo %s", list.Advice, list.Id))
			continue
		}
		texts = append(texts, i18n.Textf("reimport your own list %q (%s) with risknet list import --only-here %s --sync", list.Source, list.Id, list.Advice))
	}
	if left.Exceptions > 0 {
		texts = append(texts, i18n.Textf("add %s again, with risknet override put or the original import; see risknet override list",
			i18n.Count(int(left.Exceptions), "exception")))
	}
	if left.Exceptions > 0 && e.What != "token_key_closed" {
		texts = append(texts, i18n.Textf("own-list entries count as new once they move to the new key, so exceptions other than allow then stop softening them; to soften them again, remove and add the exception after the move"))
	}
	return texts
}
