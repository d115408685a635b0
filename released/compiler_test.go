//go:build guides

package released

import (
	"encoding/json"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// The programs of the releases are compiled with one package changed, which no other
// package imports. released/freeze tests each kind of change.
func TestTheCompilerNamesWhatWentMissing(t *testing.T) {
	const violation = "type Violation struct {\n\tInvariant string        `json:\"invariant\"`\n\tAt        time.Duration `json:\"at\"`\n\tText      string        `json:\"text\"`\n}\n\n" +
		"func (v Violation) String() string { return fmt.Sprintf(\"%s at %s: %s\", v.Invariant, v.At, v.Text) }\n"
	for name, c := range map[string]struct {
		files         []string
		before, after string
		want          string
	}{
		"a name":                       {[]string{"generate.go"}, "FirstLong", "firstLong", "undefined: sim.FirstLong"},
		"a field":                      {[]string{"link.go", "events.go"}, "Unanswered", "Mute", "x.Unanswered undefined (type *sim.Faults"},
		"a type moved behind an alias": {[]string{"watch.go"}, violation, "type Violation = bugs.Violation\n", ""},
	} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			changed := map[string]string{"testnet/bugs/moved.go": "package bugs\n\nimport (\n\t\"fmt\"\n\t\"time\"\n)\n\n" + violation}
			for _, file := range c.files {
				path := "testnet/sim/" + file
				text, err := os.ReadFile(filepath.Join("..", path))
				if err != nil || !strings.Contains(string(text), c.before) {
					t.Fatalf("%s has no %q (%v); this test must follow it", path, c.before, err)
				}
				changed[path] = strings.ReplaceAll(string(text), c.before, c.after)
				if strings.Contains(c.after, "bugs.") {
					changed[path] = strings.Replace(changed[path], "import (", "import (\n\t\"github.com/risknet/risknet/testnet/bugs\"", 1)
				}
			}
			out, err := vet(t, changed)
			if (err == nil) != (c.want == "") || !strings.Contains(out, c.want) {
				t.Errorf("go vet ends with %v and should say %q:\n%s", err, c.want, out)
			}
		})
	}
}

// vet compiles this package as if the files, named from the root, had other texts.
func vet(t *testing.T, files map[string]string) (string, error) {
	t.Helper()
	root, err := filepath.Abs("..")
	if err != nil {
		t.Fatal(err)
	}
	dir, replace := t.TempDir(), map[string]string{}
	write := func(name, text string) string {
		path := filepath.Join(dir, name)
		if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
		return path
	}
	for path, text := range files {
		replace[filepath.Join(root, path)] = write(filepath.Base(path), text)
	}
	overlay, err := json.Marshal(map[string]any{"Replace": replace})
	if err != nil {
		t.Fatal(err)
	}
	out, err := exec.Command("go", "vet", "-overlay", write("overlay.json", string(overlay)), ".").CombinedOutput()
	return string(out), err
}
