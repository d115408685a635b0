package node

import (
	"context"
	"maps"
	"sync"
	"time"

	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
)

const (
	// minLagToPause is the follower lag at which the leader delays imports. It is a little less than
	// the default time between two polls, so a follower that is one poll behind causes a pause.
	minLagToPause = 200 * time.Millisecond
	// maxImportDelay limits the delay of one command. A bulk import sends eight commands of 512 reports
	// at a time, so even a follower that lies about its lag cannot slow it below 4,000 reports a second.
	maxImportDelay = time.Second
	// pausePollInterval is how often a delayed command tests whether the pause has ended.
	pausePollInterval = 10 * time.Millisecond
	// minImportReports is the minimum number of reports for a command to count as part of an import.
	minImportReports = 64
)

// importPace lets the leader delay imports while a follower lags behind. Raft waits only for a
// majority, so without the delay a busy follower would fall further and further behind, until its
// answers were stale. Commands that are not part of an import, such as single reports and removals,
// are never delayed.
type importPace struct {
	mu          sync.Mutex
	pausedUntil map[string]time.Time // by the name of the follower that lags
}

// recordLag records how long a follower has been waiting to apply committed entries. It ignores a
// lag above maxLag, because that follower is stuck or was down, and a pause would not help it.
//
// The pause ends when the follower reports that it has caught up, or after maxImportDelay without
// a report.
func (p *importPace) recordLag(follower string, now time.Time, lag, maxLag time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if lag < minLagToPause || lag > maxLag {
		delete(p.pausedUntil, follower)
		return
	}
	if p.pausedUntil == nil {
		p.pausedUntil = map[string]time.Time{}
	}
	p.pausedUntil[follower] = now.Add(maxImportDelay)
}

// wait delays an import command while a follower lags, for at most maxDelay. For other commands, it
// returns immediately.
func (p *importPace) wait(ctx context.Context, now func() time.Time, signed *risk.Signed, maxDelay time.Duration) {
	if !p.isPaused(now()) || !isImportCommand(signed) {
		return
	}
	for deadline := time.Now().Add(maxDelay); time.Now().Before(deadline); {
		if !env.Pause(ctx, pausePollInterval) || !p.isPaused(now()) {
			return
		}
	}
}

func (p *importPace) isPaused(now time.Time) bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	maps.DeleteFunc(p.pausedUntil, func(_ string, until time.Time) bool {
		remaining := until.Sub(now)
		return remaining <= 0 || remaining > 2*maxImportDelay // the latter if the clock was set back
	})
	return len(p.pausedUntil) > 0
}

// isImportCommand reports whether a command adds many listings or extends existing listings.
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
