//go:build examples

package examples

import (
	"os"
	"os/exec"
	"testing"

	"github.com/risknet/risknet/internal/testkit/installed"
)

func TestPythonConvertsFacts(t *testing.T) {
	runToEnd(t, "python3", "-B", "testdata/facts/facts.py")
}

func TestJavaConvertsFacts(t *testing.T) {
	classes := t.TempDir()
	runToEnd(t, "javac", "-d", classes, "testdata/facts/FactsTest.java", "../sdk/java/client/src/main/java/io/github/risknet/Facts.java")
	runToEnd(t, "java", "-cp", classes, "io.github.risknet.FactsTest")
}

func runToEnd(t *testing.T, program string, args ...string) {
	t.Helper()
	installed.Require(t, program)
	command := exec.CommandContext(t.Context(), program, args...)
	command.Env = append(os.Environ(), "PYTHONPATH=../sdk/python")
	if output, err := command.CombinedOutput(); err != nil {
		t.Fatalf("%s: %v\n%s", program, err, output)
	}
}
