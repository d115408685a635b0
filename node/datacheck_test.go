package node

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// Each time a node starts with empty data, it begins a new, numbered incarnation. The number is
// stored both in the data directory and in the anchor. The anchor is a separate directory that also
// records the node's last log position.

func testIncarnation(number uint64) *incarnation {
	return &incarnation{Network: risk.Hash{1}, Node: risk.ID{2}, Number: number}
}

func TestDecideStartComparesBothIncarnations(t *testing.T) {
	for name, tc := range map[string]struct {
		anchorIncarnation, dataIncarnation *incarnation
		hasData, anchorHasNoPosition       bool
		want                               startPlan
		wantUntrusted                      bool
	}{
		"first start":                        {nil, nil, false, true, startPlan{number: 1, startEmpty: true}, false},
		"unchanged":                          {testIncarnation(3), testIncarnation(3), true, false, startPlan{number: 3}, false},
		"started before, but never had data": {testIncarnation(1), testIncarnation(1), false, true, startPlan{number: 1, startEmpty: true}, false},
		"the data directory was emptied":     {testIncarnation(1), nil, false, false, startPlan{number: 2, startEmpty: true}, false},
		"the data is gone, but its incarnation file remains": {testIncarnation(4), testIncarnation(4), false, false, startPlan{number: 5, startEmpty: true}, false},
		"data of an earlier incarnation":                     {testIncarnation(3), testIncarnation(2), true, false, startPlan{number: 4, startEmpty: true}, false},
		"crashed before the data was put aside":              {testIncarnation(3), testIncarnation(2), true, true, startPlan{number: 3, startEmpty: true}, false},
		"no anchor":                                          {nil, testIncarnation(1), true, true, startPlan{number: 1}, true},
		"data without an incarnation file":                   {testIncarnation(1), nil, true, false, startPlan{number: 1}, true},
		"anchor of an earlier incarnation":                   {testIncarnation(1), testIncarnation(2), true, false, startPlan{number: 2}, true},
		"the anchor and the data are gone":                   {nil, testIncarnation(2), false, true, startPlan{number: 3, startEmpty: true}, false},
		"no anchor, and data without an incarnation file":    {nil, nil, true, true, startPlan{number: 1}, true},
		"second incarnation, but never had data":             {testIncarnation(2), testIncarnation(2), false, true, startPlan{number: 2, startEmpty: true}, false},
		"later incarnation with an empty anchor":             {testIncarnation(9), testIncarnation(9), true, true, startPlan{number: 9}, false},
	} {
		t.Run(name, func(t *testing.T) {
			got, err := decideStart(tc.anchorIncarnation, tc.dataIncarnation, tc.hasData, tc.anchorHasNoPosition, func(after uint64) uint64 { return after + 1 })
			_, isUntrusted := asUntrusted(err)
			got.reason = ""
			if got != tc.want || isUntrusted != tc.wantUntrusted || (err != nil) != tc.wantUntrusted {
				t.Errorf("plan %+v, untrusted %v (%v), want %+v, %v", got, isUntrusted, err, tc.want, tc.wantUntrusted)
			}
		})
	}
}

func TestDataOlderThanTheAnchorIsUntrusted(t *testing.T) {
	savedPosition := ledger.Anchor{Size: 40, LogIndex: 50, Term: 3}
	for name, tc := range map[string]struct {
		logEnd        logPosition
		wantUntrusted bool
	}{
		"the same position":                     {logPosition{50, 3}, false},
		"more entries and a later term":         {logPosition{90, 4}, false},
		"fewer entries":                         {logPosition{49, 3}, true},
		"fewer entries, but a later term":       {logPosition{49, 9}, true},
		"the same entries, but an earlier term": {logPosition{50, 2}, true},
		"no data":                               {logPosition{}, true},
		"more entries, but an earlier term":     {logPosition{99, 2}, true},
	} {
		err := compareWithAnchor(savedPosition, tc.logEnd, 30)
		untrusted, isUntrusted := asUntrusted(err)
		if isUntrusted != tc.wantUntrusted || (err != nil) != tc.wantUntrusted {
			t.Errorf("%s: got error %v, want untrusted = %v", name, err, tc.wantUntrusted)
		}
		if isUntrusted && untrusted.requiredLedgerSize != 40 {
			t.Errorf("%s: got requiredLedgerSize %d, want 40", name, untrusted.requiredLedgerSize)
		}
	}
}

