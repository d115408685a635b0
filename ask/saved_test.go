package ask

import (
	"os"
	"path/filepath"
	"slices"
	"testing"
	"testing/synctest"
)

const threeNodeRecords = `{"nodes":[{"institution":"acme","http":"127.0.0.1:1"},{"institution":"acme","http":"127.0.0.1:2"},{"institution":"hub","http":"127.0.0.1:3"}]}`

// openProfile is like [Open], but connects through the test network.
func (network *testNetwork) openProfile(path string) *Client {
	network.t.Helper()
	config, err := readProfile(path)
	if err != nil {
		network.t.Fatal(err)
	}
	config.dial = network.newConfig().dial
	return network.newClient(config)
}

// writeProfile writes a profile that points to the first node.
func (network *testNetwork) writeProfile() (path string) {
	network.t.Helper()
	path = filepath.Join(filepath.Dir(network.newConfig().CA), "profile.yaml")
	if err := os.WriteFile(path, []byte("http: 127.0.0.1:1\nca: ca.pem\ncertificate: tls.pem\nkey: tls.key\n"), 0o600); err != nil {
		network.t.Fatal(err)
	}
	return path
}

func TestFailoverToSavedNodes(t *testing.T) {
	runWithNodes(t, 2, func(t *testing.T, network *testNetwork) {
		network.nodes[0].nonCheckResponse, network.nodes[1].nonCheckResponse = threeNodeRecords, threeNodeRecords
		path := network.writeProfile()
		network.openProfile(path).Close()
		network.net.Refuse(hostName(0))
		network.net.Reset(hostName(0))
		c := network.openProfile(path)
		if answer, elapsed, err := checkPayment(t.Context(), c); err != nil || !answer.Authorize() || elapsed != 0 {
			t.Errorf("got %+v, %v after %s", answer, err, elapsed)
		}
		if got := c.Nodes(); !slices.Equal(got, []string{"127.0.0.1:1", "127.0.0.1:2"}) {
			t.Errorf("got nodes %q", got)
		}
	})
}

// The cache file may be outdated or corrupt.
func TestDiscoveryReplacesSavedNodes(t *testing.T) {
	for name, text := range map[string]string{"a node that has left": "127.0.0.1:9\n", "no addresses": "\x00 http://x {", "empty": ""} {
		t.Run(name, func(t *testing.T) {
			runWithNodes(t, 2, func(t *testing.T, network *testNetwork) {
				network.nodes[0].nonCheckResponse = threeNodeRecords
				path := network.writeProfile()
				if err := os.WriteFile(path+".nodes", []byte(text), 0o600); err != nil {
					t.Fatal(err)
				}
				c := network.openProfile(path)
				synctest.Wait()
				if got := c.Nodes(); !slices.Equal(got, []string{"127.0.0.1:1", "127.0.0.1:2"}) {
					t.Errorf("got nodes %q", got)
				}
				if saved, err := os.ReadFile(path + ".nodes"); string(saved) != "127.0.0.1:2\n" {
					t.Errorf("saved %q, %v", saved, err)
				}
			})
		})
	}
}

func TestUnwritableNodesFileIsIgnored(t *testing.T) {
	runWithNodes(t, 2, func(t *testing.T, network *testNetwork) {
		network.nodes[0].nonCheckResponse = threeNodeRecords
		path := network.writeProfile()
		if err := os.Mkdir(path+".nodes", 0o700); err != nil { // a directory here stops even root from writing the file
			t.Fatal(err)
		}
		if answer, _, err := checkPayment(t.Context(), network.openProfile(path)); err != nil || !answer.Authorize() {
			t.Errorf("got %+v, %v", answer, err)
		}
	})
}
