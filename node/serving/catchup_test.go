package serving

import (
	"testing"
	"time"

	"github.com/risknet/risknet/internal/sys/cores"
)

func TestOnlyBusyCallersLeaveHalfTheTimeToCatchingUp(t *testing.T) {
	for checksPerSecond, want := range map[int]time.Duration{300: 0, 4_000 * cores.Count(): 0, 50_000 * cores.Count(): 8 * time.Second} {
		var share catchUpShare
		var waited time.Duration
		for now := time.Duration(0); now < 16*time.Second; now += time.Second / time.Duration(checksPerSecond) {
			wait := share.admit(now)
			if now, waited = now+wait, waited+wait; wait > 8*time.Millisecond {
				t.Fatalf("a check waits %v", wait)
			}
		}
		if waited.Round(time.Second) != want || want == 0 && waited != 0 {
			t.Errorf("at %d checks a second, they wait %v of 16s, want %v", checksPerSecond, waited, want)
		}
	}
}
