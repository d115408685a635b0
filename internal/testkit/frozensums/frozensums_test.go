package frozensums

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func writeFile(t *testing.T, root, path, text string) {
	t.Helper()
	file := filepath.Join(root, path)
	if err := os.MkdirAll(filepath.Dir(file), 0o700); err != nil {
		t.Fatal(err)
	}
	if err := os.WriteFile(file, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
}

func remove(t *testing.T, root, path string) {
	t.Helper()
	if err := os.RemoveAll(filepath.Join(root, path)); err != nil {
		t.Fatal(err)
	}
}

func readLines(t *testing.T, root string) string {
	t.Helper()
	text, err := os.ReadFile(filepath.Join(root, File))
	if err != nil {
		t.Fatal(err)
	}
	return string(text)
}

// newModule returns the root of a module in which the release v1 is frozen.
func newModule(t *testing.T) string {
	t.Helper()
	root := t.TempDir()
	writeFile(t, root, File, "")
	writeFile(t, root, "testnet/released/v1/commands.txt", "check")
	writeFile(t, root, "testnet/released/v1/settings/node.yaml", "id: a")
	writeFile(t, root, DataDir+"/v1/backup.gz", "data")
	if err := Add(root, "testnet/released/v1", DataDir+"/v1"); err != nil {
		t.Fatal(err)
	}
	return root
}

func TestVerifyNamesChangedMissingAndUnlistedFiles(t *testing.T) {
	for name, c := range map[string]struct {
		path string
		text string // empty to remove the file
		want string // empty if the change is allowed
	}{
		"a list is changed":              {"testnet/released/v1/commands.txt", "renamed", "was changed"},
		"data is changed":                {DataDir + "/v1/backup.gz", "other", "was changed"},
		"a file is removed":              {"testnet/released/v1/settings/node.yaml", "", "is missing"},
		"a file is added to a release":   {"testnet/released/v1/settings/new.yaml", "id: b", "is not listed"},
		"a release has no checksums":     {"testnet/released/v2/routes.txt", "GET /", "is not listed"},
		"data has no checksum":           {DataDir + "/v2/backup.gz", "data", "is not listed"},
		"a test is written by hand":      {"testnet/released/values_test.go", "package released", ""},
		"the freezing command is edited": {"testnet/released/freeze/main.go", "package main", ""},
	} {
		t.Run(name, func(t *testing.T) {
			root := newModule(t)
			if c.text == "" {
				remove(t, root, c.path)
			} else {
				writeFile(t, root, c.path, c.text)
			}
			err := Verify(root)
			if c.want == "" && err != nil {
				t.Errorf("got %v, want no error", err)
			}
			if c.want != "" && (err == nil || !strings.Contains(err.Error(), c.path+" "+c.want)) {
				t.Errorf("got %v, want %q", err, c.path+" "+c.want)
			}
		})
	}
}

func TestSecondChecksumDoesNotReplaceTheFirst(t *testing.T) {
	root := newModule(t)
	writeFile(t, root, "testnet/released/v1/commands.txt", "changed")
	sum, err := hashFile(root, "testnet/released/v1/commands.txt")
	if err != nil {
		t.Fatal(err)
	}
	writeFile(t, root, File, readLines(t, root)+sum+"  testnet/released/v1/commands.txt\n")
	if err := Verify(root); err == nil || !strings.Contains(err.Error(), "twice") {
		t.Errorf("got %v, want an error about the second line", err)
	}
}

func TestAddKeepsExistingLines(t *testing.T) {
	root := newModule(t)
	before := readLines(t, root)
	writeFile(t, root, "testnet/released/v1/commands.txt", "changed")
	writeFile(t, root, "testnet/released/v2/routes.txt", "abc")
	if err := Add(root, "testnet/released/v2", "testnet/released/v1/commands.txt"); err == nil {
		t.Error("a listed file was added again")
	}
	if err := Add(root, "testnet/released/v2"); err != nil {
		t.Fatal(err)
	}
	const newLine = "ba7816bf8f01cfea414140de5dae2223b00361a396177a9cb410ff61f20015ad  testnet/released/v2/routes.txt\n"
	if got := readLines(t, root); got != before+newLine {
		t.Errorf("got\n%swant\n%s", got, before+newLine)
	}
}

func TestReleaseIsFrozenOnlyOnce(t *testing.T) {
	root := newModule(t)
	remove(t, root, "testnet/released/v1")
	writeFile(t, root, "testnet/released/v2/routes.txt", "GET /")
	for path, isNew := range map[string]bool{
		"testnet/released/v1/commands.txt": false,
		"testnet/released/v1":              false, // removed, but still listed
		"testnet/released/v2":              false, // not listed, but present
		"testnet/released/v":               true,
	} {
		if err := RequireNew(root, path); (err == nil) != isNew {
			t.Errorf("%s: got %v, want new = %t", path, err, isNew)
		}
	}
}
