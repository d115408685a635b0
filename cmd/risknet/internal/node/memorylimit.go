package node

import (
	"runtime/debug"
	"runtime/metrics"
)

// setMemoryLimit makes the collector work harder as the node nears the memory that it may use.
func setMemoryLimit(available uint64) {
	samples := []metrics.Sample{
		{Name: "/gc/heap/live:bytes"},
		{Name: "/memory/classes/total:bytes"},
		{Name: "/memory/classes/heap/objects:bytes"},
		{Name: "/memory/classes/heap/free:bytes"},
		{Name: "/memory/classes/heap/released:bytes"},
	}
	metrics.Read(samples)
	live, overhead := samples[0].Value.Uint64(), samples[1].Value.Uint64()
	for _, heap := range samples[2:] {
		overhead -= heap.Value.Uint64()
	}
	debug.SetMemoryLimit(int64(memoryLimitFor(available, live, overhead)))
}

// memoryLimitFor leaves an eighth of the available memory for the program's code and for mapped files. It always
// lets the live heap grow by an eighth, because Go collects constantly at a limit that it cannot meet.
// overhead is Go's memory apart from the heap's objects, such as stacks.
func memoryLimitFor(available, live, overhead uint64) uint64 {
	return max(available-available/8, overhead+live+live/8)
}
