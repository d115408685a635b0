package web

import (
	"bytes"
	"cmp"
	"context"
	"crypto/sha256"
	"io"
	"maps"
	"net/http"
	"net/url"
	"regexp"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/console/trail"
)

// A proposal is a stored form. The approver's session plans it again to show it, and submits it to the
// handler that a console would run at once.

// Plan says what a form would change.
type Plan struct {
	Subject *apiv1.Subject // may be nil
	Facts   []Option
	Lines   []string
	Source  string        // a text to show as it is
	Counts  trail.Details // of an upload; they are stored with the proposal

	// Fields and Notes name what is kept of the form. The plan must have validated the Fields, because
	// they go to the disk and the trail. Notes are free text, and are masked.
	Fields, Notes []string
	// Upload keeps a whole form in memory instead.
	Upload *team.Upload
	// IfInterrupted is the result that stays if the desk stops during the change.
	IfInterrupted trail.Details
	// Try, if set, returns what the change would have done to past payments, or nil while that is not known yet.
	Try func() (*Trial, error)
}

// Trial is the result of [Plan.Try].
type Trial struct {
	Period                   string
	Lines, Outcomes, Caveats []string
}

// Add adds a fact, unless its value is empty.
func (p *Plan) Add(label, value string) {
	if value != "" {
		p.Facts = append(p.Facts, Option{Text: label, Value: value})
	}
}

// ValueText returns the value of a field as its form shows it. It returns "" for "".
func (l Locale) ValueText(field Field, value string) string {
	for _, option := range field.Options {
		if option.Value == value && value != "" {
			return option.Text
		}
	}
	if field.Terms != nil {
		return l.TermLabel(value)
	}
	return value
}

// WholeForm returns the form and its file, for [Plan.Upload].
func (pc *Page) WholeForm() *team.Upload {
	upload := &team.Upload{Form: maps.Clone(pc.PostForm), Name: pc.File.Name, Prepared: pc.File}
	if content := pc.File.Content; len(content) > 0 {
		upload.Open = func() io.Reader { return bytes.NewReader(content) }
	}
	return upload
}

// applyAtDesk makes a change or a proposal, and tells the trail how that ended.
func (c Change) applyAtDesk(pc *Page) error {
	desk := pc.Session.Desk
	pc.finish = func(details trail.Details, err error) {
		entry := pc.entry
		entry.Step, entry.Details = trail.StepAfter(err), details
		_ = desk.Trail.Write(entry) // the trail has the beginning, and reports its own errors
	}
	var plan *Plan
	var err error
	if pc.access.NeedsSecond {
		plan, err = c.Plan(pc)
	}
	switch {
	case err != nil:
		pc.finish(nil, err)
		return err
	case plan != nil:
		return pc.propose(plan)
	}
	return c.applyAndFinish(pc)
}

// errShown stands for an error that a handler has shown itself.
var errShown = Errorf("form: not accepted; fill it in again")

var keyword = regexp.MustCompile(`^[a-z_ ]{1,40}$`)

func (c Change) applyAndFinish(pc *Page) error {
	err := c.Apply(pc)
	switch {
	case pc.finish == nil: // a task has taken it, or the handler has told the trail
	case err != nil || pc.status >= http.StatusBadRequest:
		pc.finish(nil, cmp.Or(err, errShown))
	default:
		pc.entry.About = cmp.Or(pc.entry.About, RecordOfPage(pc.nextPage)) // a new record
		var details trail.Details
		if choice := pc.PostForm.Get(pc.access.Choice); pc.access.Choice != "" && keyword.MatchString(choice) {
			details = trail.Details{pc.access.Choice: choice}
		}
		pc.finish(details, nil)
	}
	return err
}

// StartChange runs the rest of a change as a task, and returns the task's number. At a desk, the trail
// gets the details of its result.
func (pc *Page) StartChange(work func(context.Context, *Task) (any, error), details func(result any) trail.Details) int {
	finish, persons := pc.finish, pc.persons
	pc.finish = nil
	return pc.Session.Tasks.Start(func(ctx context.Context, t *Task) (any, error) {
		if finish == nil {
			return work(ctx, t)
		}
		result, err := work(client.WithPerson(ctx, persons), t)
		finish(details(result), err)
		return result, err
	})
}

