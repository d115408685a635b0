//go:build guides

package repotest

import (
	"os"
	"testing"

	"golang.org/x/tools/go/packages"
)

// The command line also runs on Windows and macOS. Checking the types of all its packages,
// those of libraries included, finds a name that a system lacks. It is much faster than compiling them.
func TestProgramHasNoTypeErrorOnOtherSystems(t *testing.T) {
	for _, system := range []string{"windows", "darwin"} {
		t.Run(system, func(t *testing.T) {
			config := &packages.Config{
				Mode: packages.NeedName | packages.NeedImports | packages.NeedDeps | packages.NeedTypes,
				Env:  append(os.Environ(), "GOOS="+system, "CGO_ENABLED=0"),
			}
			roots, err := packages.Load(config, "./cmd/risknet", "./client")
			if err != nil {
				t.Fatal(err)
			}
			for pkg := range packages.Postorder(roots) {
				for _, err := range pkg.Errors {
					t.Error(err)
				}
			}
		})
	}
}
