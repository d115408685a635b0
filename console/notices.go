package console

import (
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// noticeKinds are the kinds of inbox entries that only report progress on one of the institution's
// requests. They require no action.
var noticeKinds = []string{"complaint_passed", "complaint_moved", "complaint_ended", "product_asked", "link_passed"}

// hubNoticeKinds are the kinds that count as notices only for the hub. They report changes that the
// hub made itself.
var hubNoticeKinds = []string{"rules_changed", "partner_suspended", "partner_exited", "partner_resumed"}

// noticeFilter is the value of the "what" query parameter that makes the inbox show notices.
const noticeFilter = "notices"

func (c *Console) isNotice(e *apiv1.InboxEntry) bool {
	return slices.Contains(noticeKinds, e.What) || c.role == roleHub && slices.Contains(hubNoticeKinds, e.What)
}

// splitNotices separates entries that require action from notices.
func (c *Console) splitNotices(entries []*apiv1.InboxEntry) (tasks, notices []*apiv1.InboxEntry) {
	for _, e := range entries {
		if c.isNotice(e) {
			notices = append(notices, e)
		} else {
			tasks = append(tasks, e)
		}
	}
	return tasks, notices
}
