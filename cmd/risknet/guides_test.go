//go:build guides

package main

import "testing"

// Slow tests need the build tag "guides". .ci/run runs them before a change lands.

// TestLongScripts runs the scripts that start a network, except the few in TestScripts.
func TestLongScripts(t *testing.T) { runScripts(t, "testdata/script/long") }
