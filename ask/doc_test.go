package ask

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

// People copy the example in the package comment. AdvisoryOnly means that the institution is not
// live yet, and must only log the advice. So the example must test AdvisoryOnly first.
func TestPackageExampleReadsAdvisoryOnlyFirst(t *testing.T) {
	text, err := os.ReadFile(filepath.Join(packageDir, "doc.go"))
	if err != nil {
		t.Fatal(err)
	}
	before, _, found := strings.Cut(string(text), "answer.Authorize()")
	if !found || !strings.Contains(before, "answer.AdvisoryOnly") {
		t.Error("the example calls Authorize before it reads AdvisoryOnly")
	}
}
