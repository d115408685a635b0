package console

import (
	"context"
	"sync"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/wallclock"
)

const (
	// countsMaxAge is the time for which the menu shows the same numbers. They are counted earlier
	// if the person does something.
	countsMaxAge = time.Minute
	// countsMaxWait is the time for which a page waits for new numbers.
	countsMaxWait = 50 * time.Millisecond
)

// menuCounts remembers the numbers of tasks that the menu shows, by the path of the menu entry. The
// first entry of the menu shows the number of all tasks. Every other entry shows the tasks that a
// person does on its pages. Tasks that only need a look count in the first entry alone. Notices
// never count; see [Console.isNotice].
type menuCounts struct {
	mu        sync.Mutex
	numbers   map[string]int
	countedAt time.Time
}

func (m *menuCounts) set(counts map[string]int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.numbers, m.countedAt = counts, time.Now()
}

// expire makes the next page count again.
func (m *menuCounts) expire() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.countedAt = time.Time{}
}

// read returns the last numbers. IsOld is true if they have to be counted again. Only one of
// several callers gets isOld as true, so that not every page counts at the same time.
func (m *menuCounts) read() (numbers map[string]int, isOld bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	if isOld = time.Since(m.countedAt) >= countsMaxAge; isOld {
		m.countedAt = time.Now()
	}
	return m.numbers, isOld
}

// countTasks counts the tasks for the menu, and remembers the numbers. Others is the number of
// tasks for which the inbox has no entry.
func (c *Console) countTasks(entries []*apiv1.InboxEntry, others int) map[string]int {
	start := c.menu[0].Path()
	entries, _ = c.splitNotices(entries)
	// counts has the number of tasks by the path of the menu entry, and paths has the path of the
	// menu entry by the kind of inbox entry.
	counts, paths := map[string]int{start: len(entries) + others}, map[string]string{}
	for _, entry := range entries {
		path, known := paths[entry.What]
		if !known {
			if at, tab := c.findMenuEntry(linkOf(entry)); tab != "" && entryKindOf(entry.What).button != lookButton {
				path = at.Path()
			}
			paths[entry.What] = path
		}
		if path != "" && path != start {
			counts[path]++
		}
	}
	c.counts.set(counts)
	return counts
}

// menuNumbers returns the numbers as the menu shows them.
func (c *Console) menuNumbers(ctx context.Context) map[string]string {
	if _, tab := c.findMenuEntry("inbox"); tab == "" { // the menu has no inbox, for example for an auditor
		return nil
	}
	counts, isOld := c.counts.read()
	if isOld {
		ctx, cancel := context.WithTimeout(ctx, countsMaxWait)
		defer cancel()
		if entries, err := c.inboxEntries(ctx, false); err == nil { // else the last numbers stay
			counts = c.countTasks(entries, c.otherTasks(ctx))
		}
	}
	texts := map[string]string{}
	for path, n := range counts {
		if n > 0 {
			texts[path] = countText(n)
		}
	}
	return texts
}

// otherTasks returns the number of tasks for which the inbox has no entry. Only the hub has such
// tasks.
func (c *Console) otherTasks(ctx context.Context) int {
	if c.role != roleHub {
		return 0
	}
	drafts, _ := c.node.Drafts(ctx) // without a signing key, there are no drafts to sign
	return len(drafts) + len(silentNodes(newNodeViews(c.health.value().GetRows(), wallclock.Now())))
}
