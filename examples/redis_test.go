//go:build examples

package examples

import (
	"os/exec"
	"path/filepath"
	"strings"
	"testing"
)

// A program that queries a Redis set should need only a new address to query a node. Each client
// connects with its default settings, plus TLS if the node requires it.
func TestRedisClientsWorkWithDefaults(t *testing.T) {
	n := startNetwork(t)
	n.report("ip", "203.0.113.9")
	n.issueCertificate("teller")
	n.replaceSetting("n3", "plain: true", "plain: false")
	const scripts = "testdata/redis/"
	for _, client := range [][]string{
		{"node", "node-redis.mjs", scripts + "node_modules/redis"},
		{"node", "ioredis.mjs", scripts + "node_modules/ioredis"},
		{"/usr/bin/python3", "redis-py.py", "/usr/lib/python3/dist-packages/redis"},
	} {
		t.Run(client[1], func(t *testing.T) {
			requireInstalled(t, client[0], client[2])
			script, err := filepath.Abs(scripts + client[1])
			if err != nil {
				t.Fatal(err)
			}
			for _, args := range [][]string{{"redis://" + n.nodes[1].Resp}, {"rediss://" + n.nodes[2].Resp, "teller"}} {
				cmd := exec.CommandContext(t.Context(), client[0], append([]string{script}, args...)...)
				cmd.Dir = n.dir
				out, err := cmd.CombinedOutput()
				if want := "one 1\nmany 1 0\ntransaction 1 0\ncheck step_up\n"; err != nil || !strings.HasSuffix(string(out), want) {
					t.Errorf("%s: %v\n%s", args, err, out)
				}
			}
		})
	}
}
