package node

import (
	"context"
	"maps"
	"testing"
	"testing/synctest"
	"time"
)

func TestSpareThreadsOutlastTheGapsOfAJob(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		defer cancel()
		start, changes := time.Now(), map[time.Duration]bool{}
		hasWork := func() bool { // in every other second, from the tenth to the twentieth
			second := time.Since(start) / time.Second
			return 10 <= second && second <= 20 && second%2 == 0
		}
		followWork(ctx, hasWork, func(hasSpare bool) { changes[time.Since(start).Round(time.Second)] = hasSpare })
		if want := map[time.Duration]bool{10 * time.Second: true, 23 * time.Second: false}; !maps.Equal(changes, want) {
			t.Errorf("got the changes %v, want %v", changes, want)
		}
	})
}
