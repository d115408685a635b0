package node

import (
	"log/slog"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/sys/trustedtime"
	"github.com/risknet/risknet/risk"
)

// The leader's clock has jumped. followers holds the offsets of the other voters from that clock.
func TestLeadersClockIsConfirmedByFollowers(t *testing.T) {
	const jump = 250 * 24 * time.Hour
	for name, test := range map[string]struct {
		followers []time.Duration
		want      bool
	}{
		"no follower":                       {nil, false},
		"one follower disagrees":            {[]time.Duration{-jump}, false},
		"one follower agrees":               {[]time.Duration{time.Second}, true},
		"one of two followers agrees":       {[]time.Duration{-jump, 0}, true},
		"only one of four followers agrees": {[]time.Duration{-jump, -jump, -jump, 0}, false},
	} {
		now := time.UnixMilli(1_767_225_600_000)
		b := &base{now: func() time.Time { return now }}
		b.trustedTime = trustedtime.Open(t.TempDir(), b.now, slog.New(slog.DiscardHandler))
		now = now.Add(jump)
		var voters []knownVoter
		for i := range test.followers {
			voters = append(voters, knownVoter{record: &risk.NodeRecord{Name: string(rune('a' + i))}})
		}
		b.log = slog.New(slog.DiscardHandler)
		c := &clocks{base: b, voters: func() []knownVoter { return voters }}
		for i, offset := range test.followers {
			c.record(clockOwner{name: voters[i].record.Name}, now.Add(offset), now)
			c.confirmByFollower(now.Add(offset), c.medianTime())
		}
		if got := b.trustedTime.IsTrusted(now.UnixMilli()); got != test.want {
			t.Errorf("%s: trusted is %v; want %v", name, got, test.want)
		}
	}
}