func TestServerIDRoundTrip(t *testing.T) {
	id := risk.ID{0xab}
	for _, number := range []uint64{1, 2, 77} {
		node, got, err := parseServerID(serverID(id, number))
		if err != nil || node != id || got != number {
			t.Errorf("incarnation %d of the node is read as %s, %d, %v", number, node, got, err)
		}
	}
	for _, invalid := range []string{"", "xyz", id.String() + "+", id.String() + "+1", id.String() + "+0", id.String() + "+two", id.String() + "+-3"} {
		if _, _, err := parseServerID(invalid); err == nil {
			t.Errorf("%q is accepted as a server id", invalid)
		}
	}
}

func TestDamagedIncarnationFileIsRefused(t *testing.T) {
	text := testIncarnation(12).encode()
	for bit := range 8 * len(text) {
		invalid := append([]byte(nil), text...)
		invalid[bit/8] ^= 1 << (bit % 8)
		if got, err := decodeIncarnation(invalid); err == nil {
			t.Fatalf("a file with bit %d flipped is read as %+v", bit, got)
		}
	}
	for n := range text {
		if _, err := decodeIncarnation(text[:n]); err == nil {
			t.Fatalf("a file with only the first %d of %d bytes is accepted", n, len(text))
		}
	}
	if got, err := decodeIncarnation(text); err != nil || got != *testIncarnation(12) {
		t.Errorf("intact file: got %+v, %v", got, err)
	}
}

