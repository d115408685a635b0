package repotest

import (
	"slices"
	"strings"
	"testing"
)

// layers has the top-level folders, from the highest row to the lowest. DESIGN.md explains them.
var layers = [][]string{
	{"cmd", "bench", "examples", "docs"},
	{"testnet"},
	{"console"},
	{"jobs"},
	{"node", "client", "ask"},
	{"check", "store", "consensus", "api"},
	{"rules"},
	{"risk"},
	{"internal"},
}

// nodeGroups has the other groups that each group of the node's packages may import.
var nodeGroups = map[string][]string{
	"base":     {},
	"serving":  {"base"},
	"replica":  {"base", "serving"},
	"tasks":    {"base", "serving"},
	"controls": {"base", "serving", "tasks"},
	"history":  {"base", "serving", "controls"},
}

func TestAFolderImportsOnlyFromLowerRows(t *testing.T) {
	graph := readImports(t)
	for importer, imports := range graph {
		from := pathElement(importer, 0)
		if rowOf(from) < 0 && len(imports) > 0 {
			t.Errorf("%s is in no layer; move it into one of the folders that DESIGN.md lists", importer)
			continue
		}
		for _, imported := range imports {
			_, isOurs := graph[imported]
			if to := pathElement(imported, 0); isOurs && to != from && rowOf(to) <= rowOf(from) {
				t.Errorf("%s imports %s, but %s is not in a lower row than %s", importer, imported, to, from)
			}
		}
	}
}

func TestAGroupOfTheNodeImportsOnlyEarlierGroups(t *testing.T) {
	for importer, imports := range readImports(t) {
		if !strings.HasPrefix(importer, "node/") {
			continue
		}
		from := pathElement(importer, 1)
		allowed, isGroup := nodeGroups[from]
		if !isGroup {
			t.Errorf("%s is in none of the node's six groups", importer)
		}
		for _, imported := range imports {
			if to := pathElement(imported, 1); matcher("node/...")(imported) && to != from && !slices.Contains(allowed, to) {
				t.Errorf("%s imports %s, but %s may import only %v", importer, imported, from, allowed)
			}
		}
	}
}

// rowOf returns the index of a folder's row, or -1.
func rowOf(folder string) int {
	return slices.IndexFunc(layers, func(row []string) bool { return slices.Contains(row, folder) })
}

// pathElement returns the folder at a depth of a package's path, or "".
func pathElement(path string, depth int) string {
	if elements := strings.Split(path, "/"); depth < len(elements) {
		return elements[depth]
	}
	return ""
}
