package installed

import (
	"runtime"
	"testing"
)

type outcome string

const (
	ran     outcome = "ran"
	skipped outcome = "skipped"
	failed  outcome = "failed"
)

// recordedTest records how a test ends.
type recordedTest struct {
	testing.TB
	ended chan outcome
}

func (r recordedTest) Skip(...any)           { r.end(skipped) }
func (r recordedTest) Fatalf(string, ...any) { r.end(failed) }

func (r recordedTest) end(how outcome) {
	r.ended <- how
	runtime.Goexit()
}

func outcomeOfTest(t *testing.T, program string) outcome {
	test := recordedTest{TB: t, ended: make(chan outcome)}
	go func() {
		Require(test, program)
		test.end(ran)
	}()
	return <-test.ended
}

func outcomeOfScript(program string) outcome {
	isMissing, err := ScriptCondition("missing:" + program)
	switch {
	case err != nil:
		return failed
	case isMissing:
		return skipped
	default:
		return ran
	}
}

func TestMissingProgramFailsOnlyInCI(t *testing.T) {
	t.Setenv("PATH", t.TempDir())
	for name, c := range map[string]struct {
		ci, program string
		want        outcome
	}{
		"a developer lacks a program": {"", "openssl", skipped},
		"CI is turned off":            {"false", "openssl", skipped},
		"CI lacks a program":          {"true", "openssl", failed},
		"CI lacks a file":             {"true", "./library.jar", failed},
		"CI has the file":             {"true", "./installed.go", ran},
	} {
		t.Run(name, func(t *testing.T) {
			t.Setenv("CI", c.ci)
			if got := outcomeOfTest(t, c.program); got != c.want {
				t.Errorf("a test: got %s, want %s", got, c.want)
			}
			if got := outcomeOfScript(c.program); got != c.want {
				t.Errorf("a script: got %s, want %s", got, c.want)
			}
		})
	}
}

func TestMisspelledConditionFailsTheScript(t *testing.T) {
	if _, err := ScriptCondition("mising:openssl"); err == nil {
		t.Error("an unknown condition was accepted")
	}
}
