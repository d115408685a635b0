package ask

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// maxModules limits the third-party modules that this package depends on.
const maxModules = 3

func TestDependencyCount(t *testing.T) {
	cmd := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", "{{with .Module}}{{if not .Main}}{{.Path}}{{end}}{{end}}", ".")
	cmd.Dir = packageDir
	out, err := cmd.Output()
	if err != nil {
		t.Fatal(err)
	}
	modules := strings.Fields(string(out))
	slices.Sort(modules)
	if modules = slices.Compact(modules); len(modules) > maxModules || !slices.Contains(modules, "go.yaml.in/yaml/v3") {
		t.Errorf("the package needs %d modules: %s", len(modules), strings.Join(modules, ", "))
	}
}
