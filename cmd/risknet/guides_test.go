//go:build guides

package main

import (
	"os/exec"
	"strings"
	"testing"
)

// Slow tests need the build tag "guides". The gate runs TestLongScripts, and ".ci/run commands" the others.

// TestLongScripts runs the scripts that start a network, except the few in TestScripts.
func TestLongScripts(t *testing.T) { runScripts(t, "testdata/script/long") }

func TestAwaitEndsAtTheFirstOutputThatFits(t *testing.T) {
	t.Parallel()
	// Each attempt prints its number on both streams. The first two fail.
	const attempt = `echo >> attempts; n=$(grep -c '' attempts); echo "out $n"; echo "err $n" >&2; test "$n" -gt 2`
	for flags, want := range map[string]string{
		"":                                "out 3\n",
		"--may-fail":                      "out 1\n",
		"--for [14]":                      "out 4\n",
		"--may-fail --for err.1|out.2":    "out 2\n",
		"--may-fail --gone 1":             "out 2\n",
		"--gone 3":                        "out 4\n",
		"--stderr --may-fail --for err.2": "out 2\nerr 2\n",
	} {
		t.Run(flags, func(t *testing.T) {
			t.Parallel()
			cmd := exec.Command("await", append(strings.Fields(flags), "sh", "-c", attempt)...)
			cmd.Dir = t.TempDir()
			cmd.Env = append(cmd.Environ(), "SECONDS=1000") // an inherited clock must not use up the timeout
			if got, err := cmd.Output(); err != nil || string(got) != want {
				t.Errorf("got %q, %v; want %q", got, err, want)
			}
		})
	}
}
