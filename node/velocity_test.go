package node

import (
	"testing"

	"github.com/risknet/risknet/node/base/config"
)

func TestDeclaredCountersUseFreeMemoryUnlessASettingLimitsThem(t *testing.T) {
	const mib = 1 << 20
	for name, c := range map[string]struct {
		memory uint64
		edit   func(*config.Velocity)
		want   int64
	}{
		"a small machine":  {1024 * mib, func(*config.Velocity) {}, 64 * mib},
		"a large machine":  {16384 * mib, func(*config.Velocity) {}, 5632 * mib},
		"with more habits": {16384 * mib, func(c *config.Velocity) { c.Habits = 64 * mib }, 3840 * mib},
		"with a limit":     {16384 * mib, func(c *config.Velocity) { c.Bytes = 100 * mib }, 100 * mib},
	} {
		settings := config.Default().Dynamics
		c.edit(&settings)
		if got := max(counterBytes(&settings, c.memory), declaredBytes(&settings, c.memory)); got != c.want {
			t.Errorf("%s: got %d MiB, want %d", name, got/mib, c.want/mib)
		}
	}
}
