package paths

import (
	"os"
	"path/filepath"
	"testing"
)

func TestWhatOnlyAShellExpandsIsRefusedUnlessItExists(t *testing.T) {
	dir := t.TempDir()
	if err := os.Mkdir(filepath.Join(dir, "${OLD}"), 0o700); err != nil {
		t.Fatal(err)
	}
	for path, isGood := range map[string]bool{
		"": true, "data~1": true, "${OLD}/data": true,
		"~": false, "~li/data": false, "/srv/${NAME}/data": false, "${OLD}/${NEW}": false,
	} {
		if err := Resolve(dir, map[string]*string{"data": &path}); (err == nil) != isGood {
			t.Errorf("%q: %v", path, err)
		}
	}
}
