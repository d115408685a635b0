package check

import (
	"encoding/binary"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

func TestRetention(t *testing.T) {
	d, now := NewVelocityCounters(4, 0, 0), startTime
	retention := func() time.Duration { return d.Retention(time.UnixMilli(now)) }
	if got := retention(); got != 0 {
		t.Errorf("without payments: got %v, want 0", got)
	}
	for i := range 20_000 { // one new subject per second, so 6,400 bytes last about two minutes
		now += 1000
		key := Key{Kind: risk.KindIP}
		binary.BigEndian.PutUint64(key.Token[:], uint64(i)*0x9e3779b97f4a7c15)
		countAllowedPayment(d, key, now, 1)
	}
	if got := retention(); got < 90*time.Second || got > 150*time.Second {
		t.Errorf("with 6,400 bytes: got %v, want about two minutes", got)
	}
	now += time.Hour.Milliseconds()
	if got := retention(); got < time.Hour {
		t.Errorf("after an idle hour: got %v, want at least an hour", got)
	}
}
