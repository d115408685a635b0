package repotest

import (
	"maps"
	"slices"
	"strconv"
	"strings"
	"testing"
)

// The rules of this file are those of DESIGN.md. They do not apply to tests. A name in a rule is the
// folder of a package, or the path of a library. With "/..." it includes all packages below.

// libraryOwners maps a library to the only packages that import it. bench/peers is a module of its
// own, and internal/testkit/tables makes files for tests.
var libraryOwners = map[string][]string{
	"github.com/dgraph-io/badger/...":   {"store/...", "bench/peers"},
	"github.com/hashicorp/raft/...":     {"consensus/..."},
	"github.com/hashicorp/raft-wal/...": {"consensus/..."},
	"cel.dev/cel-go/...":                {"rules/...", "bench/peers"},
	"github.com/parquet-go/...":         {"cmd/risknet-export/..."},
	"github.com/twmb/franz-go/...":      {"cmd/risknet-export/..."},
	"github.com/xuri/excelize/...":      {"jobs/workbook", "internal/testkit/tables"},
}

// A border forbids imports that the layers would allow, also those through other packages of this repository.
type border struct {
	rule     string
	from, to []string
}

var borders = []border{
	{
		rule: "raw identifiers cannot be stored",
		from: []string{"store/...", "consensus/..."},
		to:   []string{"risk/token/..."},
	},
	{
		rule: "a program that uses a client links no node and no excelize",
		from: []string{"client/...", "ask", "cmd/risknet-export/..."},
		to:   []string{"node/...", "store", "consensus/...", "github.com/dgraph-io/badger/...", "github.com/xuri/excelize/..."},
	},
	{
		rule: "a program that only uses the client links no rule compiler",
		from: []string{"client"},
		to:   []string{"rules/..."},
	},
	{
		rule: "ask sends JSON, and ties no program to versions of gRPC and protobuf",
		from: []string{"ask"},
		to:   []string{"api/...", "google.golang.org/..."},
	},
}

func TestEachLibraryHasOnePackage(t *testing.T) {
	for importer, imports := range readImports(t) {
		for library, owners := range libraryOwners {
			if slices.ContainsFunc(imports, matcher(library)) && !matcher(owners...)(importer) {
				t.Errorf("%s imports %s, which only %v may import", importer, library, owners)
			}
		}
	}
}

func TestNoImportCrossesABorder(t *testing.T) {
	graph := readImports(t)
	for _, b := range borders {
		for importer := range graph {
			if !matcher(b.from...)(importer) {
				continue
			}
			if chain := graph.findChain(importer, matcher(b.to...)); chain != nil {
				t.Errorf("%s: %s", b.rule, strings.Join(chain, " imports "))
			}
		}
	}
}

// After a package has moved, a rule with its old name would forbid nothing.
func TestRulesNameExistingPackages(t *testing.T) {
	var known []string
	for importer, imports := range readImports(t) {
		known = append(known, importer)
		known = append(known, imports...)
	}
	names := slices.Concat(pure, bilingualPackages, slices.Collect(maps.Keys(forbidden)))
	for library, owners := range libraryOwners {
		names = slices.Concat(names, []string{library}, owners)
	}
	for _, b := range borders {
		names = slices.Concat(names, b.from, b.to)
	}
	for _, name := range names {
		if !slices.ContainsFunc(known, matcher(name)) {
			t.Errorf("a rule names %s, which matches no package", name)
		}
	}
}

// matcher returns a function that reports whether a package has one of the names.
func matcher(names ...string) func(path string) bool {
	return func(path string) bool {
		return slices.ContainsFunc(names, func(name string) bool {
			top, includesBelow := strings.CutSuffix(name, "/...")
			return path == top || includesBelow && strings.HasPrefix(path, top+"/")
		})
	}
}

// importGraph maps each package of this repository to its direct imports.
type importGraph map[string][]string

func readImports(t *testing.T) importGraph {
	t.Helper()
	graph := importGraph{}
	for _, s := range sources(t) {
		if s.test {
			continue
		}
		if graph[s.packageDir] == nil {
			graph[s.packageDir] = []string{}
		}
		for _, spec := range s.file.Imports {
			path, err := strconv.Unquote(spec.Path.Value)
			if err != nil {
				t.Fatalf("%s: %v", s.path, err)
			}
			graph[s.packageDir] = append(graph[s.packageDir], strings.TrimPrefix(path, module))
		}
	}
	return graph
}

// findChain returns a shortest chain of imports from start to a target, or nil if there is none.
func (g importGraph) findChain(start string, isTarget func(path string) bool) []string {
	seen := map[string]bool{start: true}
	for queue := [][]string{{start}}; len(queue) > 0; queue = queue[1:] {
		chain := queue[0]
		for _, imported := range g[chain[len(chain)-1]] {
			if seen[imported] {
				continue
			}
			seen[imported] = true
			longer := slices.Concat(chain, []string{imported})
			if isTarget(imported) {
				return longer
			}
			queue = append(queue, longer)
		}
	}
	return nil
}
