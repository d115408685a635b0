// Package trailpage has the page of a desk on which approvers read who did what.
package trailpage

import (
	"cmp"
	"embed"
	"maps"
	"net/url"
	"slices"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/console/trail"
)

//go:embed templates
var templates embed.FS

// Handlers serves the pages of this package.
type Handlers struct{ *web.Session }

// Area returns the routes, templates and labels of the pages.
func (h Handlers) Area() web.Area {
	return web.Area{
		Templates: templates,
		Routes:    web.Routes{"GET /trail": func(pc *web.Page) error { return h.show(pc, nil) }, "GET /trail.csv": h.export},
		Changes:   web.Changes{"POST /trail": {Apply: h.search, Show: h.show}},
		Labels:    web.Labels{"trail": {"day": "{trail}Day"}},
	}
}

// allChanges is the filter for all acts that change something.
const allChanges = "changes"

// These two acts have one title, and so one filter.
const actLift, actLiftByProgram = "listing.lift", "lift"

type trailView struct {
	web.Table[row]
	Fields  []web.Field
	About   string
	Subject web.SubjectLink
	Encoded string // the subject, as in the address
	Error   *web.ErrorView
}

type row struct {
	AtMS                  int64
	Actor, Title, Route   string
	Step, StepTone        string // empty unless the step says more than the title
	About, Proposal, Task string
	Subject               web.SubjectLink
	Details               []web.Option
}

// search turns a typed identifier into tokens, so that it stays out of the address.
func (h Handlers) search(pc *web.Page) error {
	query := url.Values{}
	for _, name := range []string{"who", "day", "act", "about", "subject"} {
		query.Set(name, pc.PostForm.Get(name))
	}
	if typed := pc.SubmittedSubject(); typed.Value != "" {
		subject, err := pc.TypedSubject(typed.Kind, typed.Value)
		if err != nil {
			return err
		}
		query.Set("subject", web.EncodeSubject(pc.SearchedSubject(subject)))
	}
	return pc.Redirect(web.URL(web.TrailPath, web.NormalizeQuery(query)))
}

func (h Handlers) show(pc *web.Page, formErr error) error {
	input := pc.Input()
	page := &trailView{Table: web.NewTable[row](pc, web.TrailPath, nil), Fields: h.fields(pc), About: web.RecordOfPage(input.Get("about"))}
	query, err := h.parseQuery(input)
	if subject, _ := web.ParseSubject(input.Get("subject")); subject != nil {
		page.Subject, page.Encoded = pc.LinkSubject(subject.Kind, subject.Tokens...), web.EncodeSubject(subject)
	}
	if err = cmp.Or(formErr, err); err == nil {
		entries, next, err := h.Desk.Trail.Search(query, web.RowsPerPage)
		if err != nil {
			return err
		}
		for _, e := range entries {
			page.Rows = append(page.Rows, h.newRow(pc, e))
		}
		page.ContinueAt("before", next)
	}
	page.Error = pc.ExplainError(err)
	return pc.Render(web.StatusOf(err), "trail.html", "Audit log", "", page)
}

// export goes on through the days until the file is full or two thirds of the request's time have passed.
func (h Handlers) export(pc *web.Page) error {
	query, err := h.parseQuery(pc.URL.Query())
	if err != nil {
		return err
	}
	table := web.NewTable[row](pc, web.TrailPath, nil)
	for began := time.Now(); len(table.Rows) < web.MaxCSVRows && time.Since(began) < web.RequestTimeout*2/3; {
		var entries []trail.Entry
		if entries, query.Before, err = h.Desk.Trail.Search(query, web.MaxCSVRows-len(table.Rows)); err != nil {
			return err
		}
		for _, e := range entries {
			table.Rows = append(table.Rows, h.newRow(pc, e))
		}
		if query.Before == "" {
			break
		}
	}
	table.AddColumn("Time", func(r row) string { return web.TimeCell(r.AtMS) })
	table.AddColumn("{trail}Person", func(r row) string { return r.Actor })
	table.AddColumn("{trail}Action", func(r row) string { return r.Title })
	table.AddColumn("State", func(r row) string { return r.Step })
	table.AddColumn("About", func(r row) string { return cmp.Or(r.About, r.Route, r.Task) })
	table.AddColumn("{trail}Proposal", func(r row) string { return r.Proposal })
	table.AddColumn("Details", func(r row) string {
		var details []string
		for _, detail := range r.Details {
			details = append(details, detail.Text+pc.Translate(": ")+detail.Value)
		}
		return strings.Join(details, " · ")
	})
	table.AddMerchantColumns(func(r row) *apiv1.Subject { return r.Subject.Tokens })
	return table.SendCSV(web.CSVName("audit-log", query.Before != ""))
}

