package mistakes

import (
	"slices"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func (g *controlGame) inboxOf(at *sibling) []*apiv1.InboxEntry {
	inbox := apiv1.NewInboxClient(must(at.client.Conn(at.API)))
	return must(inbox.ListInbox(g.ctx, &apiv1.ListInboxRequest{})).Entries
}

func isOpen(e *apiv1.InboxEntry) bool { return e.State != "done" }

func isLossOf(e *apiv1.InboxEntry, at *sibling) bool {
	return e.What == "data_lost" && e.Loss.GetNode() == at.Name
}

// findOpenLoss returns the open entry about a node's lost disk, or nil.
func (g *controlGame) findOpenLoss(at *sibling) *apiv1.InboxEntry {
	for _, e := range g.inboxOf(at) {
		if isOpen(e) && isLossOf(e, at) && e.AtMs >= at.lostAtMs {
			return e
		}
	}
	return nil
}

// findAnnouncement returns the excuse that an open entry of the inbox gives for the end of c, or "".
func (g *controlGame) findAnnouncement(c *control) string {
	for _, s := range g.runningSiblings() {
		for _, e := range g.inboxOf(s) {
			switch {
			case !isOpen(e):
			case c.hasExpired() && announcesExpiry(e, c):
				return afterExpiry
			case g.hasLostItsKey(c) && announcesNewKey(e, c):
				return afterNewKey
			case c.loss != nil && c.loss.hasSurvivor && isLossOf(e, c.loss.node) && e.AtMs >= c.loss.atMs:
				return afterUncopiedLoss
			}
		}
	}
	return ""
}

// announcesExpiry reports whether e is about c. One entry covers all exceptions that were made on one day.
func announcesExpiry(e *apiv1.InboxEntry, c *control) bool {
	if e.Ending.GetLastEndMs() < c.endsAt.UnixMilli() {
		return false
	}
	if c.kind == ownList {
		return e.Ending.Control == "own_list" && e.Ending.Name == c.String()
	}
	return e.Ending.Control == "exceptions" && dayOf(time.UnixMilli(e.Ending.MadeAtMs)) == c.madeOn
}

func dayOf(t time.Time) string { return t.UTC().Format(time.DateOnly) }

// announcesNewKey reports whether e is about c. An entry names lists, and counts exceptions.
func announcesNewKey(e *apiv1.InboxEntry, c *control) bool {
	if e.TokenKey.GetEpoch() <= uint32(c.epoch) {
		return false
	}
	if c.kind == ownList {
		return slices.ContainsFunc(e.TokenKey.OwnLists, func(l *apiv1.OwnList) bool { return l.Id == c.importID })
	}
	return e.TokenKey.Exceptions > 0
}
