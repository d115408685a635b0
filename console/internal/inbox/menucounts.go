package inbox

import (
	"context"
	"sync"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/console/internal/network"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/sys/wallclock"
)

const (
	// countsMaxAge is how long the menu's counts are cached. Submitting a form expires them early.
	countsMaxAge = time.Minute
	// countsMaxWait is how long a page waits for fresh counts.
	countsMaxWait = 50 * time.Millisecond
)

// menuCounts caches the task counts shown in the menu, keyed by the path of the menu entry. The
// first menu entry shows the total. Each other entry shows the number of tasks that require action
// on its pages. Informational notices are never counted; see [Handlers.isNotice].
type menuCounts struct {
	mu        sync.Mutex
	byPath    map[string]int
	countedAt time.Time
}

func (m *menuCounts) set(counts map[string]int) {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.byPath = counts
	m.countedAt = time.Now()
}

// expire forces a recount on the next page load.
func (m *menuCounts) expire() {
	m.mu.Lock()
	defer m.mu.Unlock()
	m.countedAt = time.Time{}
}

// read returns the cached counts. If isStale is true, the caller must recount. To avoid duplicate
// work, only one of several concurrent callers sees isStale set.
func (m *menuCounts) read() (counts map[string]int, isStale bool) {
	m.mu.Lock()
	defer m.mu.Unlock()
	isStale = time.Since(m.countedAt) >= countsMaxAge
	if isStale {
		m.countedAt = time.Now()
	}
	return m.byPath, isStale
}

// CountTasks computes and caches the menu's counts. extraTasks is the number of tasks that are not
// in the inbox.
func (h *Handlers) CountTasks(entries []*apiv1.InboxEntry, extraTasks int) map[string]int {
	startPath := h.Menu[0].Path()
	entries, _ = h.SplitNotices(entries)
	// counts is keyed by menu path. paths caches the menu path of each kind of inbox entry.
	counts := map[string]int{startPath: len(entries) + extraTasks}
	paths := map[string]string{}
	for _, entry := range entries {
		path, ok := paths[entry.What]
		if !ok {
			if menuItem, tab := h.FindMenuEntry(entryURL(entry)); tab != "" &&
				lookupEntryKind(entry.What).button != viewButton {
				path = menuItem.Path()
			}
			paths[entry.What] = path
		}
		if path != "" && path != startPath {
			counts[path]++
		}
	}
	h.menuCounts.set(counts)
	return counts
}

// MenuBadges returns the counts formatted for the menu.
func (h *Handlers) MenuBadges(ctx context.Context) map[string]string {
	if _, tab := h.FindMenuEntry("inbox"); tab == "" { // auditors, for example, have no inbox
		return nil
	}
	counts, isStale := h.menuCounts.read()
	if isStale {
		ctx, cancel := context.WithTimeout(ctx, countsMaxWait)
		defer cancel()
		if entries, err := h.InboxEntries(ctx, false); err == nil { // on error, keep the cached counts
			counts = h.CountTasks(entries, h.countNonInboxTasks(ctx))
		}
	}
	texts := map[string]string{}
	for path, n := range counts {
		if n > 0 {
			texts[path] = web.FormatBadgeCount(n)
		}
	}
	return texts
}

// countNonInboxTasks returns the number of tasks that are not in the inbox. Only the hub has any.
func (h *Handlers) countNonInboxTasks(ctx context.Context) int {
	if h.Role != web.RoleHub {
		return 0
	}
	drafts, _ := h.Node.Drafts(ctx) // on error, no drafts are counted
	return len(drafts) + len(network.DownNodes(network.NewNodeViews(h.network.NodeStatus.Value().GetRows(), wallclock.Now())))
}

// ExpireCounts makes the next page count the tasks again.
func (h *Handlers) ExpireCounts() { h.menuCounts.expire() }
