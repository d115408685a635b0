package risk

import (
	"errors"
	"runtime"
	"slices"
	"sync"
	"sync/atomic"

	"pgregory.net/rapid"
)

// callPath holds the return addresses from a method of the state up to [Step].
type callPath [32]uintptr

// faultedPaths holds each callPath on which a storage error has been injected.
var faultedPaths sync.Map

// tracedSteps maps a test's name to an *atomic.Int32.
var tracedSteps sync.Map

// These limits keep the large tests and the property tests quick.
const (
	maxFaultedRecords = 100
	maxTracedSteps    = 400 // per test
)

// stepWithFaults is [Step] for all tests of commands. Whenever a command reads or writes on a new call path, it is
// repeated on a copy of the state in which just that call fails. Step must then return the error. If it went on,
// this node would compute another root than the others.
func stepWithFaults(t rapid.TB, st *memState, e *Entry, leaf uint64, recorded []Outcome) (Result, error) {
	steps, _ := tracedSteps.LoadOrStore(t.Name(), new(atomic.Int32))
	if len(st.records) > maxFaultedRecords || st.failAt != 0 || steps.(*atomic.Int32).Add(1) > maxTracedSteps {
		return Step(st, e, leaf, recorded)
	}
	st.calls = 0
	before := st.clone()
	var stack [128]uintptr
	outerFrames := runtime.Callers(1, stack[:])
	newPaths := map[int]callPath{}
	st.onCall = func() {
		var path callPath
		copy(path[:], stack[:runtime.Callers(3, stack[:])-outerFrames])
		if _, isKnown := faultedPaths.Load(path); !isKnown {
			faultedPaths.Store(path, true)
			newPaths[st.calls] = path
		}
	}
	result, err := Step(st, e, leaf, recorded)
	st.onCall = nil
	for call, path := range newPaths {
		faulty := before.clone()
		faulty.failAt = call
		if _, err := Step(faulty, e, leaf, recorded); !errors.Is(err, errBroken) {
			t.Fatalf("Step returns %v after a storage error in %v", err, path.functions())
		}
	}
	return result, err
}

func (p callPath) functions() (names []string) {
	frames := runtime.CallersFrames(slices.DeleteFunc(p[:], func(pc uintptr) bool { return pc == 0 }))
	for hasMore := true; hasMore; {
		var frame runtime.Frame
		frame, hasMore = frames.Next()
		names = append(names, frame.Function)
	}
	return names
}
