package web

import (
	"cmp"
	"context"
	"net/http"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"sync/atomic"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/console/trail"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// Desk is the part of a session that only a desk has. There, each request needs a role and is in the trail.
type Desk struct {
	*team.Seat
	Client *client.Client
	Access map[string]Access // by ServeMux pattern

	lastRead atomic.Value // the address of the last page, which may reload itself
}

// Access says who may use a route at the desk. The zero value lets nobody in.
type Access struct {
	Role team.Role
	Act  string // its name in the trail
	// Title is set for a change, and names it in timelines.
	Title string
	// Choice is a field of the form whose value the trail gets once the change has succeeded.
	Choice string
	// NeedsSecond turns the change into a proposal, unless [Change.Plan] finds that one person is enough.
	NeedsSecond bool
}

// deskRequest is what a desk notes about a request.
type deskRequest struct {
	access   Access
	entry    trail.Entry
	persons  string                     // who has proposed and who has released the change
	finish   func(trail.Details, error) // tells the trail how a change has ended
	done     []trail.Entry              // for the page's timeline, beside what was done to its record
	status   int                        // of the page that was rendered
	nextPage string                     // or the target of the redirect
}

// The acts that change nothing.
const ActRead, ActSearch, ActExport = "read", "search", "export"

// NewDeskSession is like [NewSession], for a person whom the desk has let in. Its tasks outlive it, until
// ctx is done.
func NewDeskSession(ctx context.Context, desk *Desk) *Session {
	s := &Session{Desk: desk, root: team.Root, Role: RoleMember, Menu: deskMenu(), Tasks: NewTaskSet()}
	s.Node = countingNode{desk.Client, s}
	if desk.Seat != nil {
		s.Identifiers.Merchants = desk.Merchants
	}
	s.Tasks.Context = s.writes.Track(ctx)
	s.OpenLedgerReader = s.openLog
	return s
}

// admit returns a handler that runs next if the person has the route's role, and the trail has the act.
func (d *Desk) admit(pattern string, next Handler) Handler {
	access := d.Access[pattern]
	return func(pc *Page) error {
		entry := d.Person().Entry(cmp.Or(access.Act, ActRead), trail.Begun)
		entry.Route, entry.About = pattern, recordOf(pc.URL)
		if err := d.authorize(pc, access); err != nil {
			entry.Step = trail.Refused
			_ = d.Trail.Write(entry) // the act is refused in any case
			DiscardBody(pc.Request)
			return err
		}
		if subject, _ := ParseSubject(pc.URL.Query().Get("subject")); subject != nil {
			entry.Subject = EncodeSubject(subject)
			if err := d.LookUp(tokenNames(subject)); err != nil {
				return err
			}
		}
		if err := d.recordRequest(pc, entry); err != nil {
			return err
		}
		pc.access, pc.entry = access, entry
		return next(pc)
	}
}

func (d *Desk) authorize(pc *Page, access Access) error {
	site := pc.Header.Get("Sec-Fetch-Site")
	switch {
	case access.Role == "":
		return problem.Forbidden.Errorf("path: this page or action is not available at the desk; choose one from the menu")
	case !d.Person().Has(access.Role):
		return problem.Forbidden.Errorf("desk: this requires the role %s; ask a colleague who has it", pc.RoleLabel(access.Role))
	case access.Act == ActExport && (site == "cross-site" || site == "same-site"):
		return problem.Forbidden.Errorf("path: this file was linked from another site; download it from its page at the desk")
	}
	return nil
}

// recordRequest leaves out the reloads of a page.
func (d *Desk) recordRequest(pc *Page, entry trail.Entry) error {
	address := d.Now().Format("2006-01-02T15 ") + pc.Method + pc.URL.RequestURI()
	if pc.Method == http.MethodGet && entry.Act != ActExport && d.lastRead.Load() == address {
		return nil
	}
	err := d.Trail.Write(entry)
	if err == nil {
		d.lastRead.Store(address)
	}
	return err
}

// recordPath matches only ids that nodes make, because people can type anything into an address.
var recordPath = regexp.MustCompile(`^((?:decisions|holds|warnings|escrows|complaints)/[0-9a-f]{32}|(?:listings|alerts)/\d{1,10}\.\d{1,4})(?:/|$)`)

// recordOf returns the page of the record that an address is about, or "".
func recordOf(address *url.URL) string {
	path := strings.TrimPrefix(address.Path, "/")
	if query := address.Query(); path == "holds" {
		path += "/" + cmp.Or(query.Get("open"), query.Get("group"))
	}
	if match := recordPath.FindStringSubmatch(path); match != nil {
		return match[1]
	}
	return ""
}

// RecordOfPage is like recordOf, for the relative URL of a page.
func RecordOfPage(page string) string {
	address, err := url.Parse(page)
	if err != nil {
		return ""
	}
	return recordOf(address)
}

// NoteSubject tells the trail which subject a change is about.
func (pc *Page) NoteSubject(subject *apiv1.Subject) { pc.entry.Subject = EncodeSubject(subject) }

// MarkRecorded says that a change has succeeded, and has written its own last lines of the trail.
func (pc *Page) MarkRecorded() { pc.finish = nil }

// mayRequest reports whether the person has the role for the address in a link or a form.
func (s *Session) mayRequest(method, address string) bool {
	page, isOwn := strings.CutPrefix(address, s.root+"/")
	parsed, err := url.Parse("/" + page)
	if !isOwn || err != nil {
		return true
	}
	_, pattern := s.routes.Handler(&http.Request{Method: method, URL: parsed})
	access, isPage := s.Desk.Access[pattern]
	return !isPage || access.Role != "" && s.Desk.Person().Has(access.Role)
}

// countingNode takes each identifier that a page turns into tokens from the person's daily limit.
type countingNode struct {
	*client.Client
	session *Session
}

func (n countingNode) ListedSubject(ctx context.Context, kind risk.Kind, value string) (*apiv1.Subject, error) {
	subject, err := n.Client.ListedSubject(ctx, kind, value)
	if err == nil {
		err = n.count(subject, value)
	}
	if err != nil {
		return nil, err
	}
	n.session.RememberIdentifier(subject, value) // an approver will want to see it
	return subject, nil
}

func (n countingNode) DecisionSubject(ctx context.Context, field, value string) (*apiv1.Subject, error) {
	subject, err := n.Client.DecisionSubject(ctx, field, value)
	if err == nil {
		err = n.count(subject, value)
	}
	if err != nil {
		return nil, err
	}
	return subject, nil
}

func (n countingNode) count(subject *apiv1.Subject, value string) error {
	return n.session.Desk.LookUp(slices.Concat(textNames(value), tokenNames(subject)))
}

func textNames(value string) []string { return []string{"text " + value} }

func tokenNames(subject *apiv1.Subject) (names []string) {
	for _, t := range subject.Tokens {
		names = append(names, "token "+string(t.Token))
	}
	return names
}

// CountLookups is for identifiers that reach the node in a check or a report. It does nothing in a console.
func (s *Session) CountLookups(subjects ...SubjectRow) error {
	if s.Desk == nil {
		return nil
	}
	var identifiers [][]string
	for _, subject := range subjects {
		identifiers = append(identifiers, textNames(subject.Value))
	}
	return s.Desk.LookUp(identifiers...)
}

// CountUpload takes an upload from the person's daily limit. It does nothing in a console, or for an approver.
func (pc *Page) CountUpload() error {
	if pc.Session.Desk == nil || pc.Proposal != nil {
		return nil
	}
	return pc.Session.Desk.Upload()
}
