package console

import (
	"context"
	"fmt"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// statusInterval is how often the hub's console polls the status of all nodes, in order to track
// outages.
const statusInterval = 30 * time.Second

// outage is a period in which a node did not answer.
type outage struct {
	from, last   int64 // first and last failed poll, in Unix ms
	until        int64 // first successful poll afterwards; 0 if still down
	beganEarlier bool  // the node was already down at the first poll
}

// outageTracker tracks each node's latest outage and latest status, by node name. It covers only
// the time since the console started.
type outageTracker struct {
	mu         sync.Mutex
	latest     map[string]outage
	lastStatus map[string]*apiv1.StatusRow
}

func (s *outageTracker) record(rows []*apiv1.StatusRow, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.latest == nil {
		s.latest, s.lastStatus = map[string]outage{}, map[string]*apiv1.StatusRow{}
	}
	for _, row := range rows {
		period, ok := s.latest[row.Name]
		switch {
		case row.Role != "down":
			s.lastStatus[row.Name] = row
			if ok && period.until == 0 {
				period.until = now.UnixMilli()
				s.latest[row.Name] = period
			}
			continue
		case !ok || period.until != 0:
			period = outage{from: now.UnixMilli(), beganEarlier: s.lastStatus[row.Name] == nil}
		}
		period.last = now.UnixMilli()
		s.latest[row.Name] = period
	}
}

// recoveredSince returns the nodes that are up now but were down at some point after since. lastMs
// is the latest time at which any of them was down.
func (s *outageTracker) recoveredSince(since int64, nodes []nodeView) (recovered []nodeView, lastMs int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, n := range nodes {
		if failedMs := s.latest[n.Name].last; failedMs >= since && failedMs != 0 && !n.Down {
			recovered, lastMs = append(recovered, n), max(lastMs, failedMs)
		}
	}
	return recovered, lastMs
}

// annotate adds the start of the outage and the last known status to each node that is down.
func (s *outageTracker) annotate(nodes []nodeView) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range nodes {
		n := &nodes[i]
		if !n.Down {
			continue
		}
		period := s.latest[n.Name]
		n.SilentMS, n.Earlier = period.from, period.beganEarlier
		if answer := s.lastStatus[n.Name]; answer != nil {
			status := proto.CloneOf(answer)
			status.Role, status.Alarms = n.Role, nil
			*n = newNodeView(status, time.UnixMilli(period.from))
			n.SilentMS, n.HasLastAnswer, n.Stale = period.from, true, false
		}
	}
}

// downSinceText states since when a node has been down, or returns "" if that is unknown.
func (l locale) downSinceText(n *nodeView) string {
	if n.SilentMS == 0 {
		return ""
	}
	if n.Earlier {
		return l.either("since "+l.shortTime(n.SilentMS)+" or earlier", "自 "+l.shortTime(n.SilentMS)+" 或更早")
	}
	return l.either("since ", "自 ") + l.shortTime(n.SilentMS)
}

// describeEnded returns a sentence about the latest outage of each node that has recovered.
func (s *outageTracker) describeEnded(l locale, nodes []nodeView) (sentences []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, n := range nodes {
		period := s.latest[n.Name]
		if period.until == 0 {
			continue
		}
		format := l.either("%s (%s) did not answer from %s to %s: %s.", "%s（%s）自 %s 至 %s 无应答，持续%s。")
		if period.beganEarlier {
			format = l.either("%s (%s) did not answer from %s or earlier to %s: %s since the start of this console.", "%s（%s）自 %s 或更早至 %s 无应答，本控制台启动后持续%s。")
		}
		duration := time.Duration(period.until-period.from) * time.Millisecond
		sentences = append(sentences, fmt.Sprintf(format, n.Name, n.Institution, l.shortTime(period.from), l.shortTime(period.until), l.roughDuration(duration)))
	}
	return sentences
}

// roughDuration formats d in whole minutes or hours.
func (l locale) roughDuration(d time.Duration) string {
	switch {
	case d < time.Minute:
		return l.either("less than a minute", "不到 1 分钟")
	case d < 2*time.Hour:
		return l.withCount(phrase{"about %d minutes", "约 %d 分钟"}, int(d.Round(time.Minute).Minutes()))
	}
	return l.withCount(phrase{"about %d hours", "约 %d 小时"}, int(d.Round(time.Hour).Hours()))
}

// watchNodes polls the nodes until ctx is done.
func (c *Console) watchNodes(ctx context.Context) {
	for {
		select {
		case <-ctx.Done():
			return
		case <-time.After(statusInterval):
			c.startReadingNodes(statusInterval / 2)
		}
	}
}
