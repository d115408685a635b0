package renewal

import (
	"context"
	"errors"
	"net"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/credentials"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/risk"
)

func onlyNodes(identity.Listener) []string { return []string{identity.RoleNode} }

func dialTCP(ctx context.Context, address string) (net.Conn, error) {
	return new(net.Dialer).DialContext(ctx, "tcp", address)
}

// newCredentials returns node credentials issued by issuer, and a function that replaces the
// trusted CAs.
func newCredentials(t *testing.T, name string, issuer *identity.Authority, trusted ...*identity.Authority) (creds *identity.Credentials, trust func(...*identity.Authority)) {
	t.Helper()
	cert, key, err := issuer.Issue(identity.Identity{Network: "net", Institution: "of-" + name, Role: identity.RoleNode, Name: name}, []string{"127.0.0.1"}, time.Now())
	dir := t.TempDir()
	trust = func(trusted ...*identity.Authority) {
		t.Helper()
		var pem []byte
		for _, ca := range trusted {
			pem = append(pem, ca.CertificatePEM()...)
		}
		err := os.WriteFile(filepath.Join(dir, "ca.pem"), pem, 0o600)
		if err == nil && creds != nil {
			_, err = creds.Reload()
		}
		if err != nil {
			t.Fatal(err)
		}
	}
	trust(trusted...)
	err = errors.Join(err, os.WriteFile(filepath.Join(dir, "c.pem"), cert, 0o600), os.WriteFile(filepath.Join(dir, "k.pem"), key, 0o600))
	if err == nil {
		creds, err = identity.Load(identity.Files{CA: filepath.Join(dir, "ca.pem"), Certificate: filepath.Join(dir, "c.pem"), Key: filepath.Join(dir, "k.pem")}, onlyNodes)
	}
	if err != nil {
		t.Fatal(err)
	}
	return creds, trust
}

// startServer starts a TLS server with creds and returns its node record.
func startServer(t *testing.T, creds *identity.Credentials) *risk.NodeRecord {
	t.Helper()
	listener, err := net.Listen("tcp", "127.0.0.1:0")
	if err != nil {
		t.Fatal(err)
	}
	server := grpc.NewServer(grpc.Creds(credentials.NewTLS(creds.ServerTLS("the API"))))
	done := make(chan error, 1)
	go func() { done <- server.Serve(listener) }()
	t.Cleanup(func() {
		server.Stop()
		if err := <-done; err != nil {
			t.Error(err)
		}
	})
	return &risk.NodeRecord{Node: risk.ID{creds.Identity.Name[1]}, Institution: creds.Identity.Institution, Name: creds.Identity.Name, API: listener.Addr().String()}
}

// A [Keeper] manages a node's certificates. If the node and a peer refuse each other's
// certificates, the Keeper must raise an alarm.
func TestRefusedCertificatesAreReported(t *testing.T) {
	oldCA, err := identity.NewAuthority("net", time.Now())
	newCA, newErr := identity.NewAuthority("net", time.Now())
	if err := errors.Join(err, newErr); err != nil {
		t.Fatal(err)
	}
	bothCAs := []*identity.Authority{oldCA, newCA}
	for name, c := range map[string]struct {
		trusted, peerTrusted []*identity.Authority
		want                 string
		repair               func(trustLocal, trustPeer func(...*identity.Authority))
	}{
		"the other node does not trust the new CA": {bothCAs, bothCAs[:1], "n2 (of-n2) refuses this node's certificate, and open connections go on until one of the two restarts",
			func(_, trustPeer func(...*identity.Authority)) { trustPeer(bothCAs...) }},
		"the other node has a certificate of the old CA": {bothCAs[1:], bothCAs, "this node refuses the certificate of n2 (of-n2), and open connections go on until one of the two restarts",
			func(trustLocal, _ func(...*identity.Authority)) { trustLocal(bothCAs...) }},
	} {
		t.Run(name, func(t *testing.T) {
			k, log := newLoggedKeeper()
			creds, trustLocal := newCredentials(t, "n1", newCA, c.trusted...)
			k.creds = creds
			peerCreds, trustPeer := newCredentials(t, "n2", oldCA, c.peerTrusted...)
			goodCreds, _ := newCredentials(t, "n3", newCA, bothCAs...)
			peers := []*risk.NodeRecord{startServer(t, peerCreds), startServer(t, goodCreds), {Node: risk.ID{4}, Institution: "of-n4", Name: "n4", API: "127.0.0.1:1"}}
			k.Nodes = func() ([]*risk.NodeRecord, error) { return peers, nil }
			checks := newPeerChecks(k)
			checks.accepted = map[nodeAddress]bool{}
			currentAlarm := func() error {
				if alarm := creds.RefusalError.Load(); alarm != nil {
					return *alarm
				}
				return nil
			}

			checks.checkAll(t.Context())
			if alarm := currentAlarm(); alarm != nil {
				t.Errorf("got alarm %v after one round, want none yet", alarm)
			}
			for range 2 {
				checks.checkAll(t.Context())
				if alarm := currentAlarm(); alarm == nil || !strings.HasPrefix(alarm.Error(), c.want) || strings.Contains(alarm.Error(), "n3") || strings.Contains(alarm.Error(), "n4") {
					t.Errorf("got alarm %v, want %s", alarm, c.want)
				}
			}
			if got := strings.Count(log.String(), "msg=alarm"); got != 1 {
				t.Errorf("got %d alarms, want 1:\n%s", got, log)
			}
			c.repair(trustLocal, trustPeer)
			checks.checkAll(t.Context())
			if alarm := currentAlarm(); alarm != nil || len(checks.accepted) != 2 {
				t.Errorf("after the repair: got alarm %v and %d verified peers, want none and 2", alarm, len(checks.accepted))
			}
		})
	}
}

// There are more peers than concurrent dials, so results arrive while the round still starts
// dials. Run this test with -race after a change to checkAll.
func TestManyPeersAreVerifiedOnce(t *testing.T) {
	ca, err := identity.NewAuthority("net", time.Now())
	if err != nil {
		t.Fatal(err)
	}
	var peers []*risk.NodeRecord
	for i := range 3 * maxConcurrentDials {
		creds, _ := newCredentials(t, "n"+string(rune('a'+i)), ca, ca)
		peers = append(peers, startServer(t, creds))
	}
	k, _ := newLoggedKeeper()
	k.creds, _ = newCredentials(t, "n1", ca, ca)
	k.Nodes = func() ([]*risk.NodeRecord, error) { return peers, nil }
	checks := newPeerChecks(k)
	checks.accepted = map[nodeAddress]bool{}
	await.Condition(t, "all peers are verified", func() bool {
		began := time.Now()
		checks.checkAll(t.Context())
		isComplete := len(checks.accepted) == len(peers)
		// Only a dial that has timed out, as on a busy machine, is a reason for another round.
		if !isComplete && time.Since(began) < connectTimeout {
			t.Fatalf("got %d verified peers, want %d", len(checks.accepted), len(peers))
		}
		return isComplete
	})
	k.dial = func(_ context.Context, address string) (net.Conn, error) {
		t.Errorf("the verified peer %s was dialled again", address)
		return nil, net.ErrClosed
	}
	checks.checkAll(t.Context())
}
