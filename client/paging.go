package client

import (
	"github.com/risknet/risknet/internal/loop"
)

// reduceLimit subtracts the items of a page from the limit of a request, and reports whether the
// request wants more. A request whose limit was zero wants all items.
func reduceLimit(limit *uint32, count int) (wantsMore bool) {
	if *limit == 0 {
		return true
	}
	*limit -= min(*limit, uint32(count))
	return *limit > 0
}

// collectItems returns the items of all pages, or nil and the first error.
func collectItems[Item, Cursor any](cursorOf func(Item) Cursor, fetch func(after Cursor) ([]Item, bool, error)) ([]Item, error) {
	var start Cursor
	var list []Item
	err := loop.Items(start, cursorOf, fetch, func(item Item) error {
		list = append(list, item)
		return nil
	})
	if err != nil {
		return nil, err
	}
	return list, nil
}

// oncePerID returns a visitor that passes on only the first item with each id. After a failover, the
// next node does not know the cursor, and starts its list again.
func oncePerID[Item interface{ GetId() string }](visit func(Item) error) func(Item) error {
	isSeen := map[string]bool{}
	return func(item Item) error {
		if isSeen[item.GetId()] {
			return nil
		}
		isSeen[item.GetId()] = true
		return visit(item)
	}
}
