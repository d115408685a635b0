package inbox

import (
	"net/url"
	"slices"
	"strings"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/tasks"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/console/trail"
)

// maxTaskNoteBytes is enough for 600 Chinese characters.
const maxTaskNoteBytes = 2000

// taskView is the page of one entry, which only a desk has.
type taskView struct {
	inboxEntry
	Giver    string
	Notes    []web.TimelineEvent
	Others   []web.Todo // the other open tasks about its subject
	To       web.Field  // without options if it cannot be given
	NoteText string
	Error    *web.ErrorView
}

// taskURL returns "" in a console.
func (h *Handlers) taskURL(e *apiv1.InboxEntry) string {
	if h.Desk == nil {
		return ""
	}
	return "inbox/" + url.PathEscape(e.Id)
}

// taskLinkText says whether there is something to read.
func (h *Handlers) taskLinkText(pc *web.Page, e *apiv1.InboxEntry) string {
	if count := len(h.Desk.Tasks.Get(e.Id).Notes); count > 0 {
		return pc.Translate("Notes: %d", count)
	}
	return pc.Translate("Notes and assignment")
}

func (h *Handlers) entryFromURL(pc *web.Page) (entry *apiv1.InboxEntry, all []*apiv1.InboxEntry, err error) {
	all, err = h.InboxEntries(pc.Context(), true)
	if err != nil {
		return nil, nil, err
	}
	if entry = findEntry(all, pc.PathValue("id")); entry == nil {
		return nil, nil, web.ErrPageNotFound
	}
	return entry, all, nil
}

func findEntry(entries []*apiv1.InboxEntry, id string) *apiv1.InboxEntry {
	if i := slices.IndexFunc(entries, func(e *apiv1.InboxEntry) bool { return e.Id == id }); i >= 0 {
		return entries[i]
	}
	return nil
}

func (h *Handlers) taskPage(pc *web.Page) error { return h.showTask(pc, nil) }

func (h *Handlers) showTask(pc *web.Page, formErr error) error {
	entry, all, err := h.entryFromURL(pc)
	if err != nil {
		return err
	}
	subjects := h.subjectsOf(pc, all)
	task, officers := h.Desk.Tasks.Get(entry.Id), h.Desk.Officers()
	page := &taskView{
		inboxEntry: h.newEntry(pc, entry, subjects), NoteText: pc.PostForm.Get("note"), Error: pc.ExplainError(formErr),
		To: web.Field{Name: "to", Label: "Assign to", Value: pc.PostForm.Get("to")},
	}
	if tasks.Owner(h.Session, entry).ID != "" {
		page.Giver = uniqueName(task.Giver, officers)
	}
	for _, note := range slices.Backward(task.Notes) {
		page.Notes = append(page.Notes, web.TimelineEvent{AtMS: note.At.UnixMilli(), Text: uniqueName(note.Author, officers), Note: note.Text})
	}
	page.Others = h.openTasks(pc, all, func(e *apiv1.InboxEntry) bool { return e != entry && subjects.areSame(e, entry) })
	if entry.State != "done" {
		page.To.Options = h.colleagueOptions(pc)
	}
	pc.ShowTrailOf(trail.TaskKey(entry.Id))
	return pc.Render(web.StatusOf(formErr), "task.html", "Task", "", page)
}

// uniqueName tells namesakes apart by their ids.
func uniqueName(person team.Person, officers []team.Person) string {
	if slices.ContainsFunc(officers, func(other team.Person) bool { return other.Name == person.Name && other.ID != person.ID }) {
		return person.Name + " · " + person.ID
	}
	return person.Name
}

func (h *Handlers) colleagueOptions(pc *web.Page) []web.Option {
	officers := h.Desk.Officers()
	options := []web.Option{{Text: pc.Translate("no change")}}
	for _, officer := range officers {
		if officer.ID != h.Desk.Person().ID {
			options = append(options, web.Option{Value: officer.ID, Text: uniqueName(officer, officers)})
		}
	}
	return options
}

// noteAndGive validates all before it changes anything. The note comes first, so that the colleague finds it.
func (h *Handlers) noteAndGive(pc *web.Page) error {
	entry, all, err := h.entryFromURL(pc)
	if err != nil {
		return err
	}
	note := strings.TrimSpace(pc.PostForm.Get("note"))
	colleague, err := h.chosenColleague(pc, entry)
	switch {
	case err != nil:
		return err
	case len(note) > maxTaskNoteBytes:
		return web.Errorf("%s: exceeds %d bytes; shorten it", "note", maxTaskNoteBytes)
	case note == "" && colleague.ID == "":
		return web.Errorf("note: required; write a note or select a colleague")
	}
	if note != "" {
		note = h.Desk.MaskNote(note, h.Identifiers.Lookup(h.subjectsOf(pc, all)[entry.Id]))
		if err := h.Desk.Tasks.AddNote(entry.Id, h.Desk.Person(), note); err != nil {
			return err
		}
		tasks.Record(h.Session, entry, entryURL(entry), trail.Details{"state": "noted"})
	}
	if colleague.ID != "" {
		request := &apiv1.HandleEntryRequest{Id: entry.Id, State: tasks.Taken, Anyway: true}
		change := tasks.Change{Entry: entry, Request: request, To: colleague, Page: entryURL(entry)}
		if _, err := change.Apply(pc.Context(), h.Session); err != nil {
			return err
		}
	}
	pc.MarkRecorded()
	return pc.Redirect(h.taskURL(entry))
}

// chosenColleague returns the zero value if the form has none.
func (h *Handlers) chosenColleague(pc *web.Page, entry *apiv1.InboxEntry) (colleague team.Person, err error) {
	id, officers := pc.PostForm.Get("to"), h.Desk.Officers()
	chosen := slices.IndexFunc(officers, func(p team.Person) bool { return p.ID == id })
	switch {
	case id == "":
		return colleague, nil
	case chosen < 0:
		return colleague, web.Errorf("to: this person has not signed in as an officer in the last 30 days; select another colleague")
	case entry.State == "done":
		return colleague, web.Errorf("to: the task is closed, so nothing was changed; reopen it in the inbox first")
	case tasks.IsColleagues(h.Session, entry) && entry.By != pc.PostForm.Get("from"):
		return colleague, web.Errorf("to: the task was assigned to %s in the meantime, so nothing was changed; submit the form again to reassign it anyway", entry.By)
	}
	return officers[chosen], nil
}

// CountGiven counts the open entries that colleagues have given to the user.
func (h *Handlers) CountGiven(entries []*apiv1.InboxEntry) (count int) {
	for _, e := range entries {
		if tasks.Owner(h.Session, e).ID != "" && tasks.IsMine(h.Session, e) && h.Desk.Tasks.Get(e.Id).Giver.ID != "" {
			count++
		}
	}
	return count
}
