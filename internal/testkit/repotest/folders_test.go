package repotest

import (
	"go/ast"
	"strings"
	"testing"
)

// A newcomer finds a file by reading the names in a folder. The aim is about 25 files in a folder of the
// command line or the console, and about 60 elsewhere. The limits allow a tenth more.
const (
	maxFrontEndFiles = 27
	maxFiles         = 66
)

func fileLimit(dir string) int {
	for _, frontEnd := range []string{"cmd/risknet/", "console/"} {
		if strings.HasPrefix(dir+"/", frontEnd) {
			return maxFrontEndFiles
		}
	}
	return maxFiles
}

func TestNoFolderHasTooManyFiles(t *testing.T) {
	counts := map[string]int{}
	for _, s := range sources(t) {
		if !s.test && !ast.IsGenerated(s.file) {
			counts[s.packageDir]++
		}
	}
	for dir, count := range counts {
		if limit := fileLimit(dir); count > limit {
			t.Errorf("%s has %d source files, but may have %d; join the files of one subject, "+
				"or move a subject into a package below an internal/", dir, count, limit)
		}
	}
}
