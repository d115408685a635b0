package consensus

import (
	"fmt"
	"strings"
	"sync"
	"time"
	"unicode"
)

const (
	// A message is not repeated within minRepeatPause. The pause then doubles with each repetition, up
	// to maxRepeatPause.
	minRepeatPause = time.Minute
	maxRepeatPause = time.Hour
	// Up to maxBurst lines may be logged in quick succession. After that, one line is allowed per
	// refillInterval.
	maxBurst       = 10
	refillInterval = 5 * time.Minute
)

// logRateLimiter limits how often one message is logged. A new message is logged immediately, and
// repetitions are logged with exponential backoff. Backoff does not help if a fault comes and goes,
// because each line then differs from the previous one. All lines are therefore also limited by a
// token bucket of size maxBurst.
type logRateLimiter struct {
	nextRepeat   time.Time     // earliest time to log a repetition
	pause        time.Duration // current backoff
	usedTokens   float64       // tokens in use as of usedTokensAt
	usedTokensAt time.Time
}

// allow reports whether a line may be logged now, and if so, consumes a token. isNew is false if
// the line repeats the previous line.
func (p *logRateLimiter) allow(now time.Time, isNew bool) bool {
	if !isNew && now.Before(p.nextRepeat) {
		return false
	}
	used := max(0, p.usedTokens-float64(now.Sub(p.usedTokensAt))/float64(refillInterval)) + 1
	if used > maxBurst {
		return false
	}
	p.usedTokens, p.usedTokensAt = used, now
	if isNew {
		p.pause = 0
	}
	p.pause = min(max(2*p.pause, minRepeatPause), maxRepeatPause)
	p.nextRepeat = now.Add(p.pause)
	return true
}

// repeatFilter suppresses lines that raft repeats. For example, a server that is cut off starts an
// election every second.
type repeatFilter struct {
	mu     sync.Mutex
	byText map[string]*repeatedLine
}

type repeatedLine struct {
	limiter           logRateLimiter
	last              time.Time
	linesUntilBackoff int // occurrences left to log before backoff begins
	skipped           int // lines that were suppressed since the last logged line
}

const (
	// repeatsBeforeBackoff is the number of times a line is logged before backoff begins. It is
	// more than one because a normal startup takes several elections.
	repeatsBeforeBackoff = 3
	// A line counts as new again if it has not occurred for quietPeriod.
	quietPeriod = 10 * time.Minute
	// maxTrackedLines is the maximum number of distinct lines that the filter tracks.
	maxTrackedLines = 500
)

// allow reports whether a line may be logged now. If so, skipped is the number of equal lines
// suppressed since the line was last logged. The comparison ignores digits, so lines that differ
// only in a raft term or a port number are equal.
func (r *repeatFilter) allow(msg string, args []any) (allowed bool, skipped int) {
	var text strings.Builder
	text.WriteString(msg)
	for _, arg := range args {
		fmt.Fprint(&text, " ", arg)
	}
	key := strings.Map(func(c rune) rune {
		if unicode.IsDigit(c) {
			return -1
		}
		return c
	}, text.String())
	now := time.Now()
	r.mu.Lock()
	defer r.mu.Unlock()
	line := r.byText[key]
	if line == nil {
		if r.byText == nil || len(r.byText) >= maxTrackedLines {
			r.byText = map[string]*repeatedLine{}
		}
		line = &repeatedLine{}
		r.byText[key] = line
	}
	if now.Sub(line.last) > quietPeriod {
		line.linesUntilBackoff = repeatsBeforeBackoff
	}
	line.last = now
	if !line.limiter.allow(now, line.linesUntilBackoff > 0) {
		line.skipped++
		return false, 0
	}
	line.linesUntilBackoff = max(0, line.linesUntilBackoff-1)
	skipped, line.skipped = line.skipped, 0
	return true, skipped
}
