package callers

import (
	"bytes"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"log/slog"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc/metadata"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/shared"
)

// testNode is a node of the institution acme, with the guest small. Its handshakes are real.
type testNode struct {
	*testing.T
	*Keeper
	ca     *identity.Authority
	store  *shared.Store
	dir    string
	now    time.Time
	caller identity.Identity
	log    bytes.Buffer
}

func (n *testNode) must(err error) {
	n.Helper()
	if err != nil {
		n.Fatal(err)
	}
}

func newTestNode(t *testing.T) *testNode {
	t.Helper()
	n := &testNode{T: t, dir: t.TempDir(), now: time.Now()}
	var err error
	n.ca, err = identity.NewAuthority("net", n.now.AddDate(-1, 0, 0))
	n.must(err)
	cert, key, err := n.ca.Issue(identity.Identity{Network: "net", Institution: "acme", Role: identity.RoleNode, Name: "n1"}, []string{"127.0.0.1"}, n.now)
	n.must(err)
	for name, data := range map[string][]byte{"ca.pem": n.ca.CertificatePEM(), "tls.pem": cert, "tls.key": key} {
		n.must(os.WriteFile(filepath.Join(n.dir, name), data, 0o600))
	}
	n.start()
	t.Cleanup(func() { n.must(n.store.Close()) })
	return n
}

func (n *testNode) start() {
	files := identity.Files{CA: filepath.Join(n.dir, "ca.pem"), Certificate: filepath.Join(n.dir, "tls.pem"), Key: filepath.Join(n.dir, "tls.key")}
	creds, err := identity.Load(files, func(identity.Listener) []string { return []string{identity.RoleMember, identity.RoleNode} })
	n.must(err)
	e := &env.Env{
		Config: &config.Config{Data: n.dir, Serves: []string{"small"}}, Identity: creds.Identity, Log: slog.New(slog.NewTextHandler(&n.log, nil)),
		Now: func() time.Time { return n.now }, Caller: func(context.Context) identity.Identity { return n.caller },
	}
	n.store = shared.New(e)
	n.Keeper, err = Open(e, n.store, creds)
	n.must(err)
}

func (n *testNode) restart() {
	n.must(errors.Join(n.save(), n.store.Close()))
	n.start()
}

// issue returns a certificate for the caller "till" that has about this many days left.
func (n *testNode) issue(institution string, daysLeft int) tls.Certificate {
	id := identity.Identity{Network: "net", Institution: institution, Role: identity.RoleMember, Name: "till"}
	cert, key, err := n.ca.Issue(id, nil, time.Now().AddDate(-1, 0, daysLeft))
	n.must(err)
	pair, err := tls.X509KeyPair(cert, key)
	n.must(err)
	return pair
}

// connect opens a connection, and returns a function that closes it.
func (n *testNode) connect(pair tls.Certificate) (disconnect func()) {
	n.now = n.now.Add(time.Second)
	plain, err := net.Listen("tcp", "127.0.0.1:0")
	n.must(err)
	listener := n.creds.Listen(plain, 1)
	defer listener.Close()
	outbound, err := net.Dial("tcp", plain.Addr().String())
	n.must(err)
	inbound, err := listener.Accept()
	n.must(err)
	clientConfig := n.creds.ClientTLS(outbound)
	clientConfig.Certificates, clientConfig.ServerName = []tls.Certificate{pair}, "127.0.0.1"
	clientErr := make(chan error)
	go func() { clientErr <- tls.Client(outbound, clientConfig).Handshake() }()
	n.must(errors.Join(tls.Server(inbound, n.creds.ServerTLS("test")).Handshake(), <-clientErr))
	return func() { n.must(errors.Join(inbound.Close(), outbound.Close())) }
}

func (n *testNode) alarmsFor(ctx context.Context, institution, role string) []error {
	n.must(n.save())
	n.updateAlarms()
	n.caller = identity.Identity{Institution: institution, Role: role}
	return n.AlarmsFor(ctx)
}

// want fails unless acme sees one alarm with this text, or no alarm if text is empty.
func (n *testNode) want(when, text string) {
	n.Helper()
	alarms := n.alarmsFor(n.Context(), "acme", identity.RoleMember)
	if len(alarms) != min(len(text), 1) || !strings.Contains(fmt.Sprint(alarms), text) {
		n.Errorf("%s: got %q, want %q", when, alarms, text)
	}
}

const tillExpires = "till (role member) expires at"

func TestAlarmCoversACallerThatConnectsRarely(t *testing.T) {
	n := newTestNode(t)
	n.connect(n.issue("acme", 100))()
	n.want("100 days before", "")
	n.restart()
	n.now = n.now.Add(75 * day)
	n.want("25 days before, after a restart", tillExpires)
	n.want("a moment later", tillExpires)
	if got := strings.Count(n.log.String(), tillExpires); got != 1 {
		t.Errorf("the alarm was logged %d times on one day, want once", got)
	}
	n.now = n.now.Add(28 * day)
	n.want("3 days after", "till (role member) expired at")
	n.now = n.now.Add(retention)
	n.want("after the retention", "")
}

func TestAlarmCoversAConnectionThatStaysOpen(t *testing.T) {
	n := newTestNode(t)
	defer n.connect(n.issue("acme", 360))()
	n.want("at first", "")
	n.now = n.now.Add(340 * day)
	n.want("20 days before", tillExpires)
}

func TestAlarmClearsOnceEveryServerIsRenewed(t *testing.T) {
	n := newTestNode(t)
	disconnectOld := n.connect(n.issue("acme", 2))
	n.want("before the renewal", tillExpires)
	n.connect(n.issue("acme", 360))()
	n.want("while another server has the old certificate", tillExpires)
	disconnectOld()
	n.want("after the renewal", "")
	n.restart()
	n.want("after a restart", "")
}

func TestRevocationClearsTheAlarm(t *testing.T) {
	n := newTestNode(t)
	pair := n.issue("acme", 2)
	n.connect(pair)()
	n.want("before the revocation", tillExpires)
	n.creds.Revoke(map[identity.Fingerprint]bool{identity.FingerprintOf(pair.Leaf): true})
	n.want("after the revocation", "")
}

func TestOnlyTheCallersInstitutionSeesTheAlarm(t *testing.T) {
	n := newTestNode(t)
	defer n.connect(n.issue("small", 2))()
	defer n.connect(n.issue("other", 2))()
	n.want("the host", "")
	if n.log.Len() > 0 {
		t.Errorf("the host's log names a guest's caller: %s", &n.log)
	}
	n.connect(n.issue("acme", 2))()
	optedIn := metadata.NewIncomingContext(t.Context(), metadata.Pairs(requestKey, "1"))
	for name, c := range map[string]struct {
		alarms []error
		want   int
	}{
		"a guest":                       {n.alarmsFor(t.Context(), "small", identity.RoleMember), 1},
		"an institution that is served": {n.alarmsFor(t.Context(), "acme", identity.RoleOperator), 1},
		"an institution that is not":    {n.alarmsFor(t.Context(), "other", identity.RoleMember), 0},
		"the hub":                       {n.alarmsFor(optedIn, "hub", identity.RoleHub), 0},
		"a node of the hub":             {n.alarmsFor(optedIn, "hub", identity.RoleNode), 0},
		"a sibling that opts in":        {n.alarmsFor(optedIn, "acme", identity.RoleNode), 1},
		"a sibling that may pass it on": {n.alarmsFor(t.Context(), "acme", identity.RoleNode), 0},
	} {
		if len(c.alarms) != c.want {
			t.Errorf("%s: got %q, want %d alarms", name, c.alarms, c.want)
		}
	}
}
