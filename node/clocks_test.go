package node

import (
	"log/slog"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

// In each case, clocks maps a node to its offset from the leader's clock.
func TestMedianIgnoresOneWrongClock(t *testing.T) {
	now := time.UnixMilli(1_767_225_600_000)
	newVoters := func(names ...string) func() []knownVoter {
		return func() (list []knownVoter) {
			for _, name := range names {
				list = append(list, knownVoter{record: &risk.NodeRecord{Institution: "bank", Name: name}})
			}
			return list
		}
	}
	hour := time.Hour
	for _, test := range []struct {
		name   string
		clocks map[string]time.Duration
		voters []string
		want   time.Duration
	}{
		{"no other voter", nil, nil, 0},
		{"one other voter, so the local clock is the median", map[string]time.Duration{"n2": hour}, []string{"n2"}, 0},
		{"one of three clocks is wrong", map[string]time.Duration{"n2": 5, "n3": hour}, []string{"n2", "n3"}, 5},
		{"the leader's clock is wrong", map[string]time.Duration{"n2": -hour, "n3": -hour + 3}, []string{"n2", "n3"}, -hour + 3},
		{"wrong clocks of nodes without a vote", map[string]time.Duration{"n2": 0, "n3": 0, "n4": hour, "n5": hour, "n6": hour}, []string{"n2", "n3"}, 0},
	} {
		c := &clocks{base: &base{log: slog.New(slog.DiscardHandler)}, voters: newVoters(test.voters...)}
		for name, offset := range test.clocks {
			c.record(clockOwner{"bank", name}, now.Add(offset), now)
		}
		if got := c.medianOffset(now); got != test.want {
			t.Errorf("%s: got %v, want %v", test.name, got, test.want)
		}
		if got := c.medianOffset(now.Add(time.Minute)); got != 0 {
			t.Errorf("%s: a reading that is a minute old still counts: %v", test.name, got)
		}
	}
}
