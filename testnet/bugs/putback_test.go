//go:build bugs

package bugs

import (
	"encoding/json"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"
)

func TestTheSuiteCatchesEachBug(t *testing.T) {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	for name, b := range bugs {
		t.Run(name, func(t *testing.T) {
			out, err := runTestsWithBug(t, root, &b)
			switch {
			case err == nil:
				t.Errorf("go test -run '%s' ./%s passes although the bug was inserted", b.tests, b.pkg)
			case !strings.Contains(out, "--- FAIL") && !strings.Contains(out, "panic:"):
				t.Errorf("no test failed; the code does not build with the bug:\n%s", out)
			}
		})
	}
}

// runTestsWithBug runs the tests of b and returns their output. A build overlay replaces the source
// file with its edited version, so the repository is not changed.
func runTestsWithBug(t *testing.T, root string, b *bug) (string, error) {
	t.Helper()
	dir := t.TempDir()
	editedFile := filepath.Join(dir, "bad.go")
	if err := os.WriteFile(editedFile, []byte(b.editedSource(t)), 0o600); err != nil {
		t.Fatal(err)
	}
	overlay, err := json.Marshal(map[string]any{"Replace": map[string]string{filepath.Join(root, b.file): editedFile}})
	if err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(filepath.Join(dir, "overlay.json"), overlay, 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command("go", "test", "-count=1", "-timeout", "3m", "-vet=off", "-tags", "guides", "-overlay", filepath.Join(dir, "overlay.json"), "-run", b.tests, "./"+b.pkg)
	cmd.Dir = root
	out, err := cmd.CombinedOutput()
	return string(out), err
}

// TestRemovingAnyGuardFailsItsTest disables each guard (a security defence) in turn, and expects
// its test to fail. With -v it prints a table of the results.
func TestRemovingAnyGuardFailsItsTest(t *testing.T) {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	var lines []string
	for name, g := range guards {
		t.Run(name, func(t *testing.T) {
			out, err := runTestsWithBug(t, root, &g)
			result := "test fails as expected"
			switch {
			case err == nil:
				result = "NOT DETECTED"
				t.Errorf("go test -run '%s' ./%s passes without the guard", g.tests, g.pkg)
			case !strings.Contains(out, "--- FAIL") && !strings.Contains(out, "panic:"):
				result = "DOES NOT BUILD"
				t.Errorf("no test failed; the code does not build without the guard:\n%s", out)
			}
			lines = append(lines, fmt.Sprintf("%-45s %-25s %-10s %-40s %s", name, g.file, g.pkg, g.tests, result))
		})
	}
	slices.Sort(lines)
	t.Logf("guards and results:\n%s", strings.Join(lines, "\n"))
}
