package try

import (
	"bytes"
	"context"
	"log/slog"
	"net/http"
	"net/http/cookiejar"
	"regexp"
	"testing"
	"time"

	"github.com/risknet/risknet/testnet"
)

// channelWriter sends each write to a channel.
type channelWriter chan string

func (w channelWriter) Write(p []byte) (int, error) {
	w <- string(bytes.Clone(p))
	return len(p), nil
}

func TestDemoPrintsAConsoleLinkForEachInstitution(t *testing.T) {
	t.Setenv("LC_ALL", "C")
	network, err := testnet.NewLocal(t.Context(), testnet.Options{Dir: t.TempDir(), Nodes: 1, Now: time.Now()}, slog.New(slog.DiscardHandler))
	if err != nil {
		t.Fatal(err)
	}
	defer func() { _ = network.Stop() }()
	ctx, cancel := context.WithCancel(t.Context())
	defer cancel()
	output, done := make(channelWriter), make(chan error, 1)
	go func() { done <- openConsoles(ctx, output, network.Plan.Profiles, 1) }()
	text := ""
	select {
	case text = <-output:
	case err := <-done:
		t.Fatal(err)
	}
	links := regexp.MustCompile(`(?m)^ *(See what the network did for the acquirer|hub|auditor): (http://127\.0\.0\.1:\S+)$`).FindAllStringSubmatch(text, -1)
	if len(links) != 3 {
		t.Fatalf("want 3 console links, got:\n%s", text)
	}
	for _, link := range links {
		if got := fetchStatus(t, link[2]); got != http.StatusOK {
			t.Errorf("link of the %s: got status %d, want 200", link[1], got)
		}
		if got := fetchStatus(t, link[2]); got != http.StatusForbidden {
			t.Errorf("got status %d on second use of the %s link, want 403", got, link[1])
		}
	}
	cancel()
	if err := <-done; err != nil {
		t.Error(err)
	}
}

// fetchStatus opens a link in a fresh browser session and returns the HTTP status.
func fetchStatus(t *testing.T, link string) int {
	t.Helper()
	jar, err := cookiejar.New(nil)
	if err != nil {
		t.Fatal(err)
	}
	browser := http.Client{Jar: jar, Transport: &http.Transport{DisableKeepAlives: true}}
	resp, err := browser.Get(link)
	if err != nil {
		t.Fatal(err)
	}
	defer resp.Body.Close()
	return resp.StatusCode
}
