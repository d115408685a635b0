package node

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
)

// Some file systems have no hard links. Two runs of the command may name the same FILE.
func TestBackupNeverReplacesAFile(t *testing.T) {
	for name, link := range map[string]func(string, string) error{
		"with links":    os.Link,
		"without links": func(string, string) error { return errors.ErrUnsupported },
	} {
		t.Run(name, func(t *testing.T) {
			dir := t.TempDir()
			file, temp := filepath.Join(dir, "n1.backup"), filepath.Join(dir, "n1.backup.part-1")
			save := func(text string) error {
				t.Helper()
				if err := os.WriteFile(temp, []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
				return renameBackup(link, temp, file)
			}
			if err := save("the first"); err != nil {
				t.Fatal(err)
			}
			if _, err := os.Stat(temp); !errors.Is(err, os.ErrNotExist) {
				t.Errorf("the temporary file still exists: %v", err)
			}
			if err := save("the second"); err == nil {
				t.Error("a second run replaced FILE")
			}
			if text, err := os.ReadFile(file); err != nil || string(text) != "the first" {
				t.Errorf("FILE has the text %q (%v)", text, err)
			}
		})
	}
}
