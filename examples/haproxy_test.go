//go:build examples

package examples

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"os"
	"regexp"
	"strings"
	"sync/atomic"
	"testing"

	"github.com/risknet/risknet/internal/testkit/installed"
)

// The states of a node, from worst to best.
const (
	nodeIsAlive int32 = iota
	nodeIsReady
	nodeIsCurrent
)

// startProbedMock answers the probes by its state, and any other request with its name.
func startProbedMock(t *testing.T, name string, state *atomic.Int32) (address string) {
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if state.Load() < map[string]int32{"/readyz": nodeIsReady, "/readyz?current": nodeIsCurrent}[r.RequestURI] {
			w.WriteHeader(http.StatusServiceUnavailable)
		}
		_, _ = io.WriteString(w, name)
	}))
	t.Cleanup(server.Close)
	return server.Listener.Addr().String()
}

// The caller keeps its connection for as long as HAProxy lets it.
func TestHAProxyMovesOpenConnectionsToTheBetterNode(t *testing.T) {
	installed.Require(t, "haproxy")
	page, err := os.ReadFile("../docs/deploy/firewall.md")
	must(t, err)
	address := freeAddress(t)
	recipe := regexp.MustCompile("(?s)```haproxy.*?\n(.*?)```").FindStringSubmatch(string(page))[1]
	recipe = strings.NewReplacer("bind :7003", "bind "+address, "port 7005 inter 1s", "inter 50ms").Replace(recipe)
	var states [2]atomic.Int32
	for i, example := range []string{"10.1.0.4:7003", "10.1.0.5:7003"} {
		recipe = strings.ReplaceAll(recipe, example, startProbedMock(t, fmt.Sprint(i), &states[i]))
	}
	n := &network{t: t, dir: t.TempDir()}
	must(t, os.WriteFile(n.path("haproxy.cfg"), []byte(recipe), 0o600))
	n.serve(t, address, "haproxy", "-db", "-f", "haproxy.cfg")

	caller := &http.Client{Transport: &http.Transport{}}
	defer caller.CloseIdleConnections()
	for _, step := range [][2]int32{
		{nodeIsCurrent, nodeIsReady}, {nodeIsReady, nodeIsCurrent}, {nodeIsReady, nodeIsAlive},
		{nodeIsReady, nodeIsCurrent}, {nodeIsAlive, nodeIsAlive}, {nodeIsAlive, nodeIsReady},
		{nodeIsCurrent, nodeIsReady},
	} {
		states[0].Store(step[0])
		states[1].Store(step[1])
		want := "0"
		if step[1] > step[0] {
			want = "1"
		}
		eventually(t, func() (string, bool) {
			response, err := caller.Get("http://" + address)
			if err != nil {
				return err.Error(), false
			}
			defer response.Body.Close()
			name, _ := io.ReadAll(response.Body)
			return fmt.Sprintf("in the states %v, node %s answers", step, name), string(name) == want
		})
	}
}
