package payments

import (
	"cmp"
	"slices"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/tasks"
	"github.com/risknet/risknet/console/internal/web"
)

// subjectAlerts is a row of the look-back alerts: all groups about one subject, or one change of rules.
type subjectAlerts struct {
	AlertView             // of all payments; each counts once
	Groups    []AlertView // one for each listing
}

// IsListed reports whether any of the listings is still in force.
func (s subjectAlerts) IsListed() bool {
	return s.ReleaseText == "" && slices.ContainsFunc(s.Groups, func(g AlertView) bool { return g.AlertState == "listed" })
}

// groupBySubject keeps the order of groups.
func groupBySubject(groups []*AlertGroup) (subjects [][]*AlertGroup) {
	indexByKey := map[string]int{}
	for _, group := range groups {
		key := cmp.Or(string(group.Newest.Token.GetToken()), group.id())
		index, isKnown := indexByKey[key]
		if !isKnown {
			index = len(subjects)
			indexByKey[key] = index
			subjects = append(subjects, nil)
		}
		subjects[index] = append(subjects[index], group)
	}
	return subjects
}

// mergeGroups returns a group in which each payment of the groups stands once.
func mergeGroups(groups []*AlertGroup) *AlertGroup {
	merged := &AlertGroup{Newest: groups[0].Newest}
	isSeen := map[paymentKey]bool{}
	for _, group := range groups {
		for _, payment := range group.Payments {
			key := paymentKeyOf(payment)
			if !isSeen[key] {
				isSeen[key] = true
				merged.Payments = append(merged.Payments, payment)
			}
		}
	}
	return merged
}

// sortByMoney puts the subjects first to which the most has passed. It has no exchange rates, so it
// compares minor units.
func sortByMoney(subjects [][]*AlertGroup) {
	passed := map[*AlertGroup]int64{}
	for _, groups := range subjects {
		for _, payment := range mergeGroups(groups).Payments {
			if wasNotBlocked(payment) {
				passed[groups[0]] += payment.Amount
			}
		}
	}
	slices.SortStableFunc(subjects, func(a, b []*AlertGroup) int { return cmp.Compare(passed[b[0]], passed[a[0]]) })
}

func (h *Handlers) subjectAlertRows(pc *web.Page, subjects web.Table[[]*AlertGroup]) web.Table[subjectAlerts] {
	allGroups := slices.Concat(subjects.Rows...)
	views := make([]AlertView, len(allGroups))
	for i, group := range allGroups {
		views[i] = NewAlertView(pc, group, 0)
	}
	h.addCurrentStates(pc, allGroups, views)
	return web.MapRows(subjects, func(groups []*AlertGroup) subjectAlerts {
		row := subjectAlerts{NewAlertView(pc, mergeGroups(groups), previewPaymentCount), views[:len(groups)]}
		views = views[len(groups):]
		return row
	})
}

// closeLookBackTasks closes the inbox entries about a subject whose payments have been dealt with.
// An entry stays open if it is about other subjects too, or if a colleague has it.
func (h *Handlers) closeLookBackTasks(pc *web.Page, alert *apiv1.Alert) (closed int, err error) {
	entries, err := h.InboxEntries(pc.Context(), false)
	for _, e := range entries {
		isSame := e.Listing == alert.Listing || alert.Token != nil && proto.Equal(e.Token, alert.Token)
		if e.What != "payments_passed" || e.UndoTo > 0 || !isSame || tasks.IsColleagues(h.Session, e) {
			continue
		}
		change := tasks.Change{Entry: e, Request: &apiv1.HandleEntryRequest{Id: e.Id, State: "done", By: h.UserName()}, Page: "alerts/" + e.Listing}
		if _, err := change.Apply(pc.Context(), h.Session); err != nil {
			return closed, err
		}
		closed++
		h.ExpireCounts()
	}
	return closed, err
}
