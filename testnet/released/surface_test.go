package released

import (
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"testing"

	"golang.org/x/mod/modfile"
)

// Another module cannot import our internal packages, so it sees what a user's program sees.
func TestPublicNamesCompileInAnotherModule(t *testing.T) {
	root, err := filepath.Abs("../..")
	if err != nil {
		t.Fatal(err)
	}
	dir := t.TempDir()
	if err := os.CopyFS(dir, os.DirFS("testdata/surface")); err != nil {
		t.Fatal(err)
	}
	// Unlike a replace directive, a workspace reuses the packages that are already compiled.
	version := readGoVersion(t, root)
	files := map[string]string{
		"go.mod":  fmt.Sprintf("module example.org/payments\n\ngo %s\n", version),
		"go.work": fmt.Sprintf("go %s\n\nuse .\nuse %q\n", version, root),
	}
	for name, text := range files {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	build := exec.Command("go", "build", ".")
	build.Dir = dir
	build.Env = append(os.Environ(), "GOWORK="+filepath.Join(dir, "go.work"))
	if output, err := build.CombinedOutput(); err != nil {
		t.Errorf("a program that follows the manual no longer compiles: %v\n%s", err, output)
	}
}

func readGoVersion(t *testing.T, root string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, "go.mod"))
	if err != nil {
		t.Fatal(err)
	}
	mod, err := modfile.Parse("go.mod", text, nil)
	if err != nil {
		t.Fatal(err)
	}
	return mod.Go.Version
}
