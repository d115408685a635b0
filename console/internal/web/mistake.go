package web

import (
	"bytes"
	"net/http"
	"slices"
	"strings"
	"sync"

	"github.com/risknet/risknet/console/internal/markup"
)

// A mistake keeps the form, on every page. [Page.Render] puts the submitted values back into a page that shows an
// error. If a handler cannot render its page, as when the node is down, the user gets the page that they had open.

// mistakes is what a request notes for showing its form again.
type mistakes struct {
	keptFiles []markup.KeptFile
	faultsMu  sync.Mutex // parts of a page are read concurrently
	faults    []markup.Fault
}

// KeepFile offers a chosen file again after a mistake, as a checkbox with a name and a value.
func (pc *Page) KeepFile(name, value, fileName string) {
	text := pc.Translate("%s is used unless you choose another file.", fileName)
	pc.keptFiles = append(pc.keptFiles, markup.KeptFile{Name: name, Value: value, Text: text})
}

// redirectedForm is the last form that was answered with a redirect. Some handlers leave it to the next page to
// find the mistake.
type redirectedForm struct {
	target string
	form   markup.Submission
}

// refusedForm returns the form that an error is about. It keeps [Page.File] for the next attempt.
func (pc *Page) refusedForm(status int) *markup.Submission {
	last := pc.Session.redirected.Load()
	if last != nil && pc.Method == http.MethodGet && status == http.StatusBadRequest && last.target == pc.URL.RequestURI() {
		form := last.form // with another status, the change may have succeeded
		return &form
	}
	if len(pc.File.Content) > 0 && len(pc.keptFiles) == 0 && pc.Proposal == nil {
		pc.KeepFile(keptFileField, pc.keepForm(), pc.File.Name)
	}
	return pc.submission()
}

func (pc *Page) submission() *markup.Submission {
	return &markup.Submission{Method: pc.Method, Path: pc.Root() + pc.URL.Path, Query: pc.URL.Query(), Values: pc.Input(), Files: pc.keptFiles}
}

// maxOpenPages is how many pages a user can open in other tabs before the session forgets the page of a form.
const maxOpenPages = 20

// openPages has the last pages of a session, newest first. They may show identifiers, so they stay in memory.
type openPages struct {
	mu    sync.Mutex
	pages []openPage
}

type openPage struct {
	address string
	content []byte
}

func (o *openPages) add(address string, content []byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	others := slices.DeleteFunc(o.pages, func(p openPage) bool { return p.address == address })
	o.pages = slices.Insert(others[:min(len(others), maxOpenPages-1)], 0, openPage{address, content})
}

// withForm returns the pages that have a form for a path.
func (o *openPages) withForm(path string) (contents [][]byte) {
	o.mu.Lock()
	defer o.mu.Unlock()
	for _, p := range o.pages {
		if bytes.Contains(p.content, []byte(`action="`+path)) {
			contents = append(contents, p.content)
		}
	}
	return contents
}

// keepInput refills a page that shows an error, and remembers any other.
func (pc *Page) keepInput(status int, page []byte) ([]byte, error) {
	if status >= http.StatusBadRequest {
		return pc.refusedForm(status).Refill(page, pc.faults)
	}
	pc.Session.openPages.add(pc.Method+pc.URL.RequestURI(), page)
	return page, nil
}

// ShowError shows an error above the form that was submitted, or else on a page of its own.
func (pc *Page) ShowError(status int, view *ErrorView) error {
	var notice strings.Builder
	if err := pc.Session.template(pc.Locale, "error.html").ExecuteTemplate(&notice, "reopened", view); err != nil {
		return err
	}
	form := pc.refusedForm(status)
	for _, open := range pc.Session.openPages.withForm(form.Path) {
		if page, _ := form.Reopen(open, notice.String(), pc.faults); page != nil {
			return pc.sendPage(status, page)
		}
	}
	return pc.Render(status, "error.html", "Error", "", view)
}
