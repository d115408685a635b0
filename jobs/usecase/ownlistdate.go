package usecase

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/sys/wallclock"
)

// An import of an own list stores the date of its file, so that an older file ends none of its entries. The date
// is the expiry of a group without tokens, which nodes of all releases store, and which matches no check. Each
// kind has such a group, because a node may split an import by kind.

func isDateGroup(group *apiv1.OwnListGroup) bool { return len(group.Tokens) == 0 }

// addDateGroups records the date of the newest file that the list has been imported from.
func (l *ownList) addDateGroups() {
	date := min(max(l.fileDate, l.earlierDate), wallclock.Now().UnixMilli())
	var dates []*apiv1.OwnListGroup
	for _, part := range l.parts {
		for _, group := range part.Groups {
			if !slices.ContainsFunc(dates, func(g *apiv1.OwnListGroup) bool { return g.Kind == group.Kind }) {
				dates = append(dates, &apiv1.OwnListGroup{Kind: group.Kind, Scope: group.Scope, ExpiresAtMs: date})
			}
		}
	}
	if len(dates) > 0 {
		l.parts[0].Groups = append(l.parts[0].Groups, dates...)
	}
}

// readDateGroups takes the date of an earlier import from its groups.
func (l *ownList) readDateGroups(groups []*apiv1.OwnListGroup) {
	for _, group := range groups {
		if isDateGroup(group) && l.source.Has(group.Kind) {
			l.earlierDate = max(l.earlierDate, group.ExpiresAtMs)
		}
	}
}
