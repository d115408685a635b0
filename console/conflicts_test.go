package console_test

import (
	"testing"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestInboxShowsBothConflictingSteps(t *testing.T) {
	node := busyNode(time.Now())
	node.inbox = []*apiv1.InboxEntry{{Id: "conflict-1", What: "steps_conflict", State: "new",
		AtMs: time.Now().UnixMilli(), Partner: "wallet", Hold: "5a", Order: "T-1", Outcome: "returned",
		Steps: []*apiv1.ConflictingStep{{What: "hold: returned", AtMs: 1}, {What: "hold: released cleared", AtMs: 2}}}}
	web := openConsole(t, node, "inbox")
	for language, title := range map[string]string{"en": "accepted conflicting steps", "zh-CN": "相互冲突的操作"} {
		page := web.get(200, "inbox?all=no&lang="+language)
		wantTexts(t, page, title, "hold: returned", "hold: released cleared", "/holds/5a", `name="state" value="done"`)
	}
}
