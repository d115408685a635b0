package shared

import (
	"math"
	"os"
	"runtime/debug"

	"github.com/risknet/risknet/internal/sys/system"
)

// historyMemory returns how many bytes a history may take, or 0 if this is not known. GOMEMLIMIT overrides
// the available memory.
func historyMemory() uint64 {
	if limit := debug.SetMemoryLimit(-1); os.Getenv("GOMEMLIMIT") != "" && limit != math.MaxInt64 {
		return uint64(limit)
	}
	const storeBytes = 256 << 20 // the simulated networks map their files outside the heap
	available := system.AvailableMemory()
	return available - min(available/3, storeBytes)
}

// keepAllInMemory replaces the limit of commands that stream their input. Garbage is collected rarely
// until the heap nears the available memory. A history has no pointers, so frequent collections are then affordable.
func keepAllInMemory(available uint64) {
	if os.Getenv("GOMEMLIMIT") != "" {
		return
	}
	if available == 0 {
		debug.SetMemoryLimit(math.MaxInt64)
		return
	}
	debug.SetMemoryLimit(int64(available / 4 * 3)) // the rest is for a large slice that has to grow
	if os.Getenv("GOGC") == "" {
		debug.SetGCPercent(300)
	}
}
