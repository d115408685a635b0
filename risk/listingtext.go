package risk

import (
	"fmt"
	"slices"

	"github.com/risknet/risknet/internal/i18n"
)

var (
	listEN = [...]string{"list", "blacklist", "hint list", "watch list"}
	listZH = [...]string{"名单", "黑名单", "风险提示信息", "观察名单"}
)

// DefaultListingText describes a listing by its kind, list, level and code.
func DefaultListingText(item *Item) (english, chinese string) {
	list := min(int(item.List), len(listEN)-1)
	english = fmt.Sprintf("%s is on the %s, level %d, code %02d", item.Kind, listEN[list], item.Level, item.Code)
	chinese = fmt.Sprintf(i18n.Chinese("{reason}%s, level %d, code %02d"), listZH[list], item.Level, item.Code)
	return english, chinese
}

// IsDefaultListingText reports whether text comes from [DefaultListingText], and not from the reporter. It ignores the item's kind,
// because a stored reason does not include it.
func IsDefaultListingText(text string, item Item) bool {
	return slices.ContainsFunc(AllKinds(), func(kind Kind) bool {
		item.Kind = kind
		english, chinese := DefaultListingText(&item)
		return text == english || text == chinese
	})
}
