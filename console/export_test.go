package console

import (
	"context"
	"os"
	"path"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/console/internal/auditor"
	"github.com/risknet/risknet/console/internal/web"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// Aliases that let external tests fake the ledger.
type (
	AuditLedger     = auditor.Ledger
	RestoredNetwork = auditor.RestoredNetwork
)

// UseAuditLedger makes all consoles read the given ledger until the test ends.
func UseAuditLedger(t *testing.T, ledger AuditLedger) {
	original := auditor.OpenLedger
	auditor.OpenLedger = func(*client.Profile) (auditor.Ledger, error) { return ledger, nil }
	t.Cleanup(func() { auditor.OpenLedger = original })
}

// ExplainedAlarms lists the alarms that have a Chinese explanation. Each alarm is represented by a
// fragment of its English message.
func ExplainedAlarms() (fragments []string) {
	for _, kind := range explain.AlarmKinds {
		fragments = append(fragments, i18n.KeyOf(kind).English)
	}
	return fragments
}

// MenuPatterns returns the route patterns of the pages under the role's menu, plus those outside
// any menu.
func (c *Console) MenuPatterns() (patterns []string) {
	for _, area := range c.areas {
		for pattern := range area.Routes {
			path, isPage := strings.CutPrefix(pattern, "GET /")
			_, tab := c.session.FindMenuEntry(path) // tab is empty if the role's menu lacks the page
			isInNoMenu := !slices.ContainsFunc(web.Sections, func(s web.Section) bool { return s.Path == web.FirstSegment(path) })
			if isPage && !strings.HasSuffix(path, ".csv") && !strings.HasSuffix(path, ".xlsx") && (tab != "" || isInNoMenu) {
				patterns = append(patterns, path)
			}
		}
	}
	slices.Sort(patterns)
	return patterns
}

// DownloadPatterns returns the route patterns that end in a file name.
func (c *Console) DownloadPatterns() (patterns []string) {
	for _, area := range c.areas {
		for pattern := range area.Routes {
			if path.Ext(pattern) != "" {
				patterns = append(patterns, strings.TrimPrefix(pattern, "GET /"))
			}
		}
	}
	return patterns
}

// StartEndedTask adds an already finished task with the given result and returns its number.
func (c *Console) StartEndedTask(result any) (number int) {
	number = c.session.Tasks.Start(func(context.Context, *web.Task) (any, error) { return result, nil })
	c.session.Tasks.Get(number).Wait(time.Minute)
	return number
}

// StartEndlessTask starts a task that runs until the console shuts down, and returns its number.
func (c *Console) StartEndlessTask() (number int) {
	return c.session.Tasks.Start(func(ctx context.Context, t *web.Task) (any, error) {
		t.SetProgress(web.Progress{Done: 2, Total: 3})
		<-ctx.Done()
		return nil, nil
	})
}

// UseLeaves makes the console read the given leaves instead of the node's ledger.
func (c *Console) UseLeaves(leaves ...[]byte) {
	c.session.OpenLedgerReader = func() (web.LeafReader, error) { return fixedLedger(leaves), nil }
}

// BlockLedger blocks the console's ledger reads until release is called.
func (c *Console) BlockLedger() (release func()) {
	blocked := make(chan struct{})
	c.session.OpenLedgerReader = func() (web.LeafReader, error) {
		<-blocked
		return fixedLedger{}, nil
	}
	return func() { close(blocked) }
}

// fixedLedger is a ledger with the given leaves.
type fixedLedger [][]byte

func (l fixedLedger) Close() {}

func (l fixedLedger) Bodies(context.Context, uint64) ([]risk.Body, error) { return nil, nil }

func (l fixedLedger) Checkpoint(context.Context) (*audit.SignedCheckpoint, error) {
	return &audit.SignedCheckpoint{Checkpoint: ledger.Checkpoint{Size: uint64(len(l))}}, nil
}

func (l fixedLedger) Leaves(_ context.Context, from, size uint64, visit func(uint64, [][]byte) error) error {
	return visit(from, l[from:size])
}

// EntryKinds returns the kinds of inbox entries that the console knows.
func EntryKinds() (kinds []string) {
	source, _ := os.ReadFile("internal/inbox/entrykinds.go")
	for _, match := range regexp.MustCompile(`name: +"([a-z_]+)",\s+topic:`).FindAllSubmatch(source, -1) {
		kinds = append(kinds, string(match[1]))
	}
	return kinds
}

// DeskAccess has the role of each route at the desk.
var DeskAccess = deskAccess
