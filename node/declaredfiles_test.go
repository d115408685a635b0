package node_test

import (
	"io/fs"
	"log/slog"
	"os"
	"path/filepath"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/quicktests"
	"github.com/risknet/risknet/rules/industry"
	"github.com/risknet/risknet/testnet"
)

// A file that nobody has declared would be in no backup, and its loss would raise no alarm. The test
// looks at the files of a running node, and at the paths in the source, because most features write
// their first file only when they are used.
func TestNodeWritesOnlyDeclaredFiles(t *testing.T) {
	t.Parallel()
	options := testnet.Options{Nodes: 1, Voters: 1, Dir: quicktests.Dir(t), Rules: industry.Source, Now: time.Now()}
	network, err := testnet.NewLocal(await.Context(t), options, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	n := network.Node("n1")
	if err := network.Stop(); err != nil {
		t.Fatal(err)
	}
	if n.DeclaresFile("new-feature") || n.DeclaresFile("shared/new-feature") {
		t.Error("a file that nobody has declared counts as declared")
	}
	written := filesBelow(t, filepath.Join(options.Dir, "nodes", "n1", "data"))
	for _, name := range slices.Concat(written, dataPathsInSource(t)) {
		if !n.DeclaresFile(name) {
			t.Errorf("data/%s is not declared; register an owndata.Kind, or add the file to nodeFiles", name)
		}
	}
}

func filesBelow(t *testing.T, dir string) (names []string) {
	t.Helper()
	err := fs.WalkDir(os.DirFS(dir), ".", func(name string, entry fs.DirEntry, err error) error {
		if err == nil && !entry.IsDir() {
			names = append(names, name)
		}
		return err
	})
	if err != nil || len(names) == 0 {
		t.Fatalf("%s: found %d files (%v)", dir, len(names), err)
	}
	return names
}

// dataPathsInSource returns the names that the code joins to the data directory, as a literal or as a
// constant.
func dataPathsInSource(t *testing.T) (names []string) {
	t.Helper()
	var source strings.Builder
	for _, name := range filesBelow(t, ".") {
		if !strings.HasSuffix(name, ".go") || strings.HasSuffix(name, "_test.go") {
			continue
		}
		text, err := os.ReadFile(filepath.FromSlash(name))
		if err != nil {
			t.Fatal(err)
		}
		source.Write(text)
	}
	joins := regexp.MustCompile(`Join\([\w.]+\.Data, (?:"([^"]+)"|(\w+))[,)]`)
	for _, join := range joins.FindAllStringSubmatch(source.String(), -1) {
		name := join[1]
		constant := regexp.MustCompile(`(?m)^(?:const |\t)` + join[2] + ` += "([^"]+)"`)
		if value := constant.FindStringSubmatch(source.String()); name == "" && value != nil {
			name = value[1]
		}
		// Several kinds share the first two directories. Only older releases wrote the other three.
		if !slices.Contains([]string{"", "shared", "decisions", "complaints", "drafts", "watched"}, name) {
			names = append(names, name)
		}
	}
	if len(names) < 20 {
		t.Fatalf("found only %d paths in the source; the pattern is broken", len(names))
	}
	return names
}
