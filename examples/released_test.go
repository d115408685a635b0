//go:build examples

package examples

import (
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"testing"

	"github.com/risknet/risknet/internal/testkit/installed"
	"github.com/risknet/risknet/internal/testkit/publicnames"
)

const starterJars = "../sdk/java/spring-boot-starter/target/lib" // .ci/libraries copies them

func TestReleasedNamesOfTheLibrariesStillExist(t *testing.T) {
	for file, library := range map[string]struct {
		list         func(dir string) ([]string, error)
		dir          string
		requirements []string
	}{
		publicnames.JavaFile:   {publicnames.Java, "../sdk/java", []string{"javac", starterJars}},
		publicnames.SpringFile: {publicnames.Spring, "../sdk/java", []string{"javac", starterJars}},
		publicnames.PythonFile: {publicnames.Python, "../sdk/python", []string{"python3"}},
	} {
		t.Run(file, func(t *testing.T) {
			installed.Require(t, library.requirements...)
			current, err := library.list(library.dir)
			must(t, err)
			problems, err := publicnames.CompareWithReleases("..", file, current)
			must(t, err)
			for _, problem := range problems {
				t.Error(problem)
			}
		})
	}
}

// sourceChange is a declaration in two versions of a library, with a part of the problem that the
// change must cause. A compatible change has no problem.
type sourceChange struct{ before, after, problem string }

// The key of each change is the name of its class.
var javaChanges = map[string]sourceChange{
	"RemovedMethod":  {"class X { public void m() {} }", "class X {}", "m()"},
	"HiddenMethod":   {"class X { public void m() {} }", "class X { protected void m() {} }", "m()"},
	"RemovedHook":    {"class X { protected void m() {} }", "class X {}", "protected m()"},
	"OtherParameter": {"class X { public X(int a) {} }", "class X { public X(long a) {} }", "new(int)"},
	"OtherResult":    {"interface X { List<String> m(); }", "interface X { List<Long> m(); }", "String"},
	"NewException":   {"interface X { void m(); }", "interface X { void m() throws Exception; }", "m()"},
	"NoLongerStatic": {"class X { public static int f; }", "class X { public int f; }", "static f"},
	"FinalClass":     {"class X {}", "final class X {}", "can be extended"},
	"FinalMethod":    {"class X { public void m() {} }", "class X { public final void m() {} }", "to override"},
	"LostInterface":  {"class X implements Cloneable {}", "class X {}", "Cloneable"},
	"RenamedValue":   {"enum X { A }", "enum X { B }", "static A"},
	"NewAbstract":    {"interface X {}", "interface X { void m(); }", "new demand"},

	"NewOverload":    {"class X { public X() {} }", "class X { public X() {} public X(int a) {} }", ""},
	"NewValue":       {"enum X { A }", "enum X { A, B }", ""},
	"NewDefault":     {"interface X { void m(); }", "interface X { void m(); default void n() {} }", ""},
	"NoLongerFinal":  {"final class X {}", "class X {}", ""},
	"RemovedPrivate": {"class X { private int f; void m() {} }", "class X {}", ""},
}

func TestOnlyIncompatibleChangesOfJavaAreDetected(t *testing.T) {
	installed.Require(t, "javac")
	testChanges(t, javaChanges, func(declarations map[string]string) ([]string, error) {
		dir := t.TempDir()
		must(t, os.MkdirAll(filepath.Join(dir, "spring-boot-starter/target/classes"), 0o700))
		javac := exec.Command("javac", "-J"+quickJVM, "-d", filepath.Join(dir, "client/target/classes"))
		for name, declaration := range declarations {
			path := filepath.Join(dir, name+".java")
			must(t, os.WriteFile(path, []byte("import java.util.List; public "+declaration), 0o600))
			javac.Args = append(javac.Args, path)
		}
		if output, err := javac.CombinedOutput(); err != nil {
			t.Fatalf("%v\n%s", err, output)
		}
		return publicnames.Java(dir)
	})
}

