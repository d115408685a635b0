package ask

import (
	"os/exec"
	"slices"
	"strings"
	"testing"
)

// maxModules limits the third-party modules that this package depends on.
const maxModules = 3

func TestPackageNeedsFewModules(t *testing.T) {
	list := exec.CommandContext(t.Context(), "go", "list", "-deps", "-f", "{{with .Module}}{{if not .Main}}{{.Path}}{{end}}{{end}}", ".")
	list.Dir = packageDir
	out, err := list.Output()
	if err != nil {
		t.Fatal(err)
	}
	modules := strings.Fields(string(out))
	slices.Sort(modules)
	if modules = slices.Compact(modules); len(modules) > maxModules || !slices.Contains(modules, "go.yaml.in/yaml/v3") {
		t.Errorf("the package needs %d modules: %s", len(modules), strings.Join(modules, ", "))
	}
}
