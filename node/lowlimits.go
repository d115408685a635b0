package node

import "fmt"

// neededMemoryBytes covers the highest resident memory of any node in the fault matrix, which has
// small lists (docs/results/reliability.md). Large imports need more.
const neededMemoryBytes = 512 << 20

// warnOfLowLimits logs the limits of the machine that are too low for everyday work.
func (b *base) warnOfLowLimits(descriptors *descriptorReserve) {
	if limit := b.env.Memory(); limit > 0 && limit < neededMemoryBytes {
		b.log.Warn(fmt.Sprintf("this node may use only %d MiB of memory, but needs %d MiB, so the system may kill it; "+
			"raise the limit (the machine's memory, the container's limit, or the service's MemoryMax= setting)",
			limit>>20, neededMemoryBytes>>20))
	}
	if room := descriptors.measure(); room > 0 && room < b.cfg.Limits.Connections {
		b.log.Warn(fmt.Sprintf("this node has file descriptors for only %d connections, but limits.connections is %d; %s",
			room, b.cfg.Limits.Connections, descriptorAdvice))
	}
}
