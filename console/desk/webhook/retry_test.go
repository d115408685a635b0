package webhook

import (
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"path/filepath"
	"slices"
	"sync/atomic"
	"testing"
	"time"
)

// minutesOfPosts returns the minutes of an hour in which a relay gets a message. An item begins to wait at each arrival.
func minutesOfPosts(t *testing.T, reply string, arrivals ...int) (minutes []int) {
	t.Helper()
	var isPosted atomic.Bool
	relay := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		isPosted.Store(true)
		_, _ = io.WriteString(w, reply)
	}))
	defer relay.Close()
	p := &Poster{Config: Config{URLFile: filepath.Join(t.TempDir(), "url"), Body: `{"text":"{{text}}"}`}}
	if err := os.WriteFile(p.URLFile, []byte(relay.URL), 0o600); err != nil {
		t.Fatal(err)
	}
	var waiting []Item
	for minute := range 60 {
		now := time.Unix(1_790_000_000, 0).Add(time.Duration(minute) * time.Minute)
		if slices.Contains(arrivals, minute) {
			waiting = append(waiting, Item{key: now.String(), kind: urgentKinds["hold_asked"].kind})
		}
		p.Announce(t.Context(), waiting, now)
		if isPosted.Swap(false) {
			minutes = append(minutes, minute)
		}
	}
	return minutes
}

func TestRetriesBackOff(t *testing.T) {
	for name, tc := range map[string]struct {
		reply          string
		arrivals, want []int
	}{
		"an unfamiliar reply needs no retry": {`{"code":"0000"}`, []int{0}, []int{0}},
		"the pause doubles":                  {`{"errcode":45009}`, []int{0}, []int{0, 1, 3, 7, 15, 30, 45}},
		"a new item does not wait":           {`{"errcode":45009}`, []int{0, 55}, []int{0, 1, 3, 7, 15, 30, 45, 55, 56, 58}},
	} {
		if got := minutesOfPosts(t, tc.reply, tc.arrivals...); !slices.Equal(got, tc.want) {
			t.Errorf("%s: got posts in the minutes %v, want %v", name, got, tc.want)
		}
	}
}
