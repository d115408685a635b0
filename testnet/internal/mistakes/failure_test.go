package mistakes

import (
	"fmt"
	"time"
)

// failure ends a sequence. It is thrown by panic, because a failure of testing.T could not be shrunk.
type failure struct {
	rule string // the invariant, or what the test was doing
	err  error
}

func (f *failure) Error() string { return f.rule + ": " + f.err.Error() }

func failf(rule, format string, args ...any) { panic(failure{rule, fmt.Errorf(format, args...)}) }

func mustSucceed(err error) {
	if err != nil {
		panic(failure{"a call succeeds", err})
	}
}

func must[T any](value T, err error) T {
	mustSucceed(err)
	return value
}

// eventually fails if verify returns errors for longer than patience.
func eventually(rule string, patience time.Duration, verify func() error) {
	start := time.Now()
	for pause := 20 * time.Millisecond; ; pause = min(2*pause, 2*time.Second) {
		err := verify()
		if err == nil {
			return
		}
		if time.Since(start) > patience {
			panic(failure{rule, err})
		}
		time.Sleep(pause)
	}
}

// catchFailure returns the failure that run throws, or nil.
func catchFailure(run func()) (caught *failure) {
	defer func() {
		thrown := recover()
		if f, isFailure := thrown.(failure); isFailure {
			caught = &f
		} else if thrown != nil {
			panic(thrown)
		}
	}()
	run()
	return nil
}
