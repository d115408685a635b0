// Package paths resolves the paths in a file of settings.
package paths

import (
	"maps"
	"os"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/risknet/risknet/internal/problem"
)

// unexpanded matches a path up to the end of the last name that only a shell would understand.
var unexpanded = regexp.MustCompile(`^.*\$\{[^/]*|^~[^/]*`)

// Resolve makes the paths of some settings relative to dir. It refuses ${NAME} and ~, unless a folder has that
// name, as earlier releases made them.
func Resolve(dir string, bySetting map[string]*string) error {
	for _, setting := range slices.Sorted(maps.Keys(bySetting)) {
		path := bySetting[setting]
		if folder := unexpanded.FindString(*path); folder != "" {
			if _, err := os.Stat(from(dir, folder)); err != nil {
				return problem.Errorf("%s: %q has ${…} or ~, which risknet does not expand; write the whole path", setting, *path)
			}
		}
		*path = from(dir, *path)
	}
	return nil
}

func from(dir, path string) string {
	if path == "" || filepath.IsAbs(path) {
		return path
	}
	return filepath.Join(dir, path)
}
