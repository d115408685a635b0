// Package listingtext provides the text that a decision shows for a listing without a note.
package listingtext

import (
	"fmt"
	"slices"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
)

var (
	listEN = [...]string{"list", "blacklist", "hint list", "watch list"}
	listZH = [...]string{"名单", "黑名单", "风险提示信息", "观察名单"}
)

// Default describes a listing by its kind, list, level and code.
func Default(item *risk.Item) (english, chinese string) {
	list := min(int(item.List), len(listEN)-1)
	english = fmt.Sprintf("%s is on the %s, level %d, code %02d", item.Kind, listEN[list], item.Level, item.Code)
	chinese = fmt.Sprintf(i18n.Chinese("{reason}%s, level %d, code %02d"), listZH[list], item.Level, item.Code)
	return english, chinese
}

// IsDefault reports whether text comes from [Default], and not from the reporter. It ignores the item's kind,
// because a stored reason does not include it.
func IsDefault(text string, item risk.Item) bool {
	return slices.ContainsFunc(risk.AllKinds(), func(kind risk.Kind) bool {
		item.Kind = kind
		english, chinese := Default(&item)
		return text == english || text == chinese
	})
}
