package export

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// A test in testnet/frozen verifies that today's node accepts a released cursor.
func TestReleasedPositionsAreReadAndSavedWithoutLoss(t *testing.T) {
	paths := must(filepath.Glob("../../../../testnet/frozen/testdata/*/export-killed.json"))
	if len(paths) == 0 {
		t.Fatal("no release has a position file")
	}
	for _, path := range paths {
		nodes := must(OpenPositions(path)).All()
		p := nodes["n1"]
		if p.Cursor == "" || p.CompleteUntilMs == 0 || p.HasLeft || len(p.Gaps) != 1 || p.Gaps[0].Cause != "unclean_stop" {
			t.Errorf("%s: got %+v, want a cursor and the gap of one unclean stop", path, p)
		}
		savedPath := filepath.Join(t.TempDir(), "folder.json")
		if err := must(OpenPositions(savedPath)).Save(nodes); err != nil {
			t.Fatal(err)
		}
		saved := string(must(os.ReadFile(savedPath)))
		for line := range strings.Lines(string(must(os.ReadFile(path)))) {
			if field := strings.Trim(line, " ,\n"); !strings.Contains(saved, field) {
				t.Errorf("%s: the saved file lacks %s:\n%s", path, field, saved)
			}
		}
	}
}
