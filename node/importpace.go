package node

import (
	"context"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/risk"
)

const (
	// minLagToPause is the follower lag at which the leader delays imports. With default settings, a
	// follower exceeds it if, at one poll, it has not yet applied the commit index of the poll before.
	minLagToPause = 200 * time.Millisecond
	// maxImportDelay limits the delay of one command. An import adds many listings at
	// once. It sends eight commands of 512 reports at a time, so even a follower that lies about
	// its lag cannot slow an import below 4,000 reports a second.
	maxImportDelay = time.Second
	// minImportReports is the minimum number of reports for a command to count as part of an import.
	minImportReports = 64
)

// importPace lets the leader delay imports while a follower lags behind. Raft waits only for a
// majority, so without the delay a busy follower would fall further and further behind, until its
// answers were stale. Commands that are not part of an import, such as single reports and removals,
// are never delayed.
type importPace struct {
	pausedUntil atomic.Int64 // Unix nanoseconds
}

// recordLag records how long a follower has been waiting to apply committed entries. It ignores a
// lag above maxLag, because that follower is stuck or was down, and a pause would not help it.
//
// The pause is as long as the lag, up to maxImportDelay. By default, a follower reports its lag
// every 250 ms, so it can renew the pause before the pause ends.
func (p *importPace) recordLag(now time.Time, lag, maxLag time.Duration) {
	if minLagToPause <= lag && lag <= maxLag {
		p.pausedUntil.Store(now.Add(min(lag, maxImportDelay)).UnixNano())
	}
}

// wait returns at once, unless a follower lags and the command is part of an import. In that case,
// it waits until the follower has caught up, or for maxDelay.
func (p *importPace) wait(ctx context.Context, now func() time.Time, signed *risk.Signed, maxDelay time.Duration) {
	if p.remainingPause(now()) <= 0 || !isImportCommand(signed) {
		return
	}
	for maxDelay > 0 {
		pause := min(p.remainingPause(now()), maxDelay)
		if pause <= 0 || !env.Pause(ctx, pause) {
			return
		}
		maxDelay -= pause
	}
}

// remainingPause returns zero or less if imports are not paused.
func (p *importPace) remainingPause(now time.Time) time.Duration {
	remaining := time.Duration(p.pausedUntil.Load() - now.UnixNano())
	if remaining > maxImportDelay {
		return 0 // the clock was set back
	}
	return remaining
}

// isImportCommand reports whether a command adds many blacklist entries, or extends the expiry of
// existing ones.
func isImportCommand(signed *risk.Signed) bool {
	command, err := risk.DecodeCommand(signed.Header)
	if err != nil {
		return false
	}
	switch command.Params.(type) {
	case *risk.Extend:
		return true
	case *risk.Listings:
		reports := 0
		for i := range command.Items {
			if op := command.Items[i].Op; op == risk.ItemPublish || op == risk.ItemAddIdentifier {
				reports++
			}
		}
		return reports >= minImportReports
	}
	return false
}
