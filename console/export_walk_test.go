package console

import (
	"context"
	"slices"
	"strings"
)

// MenuPatterns returns the route patterns of the pages under the role's menu, plus those outside
// any menu.
func (c *Console) MenuPatterns() (patterns []string) {
	for _, group := range c.pageGroups() {
		for pattern := range group {
			path, isPage := strings.CutPrefix(pattern, "GET /")
			_, tab := c.findMenuEntry(path) // tab is empty if the role's menu lacks the page
			isInNoMenu := !slices.ContainsFunc(sections, func(s section) bool { return s.Path == firstSegment(path) })
			if isPage && !strings.HasSuffix(path, ".csv") && !strings.HasSuffix(path, ".xlsx") && (tab != "" || isInNoMenu) {
				patterns = append(patterns, path)
			}
		}
	}
	slices.Sort(patterns)
	return patterns
}

// StartEndedTask adds an already finished task with the given result and returns its number.
func (c *Console) StartEndedTask(result any) (number int) {
	number = c.tasks.start(func(context.Context, *task) (any, error) { return result, nil })
	<-c.tasks.get(number).done
	return number
}

// StartEndlessTask starts a task that runs until the console shuts down, and returns its number.
func (c *Console) StartEndlessTask() (number int) {
	return c.tasks.start(func(ctx context.Context, t *task) (any, error) {
		t.setProgress(progress{Done: 2, Total: 3})
		<-ctx.Done()
		return nil, nil
	})
}
