package main

import (
	"errors"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"
)

// newClone returns a clone of a project in which v1.2.0 can be released.
func newClone(t *testing.T) (dir string, git func(...string)) {
	dir = t.TempDir()
	t.Setenv("GIT_CONFIG_GLOBAL", os.DevNull)
	t.Setenv("GIT_COMMITTER_DATE", "2027-01-05T10:00:00Z")
	t.Setenv("SOURCE_DATE_EPOCH", "")
	git = func(args ...string) {
		t.Helper()
		gitArgs := []string{"-C", dir, "-c", "user.name=Somebody", "-c", "user.email=somebody@example.com"}
		if out, err := exec.Command("git", append(gitArgs, args...)...).CombinedOutput(); err != nil {
			t.Fatalf("git %s: %v: %s", strings.Join(args, " "), err, out)
		}
	}
	git("init", "--quiet")
	changelog := "# Changelog\n\n## Unreleased\n\n## v1.2.0 (5 January 2027)\n\n- Faster.\n\n## v1.1.0\n\n- Older.\n"
	if err := os.WriteFile(filepath.Join(dir, "CHANGELOG.md"), []byte(changelog), 0o644); err != nil {
		t.Fatal(err)
	}
	git("add", ".")
	git("commit", "--quiet", "--message", "one")
	git("tag", "v1.2.0")
	return dir, git
}

func TestCheckTag(t *testing.T) {
	write := func(t *testing.T, path string) {
		if err := os.WriteFile(path, nil, 0o644); err != nil {
			t.Fatal(err)
		}
	}
	for name, c := range map[string]struct {
		tag    string
		modify func(t *testing.T, dir string, git func(...string))
		want   string
	}{
		"a tag that can be released": {tag: "v1.2.0"},
		"a tag without the letter v": {tag: "1.2.0", want: "use a tag like v1.2.0"},
		"a tag of major version 2":   {tag: "v2.0.0", want: "Go does not accept"},
		"a missing tag":              {tag: "v1.3.0", want: "v1.3.0 was not found in this clone; create it with git tag"},
		"an uncommitted file": {tag: "v1.2.0", want: "uncommitted files (1 in total, including more.go)",
			modify: func(t *testing.T, dir string, _ func(...string)) { write(t, filepath.Join(dir, "more.go")) }},
		"another commit": {tag: "v1.2.0", want: "run git checkout v1.2.0 first",
			modify: func(_ *testing.T, _ string, git func(...string)) {
				git("commit", "--quiet", "--allow-empty", "--message", "two")
			}},
		"no section in the changelog": {tag: "v1.2.1", want: `CHANGELOG.md has no lines under "## v1.2.1"`,
			modify: func(_ *testing.T, _ string, git func(...string)) { git("tag", "v1.2.1") }},
		"a directory that is not a clone": {tag: "v1.2.0", want: "is not a clone",
			modify: func(t *testing.T, dir string, _ func(...string)) {
				if err := os.RemoveAll(filepath.Join(dir, ".git")); err != nil {
					t.Fatal(err)
				}
			}},
		"an output directory that exists": {tag: "v1.2.0", want: "already exists",
			modify: func(t *testing.T, dir string, _ func(...string)) { write(t, dir+"-out") }},
	} {
		t.Run(name, func(t *testing.T) {
			dir, git := newClone(t)
			if c.modify != nil {
				c.modify(t, dir, git)
			}
			changes, err := checkTag(dir, c.tag, dir+"-out")
			if c.want == "" {
				if err != nil || changes != "- Faster." || buildTime().Format(time.RFC3339) != "2027-01-05T10:00:00Z" {
					t.Errorf("got changes %q, build time %v, error %v", changes, buildTime(), err)
				}
				return
			}
			if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "\n") {
				t.Errorf("got %v, want %q", err, c.want)
			}
		})
	}
}

func TestFailedReleaseLeavesNothing(t *testing.T) {
	parent := t.TempDir()
	out, diskErr := filepath.Join(parent, "v1.2.0"), errors.New("the disk is full")
	if err := writeDirectory(out, func(dir string) error {
		return errors.Join(os.WriteFile(filepath.Join(dir, "half"), nil, 0o644), diskErr)
	}); !errors.Is(err, diskErr) {
		t.Error(err)
	}
	if files, err := os.ReadDir(parent); err != nil || len(files) > 0 {
		t.Errorf("got files %v (error: %v), want none", files, err)
	}
}

func TestReleaseNotesUseAbsoluteLinks(t *testing.T) {
	dir := t.TempDir()
	if err := os.WriteFile(filepath.Join(dir, "risknet_1.2.0_amd64.deb"), nil, 0o644); err != nil {
		t.Fatal(err)
	}
	r := &release{tag: "v1.2.0", goVersion: "go1.26.7", changes: "- Holds ([docs/holds.md](docs/holds.md#ask)), as in [Raft](https://raft.github.io)."}
	if err := r.writeNotes(dir); err != nil {
		t.Fatal(err)
	}
	notes, err := os.ReadFile(filepath.Join(dir, "release-notes.md"))
	if err != nil {
		t.Fatal(err)
	}
	for _, want := range []string{"(" + homepage + "/blob/v1.2.0/docs/holds.md#ask)", "(https://raft.github.io)", "`risknet_1.2.0_amd64.deb`",
		"git clone --branch v1.2.0 " + homepage + "\n", "GOTOOLCHAIN=go1.26.7 go -C risknet/tools run ./packages -tag v1.2.0\n"} {
		if !strings.Contains(string(notes), want) {
			t.Errorf("the notes lack %q:\n%s", want, notes)
		}
	}
}
