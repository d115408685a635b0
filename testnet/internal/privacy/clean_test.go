//go:build guides

package privacy

import (
	"crypto/rand"
	"path/filepath"
	"slices"
	"testing"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

// Badger can keep a deleted value in the tables of its last level (dgraph-io/badger#2329). The first cleaning
// moves the note into such a table.
func TestCleanRemovesErasedTextFromTables(t *testing.T) {
	n := start(t)
	cfg := must(config.Load(n.Plan.Nodes[2].Config))
	clean := func() map[string][]byte {
		n.require(n.Kill("n3"))
		must(node.Clean(n.ctx, cfg))
		return readFiles(cfg.Data)
	}
	erased, kept := rand.Text(), rand.Text() // compression leaves random text as it is
	n.report("member-1", n.author("member-1"), "0102/1", func(r *client.Report) { r.Body.Note = erased })
	n.report("member-1", n.author("member-1"), "0102/2", func(r *client.Report) { r.Body.Note = kept })
	isTable := func(path string) bool { return filepath.Ext(path) == ".sst" }
	if paths := pathsWith(clean(), erased); !slices.ContainsFunc(paths, isTable) {
		t.Fatalf("the note is in no table, only in %q", paths)
	}
	n.require(n.Start("n3"))
	n.require(n.AwaitReady(n.ctx, "n3"))

	n.lift("0102/1", risk.LiftWrongReport, "")
	files := clean()
	if paths := pathsWith(files, erased); len(paths) > 0 {
		t.Errorf("the erased note is still in %q", paths)
	}
	if len(pathsWith(files, kept)) == 0 {
		t.Error("the note of the other listing is gone too")
	}
}
