package console

import (
	"context"
	"fmt"
	"sync"
	"time"

	"google.golang.org/protobuf/proto"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// statusInterval is the time between two requests for the status of all nodes. From the answers,
// the console of the hub knows since when a node does not answer.
const statusInterval = 30 * time.Second

// silence is a period in which a node did not answer.
type silence struct {
	from, last   int64 // first and last time without an answer, in Unix ms
	until        int64 // time of the first answer afterwards; 0 while it lasts
	beganEarlier bool  // it began before this console first asked the node
}

// silences remembers the last silence and the last answer of each node, by the name of the node. It
// only knows the time since the start of this console.
type silences struct {
	mu      sync.Mutex
	periods map[string]silence
	answers map[string]*apiv1.StatusRow
}

func (s *silences) record(rows []*apiv1.StatusRow, now time.Time) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.periods == nil {
		s.periods, s.answers = map[string]silence{}, map[string]*apiv1.StatusRow{}
	}
	for _, row := range rows {
		period, known := s.periods[row.Name]
		switch {
		case row.Role != "down":
			s.answers[row.Name] = row
			if known && period.until == 0 {
				period.until = now.UnixMilli()
				s.periods[row.Name] = period
			}
			continue
		case !known || period.until != 0:
			period = silence{from: now.UnixMilli(), beganEarlier: s.answers[row.Name] == nil}
		}
		period.last = now.UnixMilli()
		s.periods[row.Name] = period
	}
}

// silentSince returns the nodes that answer now, but did not answer at some time after since. Last
// is the latest time at which one of them did not answer.
func (s *silences) silentSince(since int64, nodes []nodeView) (answering []nodeView, last int64) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, n := range nodes {
		if at := s.periods[n.Name].last; at >= since && at != 0 && !n.Down {
			answering, last = append(answering, n), max(last, at)
		}
	}
	return answering, last
}

// addTo completes the rows of nodes that do not answer. It adds the time since when they do not
// answer, and the data of their last answers.
func (s *silences) addTo(nodes []nodeView) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for i := range nodes {
		n := &nodes[i]
		if !n.Down {
			continue
		}
		period := s.periods[n.Name]
		n.SilentMS, n.Earlier = period.from, period.beganEarlier
		if answer := s.answers[n.Name]; answer != nil {
			last := proto.CloneOf(answer)
			last.Role, last.Alarms = n.Role, nil
			*n = newNodeView(last, time.UnixMilli(period.from))
			n.SilentMS, n.HasLastAnswer, n.Stale = period.from, true, false
		}
	}
}

// silentText returns a text with the time since when a node does not answer. The text is empty if
// that time is not known.
func (l locale) silentText(n *nodeView) string {
	if n.SilentMS == 0 {
		return ""
	}
	if n.Earlier {
		return l.either("since "+l.short(n.SilentMS)+" or earlier", "自 "+l.short(n.SilentMS)+" 或更早")
	}
	return l.either("since ", "自 ") + l.short(n.SilentMS)
}

// describeEnded returns a sentence about the last silence of each node that answers again.
func (s *silences) describeEnded(l locale, nodes []nodeView) (sentences []string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	for _, n := range nodes {
		period := s.periods[n.Name]
		if period.until == 0 {
			continue
		}
		format := l.either("%s (%s) did not answer from %s to %s: %s.", "%s（%s）自 %s 至 %s 无应答，持续%s。")
		if period.beganEarlier {
			format = l.either("%s (%s) did not answer from %s or earlier to %s: %s since the start of this console.", "%s（%s）自 %s 或更早至 %s 无应答，本控制台启动后持续%s。")
		}
		duration := time.Duration(period.until-period.from) * time.Millisecond
		sentences = append(sentences, fmt.Sprintf(format, n.Name, n.Institution, l.short(period.from), l.short(period.until), l.roughDuration(duration)))
	}
	return sentences
}

// roughDuration returns a duration in whole minutes or hours.
func (l locale) roughDuration(d time.Duration) string {
	switch {
	case d < time.Minute:
		return l.either("less than a minute", "不到 1 分钟")
	case d < 2*time.Hour:
		return l.withCount(phrase{"about %d minutes", "约 %d 分钟"}, int(d.Round(time.Minute).Minutes()))
	}
	return l.withCount(phrase{"about %d hours", "约 %d 小时"}, int(d.Round(time.Hour).Hours()))
}

// watchNodes asks all nodes regularly until the context ends.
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
