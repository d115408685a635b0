package repotest

import (
	"os"
	"testing"

	"golang.org/x/mod/modfile"
	"golang.org/x/mod/zip"
)

// `go install …/cmd/risknet@REVISION` must work. Go refuses modules that contain certain file
// names, and does not install programs from a module with replace or exclude directives.
func TestModuleCanBeInstalledFromRepository(t *testing.T) {
	text, err := os.ReadFile("go.mod")
	if err != nil {
		t.Fatal(err)
	}
	mod, err := modfile.Parse("go.mod", text, nil)
	if err != nil {
		t.Fatal(err)
	}
	if len(mod.Replace)+len(mod.Exclude) > 0 {
		t.Error("go.mod has a replace or exclude directive, so the program cannot be installed by its path")
	}
	if files, err := zip.CheckDir("."); err != nil || len(files.Valid) < 100 {
		t.Errorf("got %d valid files and error %v, want at least 100 files", len(files.Valid), err)
	}
}
