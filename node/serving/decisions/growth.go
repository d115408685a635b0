package decisions

import (
	"context"
	"math"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/internal/sys/loop"
)

const (
	growthInterval = 10 * time.Second
	// maxShrinkBytes slows down the return of space, so that a large temporary file costs only some of
	// the history.
	maxShrinkBytes = 64 << 20
)

// growth is the space that the logs may use beyond their quotas: as much as leaves a quarter of the disk free.
// Allowed, Advised and Outcomes get a third each, and Allowed borrows what the others do not use.
type growth struct {
	diskSpace func() (free, size uint64, err error) // nil if the quotas are limits
	quota     int64
	reserve   int64
	share     atomic.Int64 // of one log
}

func newGrowth(o *Options) *growth {
	g := &growth{diskSpace: o.DiskSpace, quota: o.Bytes, reserve: o.Reserve}
	if o.Journal != nil {
		g.quota += o.Journal.Bytes
	}
	if g.diskSpace != nil {
		g.share.Store(math.MaxInt64 / 8) // until the logs' size is known, nothing is deleted
	}
	return g
}

// addTo adds a share to a log's ExtraBytes, which may be nil.
func (g *growth) addTo(extraBytes func() int64) func() int64 {
	if extraBytes == nil {
		return g.share.Load
	}
	return func() int64 { return extraBytes() + g.share.Load() }
}

// measureGrowth reads the size of the logs and the free space together. If the free space were older, each
// deletion would seem to require another.
func (l *Logs) measureGrowth() {
	g := l.growth
	if g.diskSpace == nil {
		return
	}
	free, size, err := g.diskSpace()
	if err != nil {
		return // the node raises an alarm when it measures the disk itself
	}
	var used int64
	for _, log := range l.allLogs() {
		used += log.Stats().Bytes
	}
	if l.journal != nil {
		used += l.journal.NoteBytes.Load()
	}
	// Growth must not cause the alarm that less than twice the reserve is free.
	spare := int64(free) - max(int64(size/4), 3*g.reserve)
	g.share.Store(max(0, used+max(spare, -maxShrinkBytes)-g.quota) / 3)
}

func (l *Logs) followDisk(ctx context.Context) error {
	for range (&loop.Schedule{Pause: growthInterval, WaitFirst: true}).Rounds(ctx) {
		l.measureGrowth()
	}
	return nil
}
