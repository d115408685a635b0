//go:build guides

package repotest

import (
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// retryFixture starts a test file. Its function isFirstRun returns true only once.
const retryFixture = `package fixture
import ("os"; "testing")
func isFirstRun() bool { return os.Mkdir("ran", 0o700) == nil }
`

func TestCIRetriesOnlyOrdinaryFailuresWithRealNodes(t *testing.T) {
	const failsOnce = `func TestA(t *testing.T) { if isFirstRun() { t.Fail() } }`
	const scripts = `func TestLongScripts(t *testing.T) {
		t.Run("a", func(t *testing.T) { if isFirstRun() { t.Error("too slow") } })
		t.Run("ab", func(t *testing.T) { if os.Mkdir("ab", 0o700) != nil { t.Error("ran twice") } })
	`
	for name, c := range map[string]struct {
		dir, source string
		passes      bool
		flaky       string
	}{
		"passes":           {"testnet", `func TestA(*testing.T) {}`, true, ""},
		"fails once":       {"testnet", failsOnce, true, "TestA"},
		"one script":       {"cmd/risknet", scripts + `}`, true, "TestLongScripts/a"},
		"also its parent":  {"cmd/risknet", scripts + `t.Error("broken") }`, false, ""},
		"no real nodes":    {"store", failsOnce, false, ""},
		"fails twice":      {"testnet", `func TestA(t *testing.T) { t.Fail() }`, false, ""},
		"skips the retry":  {"testnet", `func TestA(t *testing.T) { if isFirstRun() { t.FailNow() }; t.Skip() }`, false, ""},
		"panics":           {"testnet", `func TestA(*testing.T) { if isFirstRun() { panic(1) } }`, false, ""},
		"a node panics":    {"testnet", `func TestA(t *testing.T) { if isFirstRun() { t.Error("n1\npanic: 1") } }`, false, ""},
		"a node races":     {"testnet", `func TestA(t *testing.T) { if isFirstRun() { t.Error("WARNING: DATA RACE") } }`, false, ""},
		"does not compile": {"testnet", `func TestA(*testing.T) { missing() }`, false, ""},
		"exits early":      {"testnet", failsOnce + "\nfunc TestB(*testing.T) { os.Exit(1) }", false, ""},
	} {
		t.Run(name, func(t *testing.T) {
			output, err := runWithRetry(t, c.dir, retryFixture+c.source)
			if (err == nil) != c.passes {
				t.Fatalf("got %v, want success: %t\n%s", err, c.passes, output)
			}
			_, report, _ := strings.Cut(output, "FLAKY: ")
			if flaky, _, _ := strings.Cut(report, " "); c.passes && flaky != c.flaky {
				t.Errorf("reported %q as flaky, want %q\n%s", flaky, c.flaky, output)
			}
		})
	}
}

// runWithRetry runs .ci/retry in a new module with one test file.
func runWithRetry(t *testing.T, dir, source string) (string, error) {
	t.Helper()
	script, err := filepath.Abs(".ci/retry")
	if err != nil {
		t.Fatal(err)
	}
	cmd := exec.Command(script, "go", "test", "-vet=off", "./...")
	cmd.Dir = t.TempDir()
	for name, text := range map[string]string{"go.mod": "module " + module + dir, "fixture_test.go": source} {
		if err := os.WriteFile(filepath.Join(cmd.Dir, name), []byte(text), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	output, err := cmd.CombinedOutput()
	return string(output), err
}
