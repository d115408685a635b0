// Package lastgood lets a node that is cut off from the leader, or lags, decide payments from its last good copy.
//
// The last good copy is the view that a leader has last confirmed. Any sign that the data is wrong,
// rather than merely old, voids that confirmation in memory and on disk. Checks then have the short
// limit of stale.max_age, until a leader confirms the view again.
//
// Checks have a longer limit during an outage, because an older list still stops most fraud, while a strict
// limit lets one outage stop every member's payments. Everything else, such as ending a hold or vouching for
// a peer, needs a recent confirmation since startup.
//
// The confirmation is saved every five seconds, with the incarnation, log index and ledger root. The state is
// synced first, because lost entries can be applied again only with a leader.
//
// A new, restored or rejoined node has no last good copy until it has been current. A node that starts while
// the leader is reachable tries to catch up first, and uses its copy after 30 seconds. A forward jump of the
// clock across a restart looks like downtime until the node reaches a leader.
package lastgood

import (
	"context"
	"errors"
	"io/fs"
	"log/slog"
	"math"
	"sync"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/sys/loop"
	"github.com/risknet/risknet/internal/sys/trustedtime"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

// Checker is the part of a [check.Checker] that a [Keeper] uses.
type Checker interface {
	Load() *check.View
	SetLastGoodCopy(*check.LastGoodCopy)
}

// Config connects a [Keeper] to its node.
type Config struct {
	AnchorDir   string
	Incarnation uint64
	Stale       config.Stale
	Checker     Checker
	Now         func() time.Time
	Log         *slog.Logger
	// CatchUpUntil is when a node that has just started stops waiting for a reachable leader.
	CatchUpUntil time.Time
	// Fault returns why the node's data may be wrong, or nil. It must not block.
	Fault func() error
	// RootAt returns the root that the ledger had at an earlier size.
	RootAt func(size uint64) (risk.Hash, error)
	// SyncState makes the applied entries durable. After a power failure, only a leader could have
	// them applied again.
	SyncState func() error
}

// Keeper holds a node's last confirmation. It is safe for concurrent use.
type Keeper struct {
	cfg Config

	mu   sync.Mutex
	last *confirmation // nil if there is none, or if it is void
	// A confirmation from before the start counts once the node is known to be cut off or has
	// waited in vain, and the view has reached it.
	awaitsOutage, awaitsView bool
	sibling                  string // a node of the same institution with current data
	siblingCurrentUntil      time.Time
	noSiblingAt              time.Time // when no sibling was better off

	// Only save uses these.
	saved       *confirmation
	savedAt     time.Time
	syncedIndex uint64
	isFailing   bool
}

// Open reads the confirmation from before the start.
func Open(cfg Config) *Keeper {
	k := &Keeper{cfg: cfg}
	saved, err := read(cfg.AnchorDir)
	if err != nil {
		if !errors.Is(err, fs.ErrNotExist) {
			cfg.Log.Warn("cannot read the last confirmation; decisions are stale until a leader confirms the data", "error", err)
			k.saved = &confirmation{} // the file may become readable again, so it must be removed
		}
		return k
	}
	k.saved = saved
	if now := cfg.Now(); saved.incarnation == cfg.Incarnation && saved.at.Sub(now) <= trustedtime.MaxJump {
		saved.at = now.Add(min(0, saved.at.Sub(now))) // adds a monotonic reading, so that setting the clock back gains nothing
		k.last, k.awaitsOutage, k.awaitsView = saved, true, true
	}
	return k
}

// HasCopy reports whether the node has a confirmation that is not void.
func (k *Keeper) HasCopy() bool {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.last != nil
}

// Confirm records that the current view has everything that was committed before at.
func (k *Keeper) Confirm(at time.Time) {
	view := k.cfg.Checker.Load()
	k.update(func(now time.Time) {
		if now.Sub(at) > k.cfg.Stale.MaxAge && k.last == nil || k.cfg.Fault() != nil {
			return
		}
		k.last = &confirmation{incarnation: k.cfg.Incarnation, at: at, index: view.Version, head: view.Head}
		k.awaitsOutage, k.awaitsView = false, false
	})
}

// Void withdraws the confirmation.
func (k *Keeper) Void(reason error) { k.update(func(time.Time) { k.void(reason) }) }

// RecordOutage records that no leader is about to confirm the view. Until then, a node that has just
// started waits to catch up instead of using its older copy.
func (k *Keeper) RecordOutage() { k.update(func(time.Time) { k.awaitsOutage = false }) }

// Nodes lose and regain the leader at slightly different times. That must not make either of them stale,
// because not every caller can fail over.
const (
	// minSiblingLead is how much newer a sibling's data must be.
	minSiblingLead = 3 * time.Second
	// reconnectTime exceeds the ten seconds for which raft may pause replication to a node that was away.
	// It also lets clients find a sibling again that was down.
	reconnectTime = 12 * time.Second
)

// NotReady is the age of a sibling that cannot take over the payments.
const NotReady time.Duration = math.MaxInt64

// RecordSibling records the sibling with the newest data.
func (k *Keeper) RecordSibling(name string, age time.Duration) {
	k.update(func(now time.Time) {
		k.sibling = ""
		switch {
		case k.last == nil:
		case age > min(k.cfg.Stale.MaxAge, now.Sub(k.last.at)-minSiblingLead-k.cfg.Stale.AskEvery):
			k.noSiblingAt = now
		case now.Sub(k.noSiblingAt).Abs() > reconnectTime:
			k.sibling, k.siblingCurrentUntil = name, now.Add(k.cfg.Stale.MaxAge-age)
		}
	})
}

// CurrentSibling returns the node to which this node leaves the payments beyond stale.max_age, or "".
func (k *Keeper) CurrentSibling() string {
	k.mu.Lock()
	defer k.mu.Unlock()
	return k.sibling
}

// update applies a change, and tells the checker the result.
func (k *Keeper) update(change func(now time.Time)) {
	k.mu.Lock()
	defer k.mu.Unlock()
	now := k.cfg.Now()
	change(now)
	if k.last != nil {
		if err := k.verify(now); err != nil {
			k.void(err)
		}
	}
	if k.last == nil || now.After(k.siblingCurrentUntil) {
		k.sibling = ""
	}
	k.awaitsOutage = k.awaitsOutage && now.Before(k.cfg.CatchUpUntil)
	if k.last == nil || k.awaitsOutage || k.awaitsView {
		k.cfg.Checker.SetLastGoodCopy(nil)
		return
	}
	lastGood := &check.LastGoodCopy{ConfirmedAt: k.last.at, MaxAge: k.cfg.Stale.MaxAgeWhenCutOff()}
	if k.sibling != "" {
		lastGood.MaxAge = k.cfg.Stale.MaxAge
	}
	k.cfg.Checker.SetLastGoodCopy(lastGood)
}

// ErrClockSetBack is a reason for [Keeper.Void].
var ErrClockSetBack = errors.New("this node's clock was set back")

// ErrClockJumped voids the copy, because such a jump resets limits and ends listings.
var ErrClockJumped = errors.New("this node's clock has jumped by over an hour")

var errOtherHistory = errors.New("the ledger differs from the one that was confirmed")

// verify returns why the confirmation is void, or nil. It requires k.mu.
func (k *Keeper) verify(now time.Time) error {
	if k.last.at.Sub(now.Round(0)) > trustedtime.MaxJump {
		return ErrClockSetBack
	}
	if byClock, elapsed := now.Round(0).Sub(k.last.at), now.Sub(k.last.at); byClock-elapsed > trustedtime.MaxJump {
		return ErrClockJumped
	}
	if view := k.cfg.Checker.Load(); k.awaitsView && view.Version >= k.last.index {
		if !k.extends(view.Head, k.last.head) {
			return errOtherHistory
		}
		k.awaitsView = false
	}
	return k.cfg.Fault()
}

func (k *Keeper) extends(head, earlier risk.Head) bool {
	if head.Size <= earlier.Size {
		return head == earlier
	}
	root, err := k.cfg.RootAt(earlier.Size)
	return err == nil && root == earlier.Root
}

// void requires k.mu.
func (k *Keeper) void(reason error) {
	if k.last != nil {
		k.last = nil
		k.cfg.Log.Warn("this node has no last good copy until a leader confirms its data again", "because", reason)
	}
}

const (
	faultPollInterval = 250 * time.Millisecond
	// saveInterval is the most by which a node overstates its age after a crash.
	saveInterval = 5 * time.Second
)

// Run watches for faults and keeps the file up to date, until ctx is done.
func (k *Keeper) Run(ctx context.Context) error {
	schedule := loop.Schedule{Pause: faultPollInterval}
	for range schedule.Rounds(ctx) {
		k.save(saveInterval)
	}
	return nil
}

// Flush brings the file up to date. It must not be called while Run is running.
func (k *Keeper) Flush() { k.save(0) }

// save writes a newer confirmation at most once per interval, but removes a void one at once.
func (k *Keeper) save(interval time.Duration) {
	k.update(func(time.Time) {})
	k.mu.Lock()
	last := k.last
	k.mu.Unlock()
	if last == k.saved || last != nil && time.Since(k.savedAt) < interval {
		return
	}
	err := k.replaceFile(last)
	if err != nil && !k.isFailing {
		k.cfg.Log.Warn("cannot update the last confirmation on disk", "error", err)
	}
	if k.isFailing = err != nil; err == nil {
		k.saved = last
	}
}

func (k *Keeper) replaceFile(c *confirmation) error {
	if c == nil {
		k.savedAt = time.Time{}
		return Remove(k.cfg.AnchorDir)
	}
	k.savedAt = time.Now()
	if c.index != k.syncedIndex {
		if err := k.cfg.SyncState(); err != nil {
			return err
		}
		k.syncedIndex = c.index
	}
	k.saved = &confirmation{} // even a failed write may leave a file
	return c.write(k.cfg.AnchorDir)
}
