package releases

import (
	"cmp"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/sys/durable"
)

// buildTimeout is how long a test waits for another test's build. An empty build cache on a busy
// machine needs minutes.
const buildTimeout = 30 * time.Minute

// Program returns the path of the release's program, which it builds from the git history.
// RISKNET_RELEASED can name the newest release's program, which saves that build.
func (r Release) Program(t *testing.T) string {
	t.Helper()
	if program := os.Getenv("RISKNET_RELEASED"); program != "" && r == Newest() {
		return program
	}
	t.Logf("the release is %s", r.Name)
	return buildOnce(t, r.Name, func(program string) *exec.Cmd {
		return exec.Command(".ci/build-release", r.Commit, program)
	})
}

// Source extracts the release's files from the git history, and returns their directory.
func (r Release) Source(t *testing.T) string {
	t.Helper()
	dir := t.TempDir()
	extract := exec.Command("bash", "-o", "pipefail", "-c", `git archive "$1" | tar -x -C "$2"`, "extract", r.Commit, dir)
	extract.Dir = findModuleRoot(t)
	if out, err := extract.CombinedOutput(); err != nil {
		t.Fatalf("extract %s: %v\n%s\nA release needs the whole git history.", r.Name, err, out)
	}
	return dir
}

// CurrentProgram returns the path of the program that it builds from the working tree.
func CurrentProgram(t *testing.T) string {
	t.Helper()
	return buildOnce(t, "current", func(program string) *exec.Cmd {
		return exec.Command("go", "build", "-buildvcs=false", "-o", program, "./cmd/risknet")
	})
}

// buildOnce runs a build in the module's root. If RISKNET_PROGRAMS names a directory, all tests
// share the programs in it, so it must be emptied when the working tree has changed.
func buildOnce(t *testing.T, name string, newBuild func(program string) *exec.Cmd) string {
	t.Helper()
	dir := filepath.Join(cmp.Or(os.Getenv("RISKNET_PROGRAMS"), t.TempDir()), name)
	if err := os.MkdirAll(dir, 0o700); err != nil {
		t.Fatal(err)
	}
	lock, err := durable.Lock(dir, buildTimeout)
	if err != nil {
		t.Fatal(err)
	}
	defer lock.Close()
	program := filepath.Join(dir, "risknet-"+name)
	if _, err := os.Stat(program); err == nil {
		return program
	}
	build := newBuild(program)
	build.Dir = findModuleRoot(t)
	out, err := build.CombinedOutput()
	if err != nil {
		t.Fatalf("build %s: %v\n%s\nA release needs the whole git history.", name, err, out)
	}
	if len(out) > 0 {
		t.Logf("%s", out)
	}
	return program
}

func findModuleRoot(t *testing.T) string {
	t.Helper()
	goMod, err := exec.Command("go", "env", "GOMOD").Output()
	if err != nil {
		t.Fatal(err)
	}
	return filepath.Dir(strings.TrimSpace(string(goMod)))
}
