package check

import (
	"errors"
	"testing"
)

func TestStateIsRefusedWithoutEnoughMemory(t *testing.T) {
	smallSource, largeSource, errNoMemory := newTestSource(), newTestSource(), errors.New("there is no memory")
	smallSource.list(keysFrom(0, 1)...)
	largeSource.list(keysFrom(0, keysPerMemoryCheck)...)
	c := newChecker(t, smallSource, smallSource.last, Config{Room: func(int) error { return errNoMemory }})
	if err := c.Reset(t.Context(), largeSource, Batch{Version: largeSource.last}); !errors.Is(err, errNoMemory) {
		t.Fatalf("Reset: got %v, want errNoMemory", err)
	}
	freshChecker, err := New(Config{Room: func(int) error { return errNoMemory }})
	if err != nil {
		t.Fatal(err)
	}
	freshChecker.Begin(largeSource, Batch{Version: largeSource.last})
	if err := freshChecker.Rebuild(t.Context()); !errors.Is(err, errNoMemory) {
		t.Errorf("Rebuild: got %v, want errNoMemory", err)
	}
	if !mustCheck(t, c, queryFor(keysFrom(0, 1)[0])).Listed || c.Stats().Tokens != 1 {
		t.Errorf("got stats %+v after the failed Reset, want the previous state with 1 token", c.Stats())
	}
}
