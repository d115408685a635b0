package ask

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// People copy the example in the package comment. It must test Unenforced first, or their programs
// would enforce answers before going live.
func TestPackageExampleReadsUnenforcedFirst(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(packageDir, "doc.go"))
	if err != nil {
		t.Fatal(err)
	}
	before, _, found := strings.Cut(string(text), "answer.Authorize()")
	if !found || !strings.Contains(before, "answer.Unenforced") {
		t.Error("the example calls Authorize before it reads Unenforced")
	}
}
