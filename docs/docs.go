// Package docs keeps the generated pages in this directory up to date. A test in the documented
// package builds the text of a page and passes it to [Check].
package docs

import (
	"flag"
	"os"
	"testing"
)

//go:generate go test ../node ../node/config ../risk ../rules ../token -run PageOf|PermissionsPage -pages

var write = flag.Bool("pages", false, "write the pages that are made from the code, instead of comparing them")

// Check fails the test if the file differs from text. With the flag -pages, it writes the file
// instead. The path is relative to the package under test.
func Check(t *testing.T, path, text string) {
	t.Helper()
	if *write {
		if err := os.WriteFile(path, []byte(text), 0o644); err != nil {
			t.Fatal(err)
		}
		return
	}
	if current, err := os.ReadFile(path); err != nil || string(current) != text {
		t.Errorf("%s is out of date (%v); run go generate ./docs and commit the result", path, err)
	}
}
