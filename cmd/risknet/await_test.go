package main

import (
	"regexp"
	"testing"
)

// sleepsOnPurpose counts the places in which a script needs time to pass, and waits for no condition.
var sleepsOnPurpose = map[string]int{
	"testdata/script/audit.txtar":           1, // a time with whole seconds must lie between two commands
	"testdata/script/long/backupkill.txtar": 4, // processes are killed at different moments
	"testdata/script/long/friday.txtar":     1, // two imports must not count as one
	"testdata/script/long/holdfile.txtar":   1, // a stream must outlive the timeout of a call
}

var callsSleep = regexp.MustCompile(`\bsleep [$\d]`)

func TestNoScriptWaitsWithSleep(t *testing.T) {
	for name, text := range readScripts(t) {
		if got, want := len(callsSleep.FindAllString(text, -1)), sleepsOnPurpose[name]; got != want {
			t.Errorf("%s sleeps in %d places, want %d; wait for a condition with testdata/bin/await", name, got, want)
		}
	}
}
