package web

import (
	"crypto/rand"
	"maps"
	"net/http"
	"net/url"
)

// Confirmed is the usual value of [Change.ConfirmedBy].
const Confirmed = "confirm"

// keptForm is a form whose plan the user is reading. A browser cannot send a file a second time.
type keptForm struct {
	id, path string
	query    string
	values   url.Values
	file     File
}

// Confirmation is the page on which the user reads a plan.
type Confirmation struct {
	*Plan
	Title, ButtonText, BackURL string
	PostURL, FormID            string // set by ShowPlan
}

// ShowPlan is for [Change.Preview]. Its button submits exactly the
// form that was planned.
func (pc *Page) ShowPlan(page Confirmation) error {
	page.PostURL, page.FormID = pc.URL.Path, pc.keepForm()
	if pc.access.NeedsSecond {
		page.ButtonText = pc.Translate("Propose")
	}
	return pc.Render(http.StatusOK, "plan.html", page.Title, "", page)
}

// keepForm lets a form with a file replace the last such form of its route, so that few files stay in memory.
func (pc *Page) keepForm() (id string) {
	kept := &keptForm{id: rand.Text(), path: pc.URL.Path, query: pc.URL.RawQuery, values: maps.Clone(pc.PostForm), file: pc.File}
	if len(kept.file.Content) > 0 {
		pc.Session.keptForms.Store(pc.Pattern, kept)
	} else {
		pc.Session.keptForms.Store(kept.id, kept)
	}
	return kept.id
}

// takeKeptForm returns a form once.
func (pc *Page) takeKeptForm(id string) (*keptForm, error) {
	for _, key := range []string{id, pc.Pattern} {
		stored, _ := pc.Session.keptForms.Load(key)
		kept, _ := stored.(*keptForm)
		if kept != nil && kept.id == id && kept.path == pc.URL.Path && pc.Session.keptForms.CompareAndDelete(key, kept) {
			return kept, nil
		}
	}
	return nil, Errorf("form: already submitted, or replaced by a newer one; check the result, and fill it in again if needed")
}

func (pc *Page) restoreKeptForm(id, confirmedBy string) error {
	kept, err := pc.takeKeptForm(id)
	if err == nil {
		pc.PostForm, pc.File, pc.URL.RawQuery = kept.values, kept.file, kept.query
		pc.PostForm.Set("do", confirmedBy)
	}
	return err
}

const keptFileField = "kept_file"

// restoreKeptFile gives a corrected form the file that it had before.
func (pc *Page) restoreKeptFile() error {
	id := pc.PostForm.Get(keptFileField)
	if id == "" || len(pc.File.Content) > 0 {
		return nil
	}
	kept, err := pc.takeKeptForm(id)
	if err == nil {
		pc.File = kept.file
	}
	return err
}