var pythonChanges = map[string]sourceChange{
	"RemovedName":      {"X = 1", "", "RemovedName"},
	"RenamedParameter": {"def X(a): ...", "def X(b): ...", "takes a by name"},
	"OtherOrder":       {"def X(a, b): ...", "def X(b, a): ...", "takes a at position 1"},
	"OnlyByName":       {"def X(a): ...", "def X(*, a): ...", "takes a at position 1"},
	"LostDefault":      {"def X(a=1): ...", "def X(a): ...", "new demand"},
	"NewRequired":      {"def X(): ...", "def X(*, a): ...", "new demand"},
	"NarrowerType":     {"def X(a: int | str): ...", "def X(a: int): ...", "takes a as str"},
	"NowAsync":         {"def X(): ...", "async def X(): ...", "is callable"},
	"RemovedWord":      {"X = Literal['a', 'b']", "X = Literal['a']", "allows 'b'"},
	"OtherValue":       {"class X(Enum): A = 'a'", "class X(Enum): A = 'b'", "A = 'a'"},
	"RemovedField":     {"@dataclass\nclass X: a: int = 0", "@dataclass\nclass X: ...", "RemovedField.a"},
	"RemovedAttribute": {"class X:\n def __init__(self): self.a = 1", "class X:\n def __init__(self): ...", ".a"},
	"NowAProperty":     {"class X:\n def m(self): ...", "class X:\n @property\n def m(self): ...", "m is callable"},

	"NewName":        {"", "def X(a): ...", ""},
	"NewOptional":    {"def X(a): ...", "def X(a, b=1): ...", ""},
	"NewDefault":     {"def X(a): ...", "def X(a=1): ...", ""},
	"WiderType":      {"def X(a: int): ...", "def X(a: int | None): ...", ""},
	"NewWord":        {"X = Literal['a']", "X = Literal['a', 'b']", ""},
	"NewValue":       {"class X(Enum): A = 1", "class X(Enum): A = 1; B = 2", ""},
	"NewField":       {"@dataclass\nclass X: a: int", "@dataclass\nclass X: a: int; b: int = 0", ""},
	"RemovedPrivate": {"class X:\n def _m(self): ...", "class X: ...", ""},
}

func TestOnlyIncompatibleChangesOfPythonAreDetected(t *testing.T) {
	installed.Require(t, "python3")
	testChanges(t, pythonChanges, func(declarations map[string]string) ([]string, error) {
		source := "from dataclasses import dataclass\nfrom enum import Enum\nfrom typing import Literal\n__all__ = []\n"
		for name, declaration := range declarations {
			if declaration != "" {
				source += declaration + "\n__all__.append('" + name + "')\n"
			}
		}
		dir := t.TempDir()
		must(t, os.WriteFile(filepath.Join(dir, "risknet.py"), []byte(source), 0o600))
		return publicnames.Python(dir)
	})
}

// testChanges makes all changes in one library, because a compiler is slow to start. list gets the
// declarations by name, with that name in the place of X.
func testChanges(t *testing.T, changes map[string]sourceChange, list func(map[string]string) ([]string, error)) {
	before, after := map[string]string{}, map[string]string{}
	for name, change := range changes {
		before[name] = strings.ReplaceAll(change.before, "X", name)
		after[name] = strings.ReplaceAll(change.after, "X", name)
	}
	released, err := list(before)
	must(t, err)
	current, err := list(after)
	must(t, err)
	for name, change := range changes {
		problems := slices.DeleteFunc(publicnames.Compare(released, current), func(problem string) bool {
			return !strings.Contains(problem, name)
		})
		got := strings.Join(problems, "\n")
		if (got == "") != (change.problem == "") || !strings.Contains(got, change.problem) {
			t.Errorf("%s: got the problems %q, want %q", name, problems, change.problem)
		}
	}
}
