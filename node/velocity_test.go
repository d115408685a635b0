package node

import (
	"testing"

	"github.com/risknet/risknet/node/base/config"
)

func TestCountersUseFreeMemoryUnlessASettingLimitsThem(t *testing.T) {
	const mib = 1 << 20
	for name, c := range map[string]struct {
		memory uint64
		edit   func(*config.Velocity)
		want   int64
	}{
		"a small machine":  {1024 * mib, func(*config.Velocity) {}, 96 * mib},
		"a large machine":  {16384 * mib, func(*config.Velocity) {}, 6142 * mib},
		"with more habits": {16384 * mib, func(c *config.Velocity) { c.Habits = 64 * mib }, 3070 * mib},
		"with a limit":     {16384 * mib, func(c *config.Velocity) { c.Bytes = 100 * mib }, 150 * mib},
	} {
		settings := config.Default().Dynamics
		c.edit(&settings)
		if got, _ := newCounters(&settings, c.memory).Room(); got/mib != c.want/mib {
			t.Errorf("%s: got %d MiB, want %d", name, got/mib, c.want/mib)
		}
	}
}