func TestAnchorIsMonotonic(t *testing.T) {
	dir := t.TempDir()
	a, err := openAnchor(dir, *testIncarnation(1))
	if err != nil || !a.isEmpty() {
		t.Fatalf("got %v, %v; want an empty anchor", a, err)
	}
	for _, step := range []struct{ size, index, term uint64 }{{10, 12, 1}, {8, 11, 3}, {20, 25, 2}, {0, 0, 4}} {
		if err := a.advance(step.size, ledger.Hash{byte(step.size)}, step.index, step.term); err != nil {
			t.Fatal(err)
		}
	}
	reopened, err := openAnchor(dir, *testIncarnation(1))
	if err != nil {
		t.Fatal(err)
	}
	want := ledger.Anchor{Network: risk.Hash{1}, Node: risk.ID{2}, Size: 20, Root: ledger.Hash{20}, LogIndex: 25, Term: 4}
	if got := reopened.load(); got != want {
		t.Errorf("anchor %+v, want %+v", got, want)
	}
	file := filepath.Join(dir, headFile)
	text, err := os.ReadFile(file)
	if err != nil {
		t.Fatal(err)
	}
	for bit := range 8 * len(text) {
		invalid := append([]byte(nil), text...)
		invalid[bit/8] ^= 1 << (bit % 8)
		if err := os.WriteFile(file, invalid, 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := openAnchor(dir, *testIncarnation(1)); err == nil {
			t.Fatalf("a file with bit %d flipped is accepted", bit)
		}
	}
}

// createNodeDirs creates the directories of a node with data of the given incarnation, and
// returns the node's configuration.
func createNodeDirs(t testing.TB, number uint64) *config.Config {
	t.Helper()
	cfg := &config.Config{ID: testIncarnation(1).Node.String(), Network: testIncarnation(1).Network.String(), Data: t.TempDir(), Anchor: t.TempDir()}
	for _, name := range incarnationDirs {
		if err := os.MkdirAll(filepath.Join(cfg.Data, name), 0o700); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(filepath.Join(cfg.Data, name, "file"), []byte(name), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	if err := errors.Join(testIncarnation(number).write(cfg.Data), testIncarnation(number).write(cfg.Anchor)); err != nil {
		t.Fatal(err)
	}
	return cfg
}

func TestNewIncarnationPutsOldDataAside(t *testing.T) {
	cfg := createNodeDirs(t, 1)
	for number := uint64(2); number < 6; number++ {
		if err := newIncarnation(cfg, *testIncarnation(number)); err != nil {
			t.Fatal(err)
		}
		if hasData, err := dirHasData(cfg.Data); err != nil || hasData {
			t.Fatalf("incarnation %d begins with data, %v", number, err)
		}
		for _, name := range incarnationDirs {
			if err := os.MkdirAll(filepath.Join(cfg.Data, name), 0o700); err != nil {
				t.Fatal(err)
			}
			if err := os.WriteFile(filepath.Join(cfg.Data, name, "file"), fmt.Append(nil, number), 0o600); err != nil {
				t.Fatal(err)
			}
		}
	}
	savedDirs, _ := filepath.Glob(filepath.Join(cfg.Data, asidePrefix+"*"))
	if len(savedDirs) != maxSavedDirs {
		t.Fatalf("the old data is in %v, want %d directories", savedDirs, maxSavedDirs)
	}
	text, err := os.ReadFile(filepath.Join(savedDirs[len(savedDirs)-1], "state", "file"))
	if err != nil || string(text) != "4" {
		t.Errorf("newest saved directory: got content %q, %v; want 4", text, err)
	}
	stored, err := readIncarnation(cfg.Data)
	if err != nil || stored.Number != 5 {
		t.Errorf("got incarnation %+v, %v; want number 5", stored, err)
	}
}

func TestNextIncarnationIsNeverReused(t *testing.T) {
	cfg := createNodeDirs(t, 4)
	if err := testIncarnation(6).write(cfg.Data); err != nil {
		t.Fatal(err)
	}
	next, err := nextIncarnation(cfg)
	if err != nil || next.Number < 7 {
		t.Errorf("got incarnation %+v, %v; want a number of at least 7", next, err)
	}
	last := next.Number
	if err := testIncarnation(last + 1<<40).write(cfg.Anchor); err != nil {
		t.Fatal(err)
	}
	if next, err := nextIncarnation(cfg); err != nil || next.Number != last+1<<40+1 {
		t.Errorf("with a stored number above the current Unix time in ms: got %+v, %v; want that number plus 1", next, err)
	}
	emptyCfg := &config.Config{ID: cfg.ID, Network: cfg.Network, Data: t.TempDir(), Anchor: t.TempDir()}
	if next, err := nextIncarnation(emptyCfg); err != nil || next.Number < uint64(time.Now().Add(-time.Hour).UnixMilli()) {
		t.Errorf("without any files: %+v, %v", next, err)
	}
}

func TestNodeIsReadOnlyWhileTheDiskIsFull(t *testing.T) {
	freeBytes := uint64(5000)
	cfg := &config.Config{Data: t.TempDir(), Disk: config.Disk{Reserve: 1000}}
	d, err := openDisk(cfg, func(string) (uint64, error) { return freeBytes, nil })
	if err != nil {
		t.Fatal(err)
	}
	for _, step := range []struct {
		freeBytes    uint64
		wantReadOnly bool
	}{{1001, false}, {1000, false}, {999, true}, {0, true}, {1000, false}} {
		freeBytes = step.freeBytes
		if _, err := d.measure(); err != nil {
			t.Fatal(err)
		}
		if isReadOnly := d.readOnlyReason() != nil; isReadOnly != step.wantReadOnly {
			t.Errorf("with %d free bytes and a reserve of 1000: read-only %v", step.freeBytes, isReadOnly)
		}
	}
	if err := d.requireSpace(1); err == nil {
		t.Error("requireSpace allowed use of the reserve")
	}
	freeBytes = 100
	if _, err := openDisk(cfg, func(string) (uint64, error) { return freeBytes, nil }); err == nil || !strings.Contains(err.Error(), "needs at least 125") {
		t.Errorf("started on a full disk: %v", err)
	}
}
