package inbox

import (
	"cmp"
	"slices"

	"github.com/risknet/risknet/api/activity"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/holds"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/risk"
)

// subjectsByEntry has the subjects of entries, by their ids. Many entries have none.
type subjectsByEntry map[string]*apiv1.Subject

// subjectsOf gives an entry without a token the subject of its hold, or that of another entry about its listing.
func (h *Handlers) subjectsOf(pc *web.Page, entries []*apiv1.InboxEntry) subjectsByEntry {
	byRecord := map[string]*apiv1.Subject{}
	if h.Desk != nil && slices.ContainsFunc(entries, func(e *apiv1.InboxEntry) bool { return e.Hold+e.Group != "" }) {
		h.addMerchantsOfHolds(pc, byRecord)
	}
	for _, e := range entries {
		if subject := web.SubjectOfEntry(e); subject != nil && e.Listing != "" {
			byRecord[e.Listing] = subject
		}
	}
	subjects := subjectsByEntry{}
	for _, e := range entries {
		if subject := cmp.Or(web.SubjectOfEntry(e), byRecord[e.Hold], byRecord[e.Group], byRecord[e.Listing]); subject != nil {
			subjects[e.Id] = subject
		}
	}
	return subjects
}

// addMerchantsOfHolds ignores errors, because the inbox works without the merchants. The holds of a group may have
// different merchants, and the group then has none.
func (h *Handlers) addMerchantsOfHolds(pc *web.Page, byRecord map[string]*apiv1.Subject) {
	count := 0
	_ = h.Node.Holds(pc.Context(), &apiv1.ListHoldsRequest{NewestFirst: true}, func(hold *apiv1.Hold) error {
		count++
		if count > holds.MaxPartnerRecords {
			return web.ErrLimitReached
		}
		var merchant *apiv1.Subject
		if len(hold.MerchantTokens) > 0 {
			merchant = &apiv1.Subject{Kind: risk.KindMerchant.String(), Tokens: hold.MerchantTokens}
		}
		byRecord[hold.Id] = merchant
		if other, isSeen := byRecord[hold.Group]; isSeen && !areSame(other, merchant) {
			merchant = nil
		}
		if hold.Group != "" {
			byRecord[hold.Group] = merchant
		}
		return nil
	})
}

func areSame(a, b *apiv1.Subject) bool { return a != nil && b != nil && activity.AreSame(a, b) }

func (s subjectsByEntry) areSame(a, b *apiv1.InboxEntry) bool { return areSame(s[a.Id], s[b.Id]) }

// putTogether moves each open entry up to the first one about its subject.
func (s subjectsByEntry) putTogether(entries []*apiv1.InboxEntry) {
	placeByToken, places := map[string]int{}, map[*apiv1.InboxEntry]int{}
	for i, e := range entries {
		places[e] = i
		if e.State == "done" {
			continue
		}
		tokens := s[e.Id].GetTokens()
		for _, t := range tokens {
			if place, isSeen := placeByToken[string(t.Token)]; isSeen {
				places[e] = min(places[e], place)
			}
		}
		for _, t := range tokens {
			placeByToken[string(t.Token)] = places[e]
		}
	}
	slices.SortStableFunc(entries, func(a, b *apiv1.InboxEntry) int { return cmp.Compare(places[a], places[b]) })
}

// maxTasksOfSubject limits the tasks on the page of a subject or of another task.
const maxTasksOfSubject = 20

// openTasks returns rows for the most urgent of some entries.
func (h *Handlers) openTasks(pc *web.Page, entries []*apiv1.InboxEntry, isWanted func(*apiv1.InboxEntry) bool) (todos []web.Todo) {
	entries = slices.DeleteFunc(slices.Clone(entries), func(e *apiv1.InboxEntry) bool {
		return e.State == "done" || h.isNotice(e) || !isWanted(e)
	})
	sortByDeadline(entries, pc.Now())
	for _, e := range entries[:min(len(entries), maxTasksOfSubject)] {
		todos = append(todos, h.singleEntryRow(pc, e, pc.Now()).Todo)
	}
	return todos
}

// SubjectRecords is a subject with the records about it.
type SubjectRecords struct {
	Subject  *apiv1.Subject
	Listings []*apiv1.Listing
	Holds    []*apiv1.Hold
	Orders   []string // sorted
}

// TasksAbout returns the open tasks about a subject.
func (h *Handlers) TasksAbout(pc *web.Page, about SubjectRecords) ([]web.Todo, error) {
	entries, err := h.InboxEntries(pc.Context(), false)
	isRecord := map[string]bool{}
	for _, listing := range about.Listings {
		isRecord[listing.Id] = true
	}
	for _, hold := range about.Holds {
		isRecord[hold.Id], isRecord[hold.Group] = true, true
	}
	delete(isRecord, "")
	return h.openTasks(pc, entries, func(e *apiv1.InboxEntry) bool {
		_, isOfOrder := slices.BinarySearch(about.Orders, e.Order)
		return areSame(web.SubjectOfEntry(e), about.Subject) || isOfOrder || isRecord[e.Listing] || isRecord[e.Hold] || isRecord[e.Group]
	}), err
}