func (h Handlers) parseQuery(input url.Values) (q trail.Query, err error) {
	q = trail.Query{Who: input.Get("who"), Day: input.Get("day"), About: input.Get("about"), Before: input.Get("before")}
	if _, err := time.Parse(time.DateOnly, q.Day); err != nil && q.Day != "" {
		return q, web.Errorf("day: invalid date; use the format 2026-12-31")
	}
	subject, err := web.ParseSubject(input.Get("subject"))
	if subject != nil {
		q.Tokens = trail.TokensOf(web.EncodeSubject(subject))
	}
	switch act := input.Get("act"); act {
	case allChanges:
		q.Acts = h.changeActs()
	case actLift:
		q.Acts = []string{actLift, actLiftByProgram}
	default:
		q.Acts = []string{act}
	}
	return q, err
}

func (h Handlers) changeActs() []string {
	acts := map[string]bool{actLiftByProgram: true}
	for _, access := range h.Desk.Access {
		if access.Title != "" {
			acts[access.Act] = true
		}
	}
	return slices.Sorted(maps.Keys(acts))
}

func (h Handlers) fields(pc *web.Page) []web.Field {
	people := []web.Option{{Text: pc.Translate("everyone")}}
	for _, actor := range h.Desk.Trail.Actors() {
		option := web.Option{Value: actor.Who, Text: actor.Name}
		if people[len(people)-1].Text == actor.Name {
			option.Text += " · " + actor.Who
		}
		people = append(people, option)
	}
	acts := []web.Option{{Text: pc.Translate("everything")}, {Value: allChanges, Text: pc.Translate("all changes")}}
	for _, act := range append([]string{web.ActRead, web.ActSearch, web.ActExport, trail.ActSignIn}, h.changeActs()...) {
		if act != actLiftByProgram {
			acts = append(acts, web.Option{Value: act, Text: h.Desk.ActTitle(pc.Locale, act)})
		}
	}
	var kinds []web.Option
	for _, kind := range web.AllSubjectOptions.Kinds {
		kinds = append(kinds, web.Option{Value: kind, Text: pc.KindTitle(kind)})
	}
	input := pc.Input()
	return []web.Field{
		{Name: "who", Label: "{trail}Person", Options: people, Value: input.Get("who")},
		{Name: "day", Label: "{trail}Day", Type: "date", Value: input.Get("day")},
		{Name: "act", Label: "{trail}Action", Options: acts, Value: input.Get("act")},
		{Name: "kind", Label: "Kind", Options: kinds, Value: cmp.Or(input.Get("kind"), "merchant")},
		{Name: "value", Label: "Identifier", Value: pc.PostForm.Get("value")},
	}
}

var steps = map[trail.Step]struct {
	tone  string
	badge web.Phrase
}{
	trail.Begun:     {"", web.Phrase("{step}started")},
	trail.Refused:   {"bad", web.Phrase("{step}not permitted")},
	trail.Proposed:  {"warn", web.Phrase("{step}proposed")},
	trail.Released:  {"info", web.Phrase("{step}approved")},
	trail.Rejected:  {"", web.Phrase("{proposal}rejected")},
	trail.Withdrawn: {"", web.Phrase("{proposal}withdrawn")},
	trail.Done:      {"good", web.Phrase("{proposal}done")},
	trail.Failed:    {"bad", web.Phrase("{proposal}failed")},
}

func (h Handlers) newRow(pc *web.Page, e trail.Entry) row {
	r := row{AtMS: e.At.UnixMilli(), Actor: pc.ActorOf(e), Title: h.Desk.ActTitle(pc.Locale, e.Act), About: e.About, Proposal: e.Proposal}
	isChange := slices.Contains(h.changeActs(), e.Act)
	if isChange || e.Step != trail.Begun && e.Step != trail.Done {
		r.Step, r.StepTone = pc.Translate(string(steps[e.Step].badge)), steps[e.Step].tone
	}
	if subject, _ := web.ParseSubject(e.Subject); subject != nil {
		r.Subject = pc.LinkSubject(subject.Kind, subject.Tokens...)
	}
	if !isChange && e.About == "" && e.Subject == "" {
		r.Route = h.pageTitle(pc, e.Route)
	}
	r.Task = url.PathEscape(e.Details[trail.DetailTask])
	delete(e.Details, trail.DetailTask)
	r.Details = pc.DescribeDetails(e.Details)
	return r
}

// pageTitle returns the title of a route's section in the menu, or else its path without placeholders.
func (h Handlers) pageTitle(pc *web.Page, route string) string {
	_, path, _ := strings.Cut(route, " /")
	if path == "{$}" {
		path = h.Menu[0].Path()
	}
	entry, tab := h.FindMenuEntry(strings.TrimSuffix(path, ".csv"))
	if i := slices.IndexFunc(entry.Tabs, func(s web.Section) bool { return s.Path == tab }); i >= 0 {
		return pc.Translate(entry.Tabs[i].Title)
	}
	if web.FirstSegment(path) == "search" {
		return pc.Translate("Search")
	}
	path, _, _ = strings.Cut(path, "/{")
	return path
}
