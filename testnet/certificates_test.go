//go:build guides

package testnet

import (
	"crypto/tls"
	"errors"
	"log/slog"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/risk"
)

// ports returns the node's addresses by the names of their ports.
func (p *PlannedNode) ports() map[string]string {
	return map[string]string{"raft": p.Raft, "api": p.API, "http": p.HTTP}
}

// certificateSerial returns the serial number of the certificate that the server at address
// presents.
func (c *caller) certificateSerial(address string) string {
	c.t.Helper()
	conn, err := tls.Dial("tcp", address, c.config)
	if err != nil {
		c.t.Fatal(err)
	}
	defer conn.Close()
	return conn.ConnectionState().PeerCertificates[0].SerialNumber.String()
}

// eventually polls a condition until it is true.
func (n *network) eventually(description string, condition func() bool) {
	n.t.Helper()
	await.Condition(n.t, description, condition)
}

func TestRunningNodeUsesNewCertificateAtAllPorts(t *testing.T) {
	n := start(t, 2, 1)
	c := n.caller("n2", identity.RoleNode, "hub", "n1")
	before := map[string]string{}
	for port, address := range c.target.ports() {
		before[port] = c.certificateSerial(address)
	}
	cert, key, err := n.authority().Issue(identity.Identity{Network: n.Plan.Network, Institution: "member-1", Role: identity.RoleNode, Name: "n2"},
		[]string{"127.0.0.1", "localhost"}, time.Now().Add(time.Minute))
	err = errors.Join(err, os.WriteFile(filepath.Join(c.target.Dir, "tls.key"), key, 0o600), os.WriteFile(filepath.Join(c.target.Dir, "tls.pem"), cert, 0o600))
	if err != nil {
		t.Fatal(err)
	}
	for port, address := range c.target.ports() {
		n.eventually(port+" shows the new certificate", func() bool { return c.certificateSerial(address) != before[port] })
	}
	if err := n.Node("n2").Ready(); err != nil {
		t.Errorf("the node is not ready any more: %v", err)
	}
	rows, err := n.client("hub", "n1").Status(n.ctx)
	if err != nil || len(rows) != 2 || rows[1].CertificateExpiresAtMs <= rows[0].CertificateExpiresAtMs {
		t.Errorf("cluster status: %v, %v; want n2's certificate to expire after n1's", rows, err)
	}
}

// All of these certificates come from the network's CA. Each names either a role without
// permissions or another network.
func TestCertificateWithoutRoleIsRefusedAtEachPort(t *testing.T) {
	n := start(t, 1, 1)
	wantRefused := func(network, role string) {
		c := n.callerWithIdentity("n1", identity.Identity{Network: network, Institution: "hub", Role: role, Name: "n1"})
		for _, endpoint := range []string{"raft", "/risknet.v1.Registry/Network", "GET /livez"} {
			if err := c.try(n.ctx, endpoint); err == nil {
				t.Errorf("%s of network %s is let in at %s", role, network, endpoint)
			}
		}
	}
	wantRefused(n.Plan.Network, "inviter")
	wantRefused(n.Plan.Network, "admin")
	wantRefused("elsewhere", identity.RoleNode)
	wantRefused("elsewhere", identity.RoleHub)
}

// A removed node gets no more updates, so it may not know of its removal. Even so, it must not be
// able to restart the network alone with node.Recover.
func TestRemovedNodeCannotRecoverNetwork(t *testing.T) {
	n := start(t, 3, 1)
	planned, err := n.planned("n3")
	n.must(err)
	cfg, err := config.Load(planned.Config)
	n.must(err)
	n.must(n.Kill("n3"))
	_, err = n.author(hubName).Do(n.ctx, &risk.RemoveNode{Node: planned.ID}, nil, nil)
	n.must(err)
	n.awaitNodeSize("n2", n.Node("n1").Head().Size)
	info, err := node.Recover(n.ctx, cfg, node.RecoverOptions{}, slog.New(slog.DiscardHandler))
	if err == nil || !strings.Contains(err.Error(), "this node has left") || info.Asked.Refused != 2 {
		t.Errorf("asked %+v, %v", info.Asked, err)
	}
}

// The Witness RPC tells a node how far its log had reached when a peer last saw it.
func TestNodeMayAskPeersOnlyAboutItself(t *testing.T) {
	n := start(t, 2, 1)
	ask := func(institution, name, about string) error {
		planned, err := n.planned(about)
		if err != nil {
			t.Fatal(err)
		}
		c := n.caller("n1", identity.RoleNode, institution, name)
		_, err = apiv1.NewPeersClient(c.conn).Witness(n.ctx, &apiv1.WitnessRequest{Node: planned.ID.String()})
		return err
	}
	if err := ask("member-1", "n2", "n2"); err != nil {
		t.Errorf("n2 asks about n2: %v", err)
	}
	for name, err := range map[string]error{"n2 asks about n1": ask("member-1", "n2", "n1"), "n2 of another institution": ask("hub", "n2", "n2")} {
		if status.Code(err) != codes.PermissionDenied {
			t.Errorf("%s: %v", name, err)
		}
	}
}

// One command is enough to retire a stolen key. Either the key's owner signs that command with
// another key, or the hub (the network's operator) signs it with a single key.
func TestCommandSignedWithRetiredKeyIsRefused(t *testing.T) {
	n := start(t, 2, 1)
	thief := n.author("member-1")
	stolen := publicKey(thief.Keys[0]).ID()
	report := func(a *client.Author) string {
		items, bodies := newListing(time.Now().Add(time.Hour), "")
		receipt, err := a.Do(n.ctx, &risk.Listings{}, items, bodies)
		if err != nil {
			return err.Error()
		}
		return receipt.Result
	}
	spare := newInstitution("spare", risk.RoleMember, 2)
	for _, key := range spare.publicKeys() {
		if _, err := thief.Do(n.ctx, &risk.AddKey{Reporter: thief.Reporter, Key: key}, nil, nil); err != nil {
			t.Fatal(err)
		}
	}
	ownerWithKey := func(i int) *client.Author {
		return &client.Author{Network: thief.Network, Reporter: thief.Reporter, Keys: spare.keys[i : i+1], To: thief.To}
	}
	hub := n.author(hubName)
	hub.Keys = hub.Keys[:1]
	for _, c := range []struct {
		retirer   *client.Author
		keyHolder *client.Author
		keyID     risk.ID
	}{{ownerWithKey(0), thief, stolen}, {hub, ownerWithKey(0), publicKey(spare.keys[0]).ID()}} {
		if got := report(c.keyHolder); got != risk.Accepted.String() && !strings.Contains(got, "unchanged") {
			t.Fatalf("report before the key was retired: %s", got)
		}
		size := n.Node("n1").Head().Size
		if _, err := c.retirer.Do(n.ctx, &risk.RetireKey{Reporter: thief.Reporter, Key: c.keyID}, nil, nil); err != nil {
			t.Fatal(err)
		}
		if got := n.Node("n1").Head().Size; got != size+1 {
			t.Errorf("retiring the key took %d commands, want 1", got-size)
		}
		if got := report(c.keyHolder); !strings.Contains(got, risk.KeyRetired.String()) {
			t.Errorf("report signed with the retired key: %s", got)
		}
	}
	if got := report(ownerWithKey(1)); got != risk.Accepted.String() {
		t.Errorf("report signed with the remaining key: %s", got)
	}
}
