package sim

import (
	"fmt"
	"strings"
	"sync"
	"time"
)

// eventLog keeps the latest events of a simulation, to help in debugging a failure.
type eventLog struct {
	mu    sync.Mutex
	lines []string
}

const maxEventLogLines = 200

func (s *eventLog) add(at time.Duration, text string) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.lines = append(s.lines, fmt.Sprintf("%10s  %s", at.Round(time.Millisecond), text))
	if len(s.lines) > maxEventLogLines {
		s.lines = s.lines[1:]
	}
}

func (s *eventLog) String() string {
	s.mu.Lock()
	defer s.mu.Unlock()
	return strings.Join(s.lines, "\n")
}
