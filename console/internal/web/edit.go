package web

import (
	"cmp"
	"crypto/sha256"
	"fmt"
	"net/http"
)

// An edit starts from present values. Their digest, the basis, goes with its form, its confirmation and its
// proposal, so that nobody overwrites a change that he has not seen.

const basisField = "basis"

// ErrChanged refuses an edit whose basis is out of date.
var ErrChanged = Errorf("form: the present values have changed in the meantime, so nothing was done; review them, and start again")

func basisOf(present []any) string {
	return fmt.Sprintf("%.8x", sha256.Sum256(fmt.Appendln(nil, present...)))
}

// StartEdit adds the basis to the URL of a new [ConfirmView]. A form that is shown again keeps its basis.
func (pc *Page) StartEdit(present ...any) {
	if query := pc.URL.Query(); pc.Method == http.MethodGet {
		query.Set(basisField, basisOf(present))
		pc.URL.RawQuery = query.Encode()
	}
}

// VerifyUnchanged fails if the submitted form began with other values. A form without a basis gets this one.
func (pc *Page) VerifyUnchanged(present ...any) error {
	basis := basisOf(present)
	if cmp.Or(pc.PostForm.Get(basisField), pc.URL.Query().Get(basisField), basis) != basis {
		return ErrChanged
	}
	pc.PostForm.Set(basisField, basis)
	return nil
}

// Asking returns a change that the user must confirm if question returns a page. question is also a guard
// of the confirmed change.
func (c Change) Asking(question func(*Page) (*Confirmation, error)) Change {
	asking := c
	asking.ConfirmedBy = Confirmed
	asking.Preview = func(pc *Page) error {
		switch page, err := question(pc); {
		case err != nil:
			return err
		case page != nil:
			return pc.ShowPlan(*page)
		case pc.access.Title != "":
			return c.applyAtDesk(pc)
		}
		return c.Apply(pc)
	}
	asking.Apply = func(pc *Page) error {
		if _, err := question(pc); err != nil {
			return err
		}
		return c.Apply(pc)
	}
	return asking
}
