package pace

import (
	"context"
	"sync"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/internal/sys/cores"
	"github.com/risknet/risknet/internal/sys/loop"
)

const (
	// slowdown is how many times as long a scan takes on a busy node. It exceeds ten, because a scan also causes
	// work outside its slices: garbage collection, upkeep of Badger's block cache, and cache misses in checks.
	slowdown = 15
	// slice is the work between two pauses, and thus how long a check may wait behind a scan.
	slice = 2 * time.Millisecond
	// maxSlice limits the work that one slice is charged for. A longer slice has mostly waited, for example
	// for the disk. It also bounds a pause, and thus the time until an urgent scan speeds up.
	maxSlice = 50 * time.Millisecond
	// maxCredit is the unused time that scans may catch up on. It makes up for late wake-ups, and lets a short
	// scan finish without a pause.
	maxCredit = 50 * time.Millisecond
	// busyPeriod is how long a node counts as busy after a check.
	busyPeriod = 100 * time.Millisecond
)

// A Pacer divides the time among one node's scans. A nil Pacer paces nothing.
type Pacer struct {
	isUrgent func() bool
	hasCheck atomic.Bool // a check was answered since the end of the last slice

	mu        sync.Mutex
	busyUntil time.Time
	resumeAt  time.Time // when the work so far will have been within the scans' share
}

// New returns a Pacer. All its scans run at full speed while isUrgent returns true.
func New(isUrgent func() bool) *Pacer { return &Pacer{isUrgent: isUrgent} }

// NoteCheck records that the node has answered a check.
func (p *Pacer) NoteCheck() {
	if p != nil && !p.hasCheck.Load() { // a write for each check would contend
		p.hasCheck.Store(true)
	}
}

// charge records a slice of work, and returns the pause that must follow it.
func (p *Pacer) charge(start, end time.Time) time.Duration {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.hasCheck.Swap(false) {
		p.busyUntil = end.Add(busyPeriod)
	}
	if !end.Before(p.busyUntil) {
		return 0
	}
	if earliest := start.Add(-maxCredit); p.resumeAt.Before(earliest) {
		p.resumeAt = earliest
	}
	p.resumeAt = p.resumeAt.Add(slowdown * min(end.Sub(start), maxSlice))
	return p.resumeAt.Sub(end)
}

// scan is the value in a paced context. Derived contexts share its timing.
type scan struct {
	*timing
	pacer     *Pacer
	isUrgent  func() bool
	meanwhile func() // may be nil
}

type timing struct {
	sliceStart time.Time // zero before the first step
	paused     time.Duration
}

type scanKey struct{}

func scanOf(ctx context.Context) *scan {
	s, _ := ctx.Value(scanKey{}).(*scan)
	return s
}

// Scan returns the context for a scan that nobody waits for. Only one goroutine at a time may pass it to [Step].
func (p *Pacer) Scan(ctx context.Context) context.Context { return p.ScanWith(ctx, nil) }

// ScanWith is like [Pacer.Scan], for a goroutine that has other work too. [Step] calls meanwhile after each
// slice, so that the other work need not wait for the end of the scan.
func (p *Pacer) ScanWith(ctx context.Context, meanwhile func()) context.Context {
	if p == nil {
		return ctx
	}
	return context.WithValue(ctx, scanKey{}, &scan{timing: &timing{}, pacer: p, isUrgent: p.isUrgent, meanwhile: meanwhile})
}

// HurryWhile returns a context whose scan also runs at full speed while isUrgent returns true.
func HurryWhile(ctx context.Context, isUrgent func() bool) context.Context {
	parent := scanOf(ctx)
	if parent == nil {
		return ctx
	}
	derived := *parent
	derived.isUrgent = func() bool { return parent.isUrgent() || isUrgent() }
	return context.WithValue(ctx, scanKey{}, &derived)
}

// FullSpeed returns a context that is not paced.
func FullSpeed(ctx context.Context) context.Context {
	return context.WithValue(ctx, scanKey{}, (*scan)(nil))
}

// IsPaced reports whether ctx belongs to a scan that nobody waits for.
func IsPaced(ctx context.Context) bool { return scanOf(ctx) != nil }

// Paused returns the total time that the scan has paused.
func Paused(ctx context.Context) time.Duration {
	if s := scanOf(ctx); s != nil {
		return s.paused
	}
	return 0
}

// BeginWork is like [cores.BeginWork], except that a paced scan requests no spare threads.
func BeginWork(ctx context.Context) (end func()) {
	if IsPaced(ctx) {
		return func() {}
	}
	cores.BeginWork()
	return cores.EndWork
}

// Step pauses if the scan has used its share of the time, and returns ctx.Err(). The caller must hold no lock
// that checks or commands need.
func Step(ctx context.Context) error {
	if s := scanOf(ctx); s != nil && time.Since(s.sliceStart) >= slice {
		if !s.sliceStart.IsZero() {
			s.endSlice(ctx)
		}
		s.sliceStart = time.Now()
	}
	return ctx.Err()
}

func (s *scan) endSlice(ctx context.Context) {
	if s.meanwhile != nil {
		s.meanwhile()
	}
	if s.isUrgent() {
		cores.NoteWork()
		return
	}
	now := time.Now()
	if pause := s.pacer.charge(s.sliceStart, now); pause > 0 {
		loop.Pause(ctx, pause)
		s.paused += time.Since(now)
	}
}
