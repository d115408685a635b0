package partners

import (
	"testing"
	"time"

	"github.com/risknet/risknet/internal/sys/trustedtime"
)

// The node is the only one, so it is ready whatever its clock shows.
func TestMessagesAreDeletedOnlyByAConfirmedClock(t *testing.T) {
	member := newTestMember(t)
	member.TrustedTime = trustedtime.Open(t.TempDir(), member.Now, member.Log)
	member.now = member.now.Add(250 * 24 * time.Hour)
	if member.mayDelete() {
		t.Error("messages are deleted by an unconfirmed clock")
	}
	member.TrustedTime.Confirm(member.now, 0)
	if !member.mayDelete() {
		t.Error("messages are not deleted by a confirmed clock")
	}
}
