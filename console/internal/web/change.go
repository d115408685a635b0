package web

import (
	"errors"
	"net/http"
	"net/url"
	"time"
)

// Change is a route that takes a form. All routes that change something are Changes, and so are
// searches whose identifier must stay out of the URL.
type Change struct {
	// MaxFileBytes is set if the form has the file field "file", which is read into [Page.File].
	// Larger uploads are not read for Apply; it streams them, and sets PostForm.
	MaxFileBytes int64

	// Preview, if set, responds in place of Apply until the form's field "do" is ConfirmedBy.
	// If that is empty, only a form with "do" gets a preview.
	Preview     Handler
	ConfirmedBy string

	// Apply makes the change and responds, usually with [Page.Redirect]. If it returns an error, it
	// must not have responded.
	Apply Handler

	// Plan is for changes that need a second person at a desk. It validates the form and changes
	// nothing. It returns nil if one person may make this change.
	Plan func(*Page) (*Plan, error)

	// Show responds to an error of Preview or Apply. It renders the form's page with the fault from
	// [Page.ExplainError]. If Show is nil or fails, the user gets the page as they had opened it.
	// Either way, the form keeps its input; see mistake.go.
	Show func(pc *Page, fault error) error
}

// Changes maps ServeMux patterns to changes.
type Changes map[string]Change

// File is a file that the user has chosen in a form. It is empty if the user has chosen none.
type File struct {
	Name    string
	Content []byte
}

func (c Change) serve(pc *Page) error {
	defer func() { pc.Session.postedAt.Store(time.Now().UnixNano()) }()
	err := c.readForm(pc)
	switch {
	case err != nil:
	case c.Preview != nil && pc.PostForm.Get("do") != c.ConfirmedBy:
		err = c.Preview(pc)
	case pc.access.Title != "":
		err = c.applyAtDesk(pc)
	default:
		err = c.Apply(pc)
	}
	if err == nil || errors.Is(err, ErrUnreadableForm) { // then there is no input to show again
		return err
	}
	if c.Show != nil && c.Show(pc, err) == nil {
		return nil
	}
	return err
}

func (c Change) readForm(pc *Page) error {
	if id := pc.URL.Query().Get("form"); id != "" && c.Preview != nil {
		return pc.restoreKeptForm(id, c.ConfirmedBy)
	}
	if c.MaxFileBytes > 0 {
		if err := pc.readFormWithFile(c.MaxFileBytes); err != nil {
			return err
		}
		return pc.restoreKeptFile()
	}
	if pc.ParseForm() != nil {
		return ErrUnreadableForm
	}
	return nil
}

// Input returns the values for a form: what the user has submitted, or else what the URL suggests.
func (pc *Page) Input() url.Values {
	if pc.Method == http.MethodPost {
		return pc.PostForm
	}
	return pc.URL.Query()
}