func (pc *Page) propose(plan *Plan) error {
	desk := pc.Session.Desk
	p := team.Proposal{Proposer: desk.Person(), Upload: plan.Upload}
	p.Act, p.Route, p.About, p.Record = pc.entry.Act, pc.entry.Route, pc.entry.About, pc.PathValue("id")
	if plan.Subject != nil {
		p.Subject, p.Identifier = EncodeSubject(plan.Subject), pc.Session.Identifiers.Lookup(plan.Subject)
	}
	p.Counts, p.Source = plan.Counts, desk.MaskNote(plan.Source, p.Identifier)
	p.Basis = pc.PostForm.Get(basisField)
	p.Fields, p.Notes = trail.Details{}, map[string]string{}
	for _, name := range plan.Fields {
		p.Fields[name] = pc.PostForm.Get(name)
	}
	for _, name := range plan.Notes {
		p.Notes[name] = desk.MaskNote(pc.PostForm.Get(name), p.Identifier)
		if len(p.Notes[name]) > MaxNoteBytes {
			return Errorf("%s: exceeds %d bytes; shorten it", name, MaxNoteBytes)
		}
	}
	if err := setDigest(p.Upload); err != nil {
		return err
	}
	id, err := desk.Proposals.Add(p)
	if err != nil {
		return err
	}
	return pc.Redirect(ProposalsPath + "/" + id)
}

// MaxNoteBytes is what nodes take in most notes. An approver should not find out that one is too long.
const MaxNoteBytes = 500

func setDigest(upload *team.Upload) (err error) {
	if upload == nil {
		return nil
	}
	hash := sha256.New()
	hash.Write([]byte(upload.Form.Encode() + "\n" + upload.Name + "\n"))
	if upload.Open != nil {
		_, err = io.Copy(hash, upload.Open())
	}
	upload.Digest = string(hash.Sum(nil))
	return err
}

// formOf returns the change of a proposal, and a page on which its form has been submitted.
func (pc *Page) formOf(p *team.Proposal) (Change, *Page) {
	form := &Page{Session: pc.Session, Out: pc.Out, Locale: pc.Locale, Proposal: p}
	form.persons = p.Proposer.Name + " + " + pc.Session.Desk.Person().Name
	address := &url.URL{Path: strings.Replace(strings.TrimPrefix(p.Route, "POST "), "{id}", p.Record, 1)}
	if p.Subject != "" {
		address.RawQuery = url.Values{"subject": {p.Subject}}.Encode()
	}
	request := &http.Request{Method: http.MethodPost, URL: address, Header: http.Header{}, PostForm: url.Values{"value": {p.Identifier}, basisField: {p.Basis}}}
	request.SetPathValue("id", p.Record)
	for _, values := range []map[string]string{p.Fields, p.Notes} {
		for name, value := range values {
			request.PostForm.Set(name, value)
		}
	}
	if p.Upload != nil {
		maps.Copy(request.PostForm, p.Upload.Form)
		form.File, _ = p.Upload.Prepared.(File)
	}
	form.Request = request.WithContext(client.WithPerson(pc.Context(), form.persons))
	return pc.Session.changes[p.Route], form
}

// PlanOf returns what a waiting proposal would change now.
func (pc *Page) PlanOf(p *team.Proposal) (plan *Plan, err error) {
	if change, form := pc.formOf(p); change.Plan != nil {
		plan, err = change.Plan(form)
	}
	if plan == nil && err == nil {
		err = Errorf("proposal: not compatible with this version of the desk; it must be proposed again")
	}
	return plan, err
}

// CarryOut makes the change of a proposal that has just been released. It responds unless it fails.
func (pc *Page) CarryOut(p *team.Proposal) error {
	change, form := pc.formOf(p)
	ctx, cancel := context.WithTimeout(context.WithoutCancel(form.Context()), RequestTimeout) // even if the browser leaves
	defer cancel()
	form.Request = form.WithContext(ctx)
	proposals, id := pc.Session.Desk.Proposals, p.ID
	form.finish = func(details trail.Details, err error) { proposals.Finish(id, details, err) }
	return change.applyAndFinish(form)
}
