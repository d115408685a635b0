package network

import (
	"context"
	"fmt"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/web"
)

// statusInterval is how often the hub's console polls the status of all nodes, in order to track
// outages.
const statusInterval = 30 * time.Second

// outage is a period in which a node did not answer.
type outage struct {
	firstFailureMs, lastFailureMs int64
	recoveredMs                   int64 // first successful poll afterwards, or 0 if still down
	wasDownAtFirstPoll            bool
}

// outageTracker tracks each node's latest outage and latest status, by node name. It covers only
// the time since the console started.
type outageTracker struct {
	mu           sync.Mutex
	latestOutage map[string]outage
	lastStatus   map[string]*apiv1.StatusRow
}

func (t *outageTracker) record(rows []*apiv1.StatusRow, now time.Time) {
	t.mu.Lock()
	defer t.mu.Unlock()
	if t.latestOutage == nil {
		t.latestOutage = map[string]outage{}
		t.lastStatus = map[string]*apiv1.StatusRow{}
	}
	for _, row := range rows {
		latest, ok := t.latestOutage[row.Name]
		switch {
		case row.Role != "down":
			t.lastStatus[row.Name] = row
			if ok && latest.recoveredMs == 0 {
				latest.recoveredMs = now.UnixMilli()
				t.latestOutage[row.Name] = latest
			}
			continue
		case !ok || latest.recoveredMs != 0:
			latest = outage{firstFailureMs: now.UnixMilli(), wasDownAtFirstPoll: t.lastStatus[row.Name] == nil}
		}
		latest.lastFailureMs = now.UnixMilli()
		t.latestOutage[row.Name] = latest
	}
}

// RecoveredSince returns the nodes that are up now but were down at some point after since. lastMs
// is the latest time at which any of them was down.
func (t *outageTracker) RecoveredSince(since int64, nodes []NodeView) (recovered []NodeView, lastMs int64) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, n := range nodes {
		if failedMs := t.latestOutage[n.Name].lastFailureMs; failedMs >= since && failedMs != 0 && !n.IsDown {
			recovered = append(recovered, n)
			lastMs = max(lastMs, failedMs)
		}
	}
	return recovered, lastMs
}

// Annotate adds the start of the outage and the last known status to each node that is down.
func (t *outageTracker) Annotate(nodes []NodeView) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for i := range nodes {
		n := &nodes[i]
		if !n.IsDown {
			continue
		}
		latest := t.latestOutage[n.Name]
		n.DownSinceMS = latest.firstFailureMs
		n.WasAlreadyDown = latest.wasDownAtFirstPoll
		if lastStatus := t.lastStatus[n.Name]; lastStatus != nil {
			status := proto.CloneOf(lastStatus)
			status.Role, status.Alarms = n.Role, nil
			*n = newNodeView(status, time.UnixMilli(latest.firstFailureMs))
			n.DownSinceMS = latest.firstFailureMs
			n.ShowsLastStatus = true
			n.IsStale = false
		}
	}
}

// DownSinceText returns a text such as "since 14:05" for a node that is down, or "" if the start of
// the outage is unknown.
func DownSinceText(l web.Locale, n *NodeView) string {
	if n.DownSinceMS == 0 {
		return ""
	}
	if n.WasAlreadyDown {
		return l.Translate("{outage}since %s or earlier", l.FormatDayTimeMillis(n.DownSinceMS))
	}
	return l.Translate("{outage}since %s", l.FormatDayTimeMillis(n.DownSinceMS))
}

// describePastOutages returns a sentence about the latest outage of each node that has recovered.
func (t *outageTracker) describePastOutages(l web.Locale, nodes []NodeView) (sentences []string) {
	t.mu.Lock()
	defer t.mu.Unlock()
	for _, n := range nodes {
		latest := t.latestOutage[n.Name]
		if latest.recoveredMs == 0 {
			continue
		}
		format := l.Translate("%s (%s) did not respond from %s to %s (%s).")
		if latest.wasDownAtFirstPoll {
			format = l.Translate("%s (%s) was already down at %s and came back at %s. The observed outage lasted %s.")
		}
		duration := time.Duration(latest.recoveredMs-latest.firstFailureMs) * time.Millisecond
		sentences = append(sentences,
			fmt.Sprintf(format, n.Name, n.Institution, l.FormatDayTimeMillis(latest.firstFailureMs),
				l.FormatDayTimeMillis(latest.recoveredMs), formatRoughDuration(l, duration)))
	}
	return sentences
}

// formatRoughDuration formats d in whole minutes or hours.
func formatRoughDuration(l web.Locale, d time.Duration) string {
	switch {
	case d < time.Minute:
		return l.Translate("less than a minute")
	case d < 2*time.Hour:
		return l.WithCount(web.Phrase("about %d minutes"), int(d.Round(time.Minute).Minutes()))
	}
	return l.WithCount(web.Phrase("about %d hours"), int(d.Round(time.Hour).Hours()))
}

// WatchNodes polls the nodes until ctx is done.
func (h *Handlers) WatchNodes(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(statusInterval):
			h.StartReadingNodes(statusInterval / 2)
		}
	}
}
