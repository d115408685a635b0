// Package installed decides what a test does if a program that it starts is missing. On a developer's
// machine the test is skipped. With CI=true it fails, because a skipped test would look like a passed one.
//
// A plain "go test" must pass with nothing but Go, also with CI=true. So a test that needs a program
// belongs behind a build tag that .ci/run passes, and .ci/languages must install the program.
//
// Such a test needs a build tag from .ci/steps, and its program's Debian package belongs in .ci/languages.
package installed

import (
	"fmt"
	"os"
	"os/exec"
	"strconv"
	"strings"
	"testing"
)

// IsMandatory reports whether a missing program is a failure.
func IsMandatory() bool {
	isCI, err := strconv.ParseBool(os.Getenv("CI"))
	return err == nil && isCI
}

// Require ends the test if one of the programs is missing. A name with a slash is the path of a file
// or directory, such as a library. Other names are looked up in PATH.
func Require(t testing.TB, programs ...string) {
	t.Helper()
	for _, program := range programs {
		if err := find(program); err != nil {
			SkipOrFail(t, err)
		}
	}
}

// SkipOrFail ends a test that lacks a program. It is for programs that [Require] cannot look up, such
// as an earlier release.
func SkipOrFail(t testing.TB, reason error) {
	t.Helper()
	if IsMandatory() {
		t.Fatalf("with CI=true, no test is skipped for lack of a program: %v", reason)
	}
	t.Skip(reason)
}

// ScriptCondition evaluates the condition in a testscript line such as "[missing:openssl] skip".
// Unlike the built-in "[!exec:openssl]", it fails the script if the program is missing and mandatory.
func ScriptCondition(condition string) (bool, error) {
	program, isKnown := strings.CutPrefix(condition, "missing:")
	if !isKnown {
		return false, fmt.Errorf("unknown condition %q; write missing:PROGRAM", condition)
	}
	err := find(program)
	if err != nil && IsMandatory() {
		return false, err
	}
	return err != nil, nil
}

func find(program string) error {
	var err error
	if strings.Contains(program, "/") {
		_, err = os.Stat(program)
	} else {
		_, err = exec.LookPath(program)
	}
	if err != nil {
		return fmt.Errorf("%w; .ci/languages and .ci/libraries install what tests need", err)
	}
	return nil
}
