package console

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// noticeKinds are kinds of inbox entries that only report progress on a request of the institution.
// Nobody has to do anything about them. If the institution has to act, the inbox has an entry of
// another kind.
var noticeKinds = []string{"complaint_passed", "complaint_moved", "complaint_ended", "product_asked"}

// hubNoticeKinds are further notices at the hub. They are about changes that the hub has made
// itself.
var hubNoticeKinds = []string{"rules_changed", "partner_suspended", "partner_exited", "partner_resumed"}

// noticeFilter is the parameter of an address that selects the notices in the inbox.
const noticeFilter = "notices"

func (c *Console) isNotice(e *apiv1.InboxEntry) bool {
	return slices.Contains(noticeKinds, e.What) || c.role == roleHub && slices.Contains(hubNoticeKinds, e.What)
}

// splitNotices separates the tasks of the person from notices.
func (c *Console) splitNotices(entries []*apiv1.InboxEntry) (tasks, news []*apiv1.InboxEntry) {
	for _, e := range entries {
		if c.isNotice(e) {
			news = append(news, e)
		} else {
			tasks = append(tasks, e)
		}
	}
	return tasks, news
}
