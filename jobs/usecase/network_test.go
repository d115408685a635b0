package usecase_test

import (
	"log/slog"
	"os"
	"testing"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/sys/timelimit"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/internal/testkit/quicktests"
	"github.com/risknet/risknet/rules/industry"
	"github.com/risknet/risknet/testnet"
)

func TestMain(m *testing.M) {
	timelimit.Extend()
	os.Exit(quicktests.New(m).Run())
}

// network has real nodes in the test's process. Its profiles are hub, member-1 and so on, and auditor.
type network struct {
	*testnet.Local
	t *testing.T
}

// startNetwork starts nodes that stop with the test. Each function may change the options.
func startNetwork(t *testing.T, nodes int, changes ...func(*testnet.Options)) *network {
	t.Helper()
	options := testnet.Options{Dir: t.TempDir(), Nodes: nodes, Voters: 1, Rules: industry.Source, Now: time.Now()}
	for _, change := range changes {
		change(&options)
	}
	local, err := testnet.NewLocal(t.Context(), options, slog.New(slog.DiscardHandler))
	if local != nil {
		t.Cleanup(func() {
			if err := local.Stop(); err != nil {
				t.Errorf("stop: %v", err)
			}
		})
	}
	must(t, err)
	return &network{local, t}
}

// connect returns a client of the profile's own node.
func (n *network) connect(profile string) *client.Client {
	n.t.Helper()
	c, err := n.Client(profile, "")
	must(n.t, err)
	n.t.Cleanup(c.Close)
	return c
}

func (n *network) author(c *client.Client) *client.Author {
	n.t.Helper()
	author, err := c.Author(n.t.Context())
	must(n.t, err)
	return author
}

// awaitSync waits until all nodes have the longest ledger.
func (n *network) awaitSync() {
	n.t.Helper()
	var longest uint64
	for _, planned := range n.Plan.Nodes {
		longest = max(longest, n.Node(planned.Name).Head().Size)
	}
	for _, planned := range n.Plan.Nodes {
		await.Condition(n.t, planned.Name+" has caught up", func() bool { return n.Node(planned.Name).Head().Size >= longest })
	}
}

func must(t *testing.T, err error) {
	t.Helper()
	if err != nil {
		t.Fatal(err)
	}
}
