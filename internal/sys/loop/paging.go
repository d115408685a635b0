package loop

// A Page names the cursor of the page that follows it. In the last page, that cursor is the zero value.
type Page[Cursor any] interface {
	GetNext() Cursor
}

// Pages fetches the pages after a cursor, and calls visit for each. It stops after the last page, at
// the first error, or when visit wants no more.
//
// It returns the cursor that follows the last page that visit accepted, so a caller can resume there
// even after an error.
func Pages[P Page[Cursor], Cursor comparable](
	after Cursor,
	fetch func(after Cursor) (P, error),
	visit func(P) (wantsMore bool, err error),
) (next Cursor, err error) {
	var end Cursor
	for {
		page, err := fetch(after)
		if err != nil {
			return after, err
		}
		wantsMore, err := visit(page)
		if err != nil {
			return after, err
		}
		after = page.GetNext()
		if after == end || !wantsMore {
			return after, nil
		}
	}
}

// Items calls visit for each item after a cursor, and fetches them a page at a time. Each page begins
// after the last item visited, so an empty page that says hasMore is asked for again. Items stops after
// the last page, or at the first error.
func Items[Item, Cursor any](
	after Cursor,
	cursorOf func(Item) Cursor,
	fetch func(after Cursor) (page []Item, hasMore bool, err error),
	visit func(Item) error,
) error {
	for {
		page, hasMore, err := fetch(after)
		if err != nil {
			return err
		}
		for _, item := range page {
			after = cursorOf(item)
			if err := visit(item); err != nil {
				return err
			}
		}
		if !hasMore {
			return nil
		}
	}
}
