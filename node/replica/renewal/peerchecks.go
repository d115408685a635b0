package renewal

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"maps"
	"net"
	"slices"
	"strings"
	"sync"
	"time"

	"golang.org/x/sync/errgroup"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/internal/sys/loop"
)

// Open connections survive a certificate change. If a CA rotation left out one node, nobody would
// notice until a restart forced a new handshake. So after loading new certificates, a node tests a
// fresh connection to every other node.

const (
	checkInterval      = 5 * time.Second // between rounds
	connectTimeout     = 3 * time.Second
	maxConcurrentDials = 5
)

// peerChecks tests whether this node and its peers accept each other's certificates.
type peerChecks struct {
	*Keeper

	restarted chan struct{}           // signaled when certificates are reloaded
	accepted  map[nodeAddress]bool    // verified since the last reload; nil before the first reload
	refused   map[nodeAddress]refusal // result of the last round
}

// refusal is a handshake that failed because of a certificate.
type refusal struct {
	isLocalCertificate bool // the peer rejected our certificate
	err                string
	isConfirmed        bool // seen in two rounds, so not a transient failure
}

type nodeAddress struct{ institution, name, api string }

func newPeerChecks(k *Keeper) *peerChecks {
	return &peerChecks{Keeper: k, restarted: make(chan struct{}, 1), refused: map[nodeAddress]refusal{}}
}

// restart makes run check all nodes again.
func (pc *peerChecks) restart() {
	select {
	case pc.restarted <- struct{}{}:
	default:
	}
}

// run retries each peer in every round until a handshake succeeds.
func (pc *peerChecks) run(ctx context.Context) error {
	schedule := loop.Schedule{Pause: checkInterval, WaitFirst: true, Wake: pc.restarted}
	for cause := range schedule.Rounds(ctx) {
		if cause == loop.Woken {
			pc.accepted = map[nodeAddress]bool{}
		}
		if pc.accepted != nil {
			pc.checkAll(ctx)
		}
	}
	return nil
}

// checkAll tests all peers that are not verified yet.
func (pc *peerChecks) checkAll(ctx context.Context) {
	nodes, err := pc.Nodes()
	if err != nil {
		return // retried in the next round
	}
	// Select the peers before the first dial starts, because the dials write to pc.accepted.
	var unverified []nodeAddress
	for _, node := range nodes {
		if address := (nodeAddress{node.Institution, node.Name, node.API}); node.Node != pc.ID && !pc.accepted[address] {
			unverified = append(unverified, address)
		}
	}
	var mu sync.Mutex
	var group errgroup.Group
	group.SetLimit(maxConcurrentDials)
	refused := map[nodeAddress]refusal{}
	for _, address := range unverified {
		group.Go(func() error {
			rejection, isAccepted := pc.connect(ctx, address)
			mu.Lock()
			defer mu.Unlock()
			previous, wasRefused := pc.refused[address]
			switch {
			case isAccepted:
				pc.accepted[address] = true
			case rejection != nil:
				rejection.isConfirmed = wasRefused
				refused[address] = *rejection
			case wasRefused: // the peer is down; assume that it still refuses
				refused[address] = previous
			}
			return nil
		})
	}
	_ = group.Wait()
	if ctx.Err() == nil {
		pc.updateAlarm(refused)
	}
}

// updateAlarm raises an alarm for the confirmed refusals, or clears the alarm if there are none.
func (pc *peerChecks) updateAlarm(refused map[nodeAddress]refusal) {
	var messages []string
	addresses := slices.SortedFunc(maps.Keys(refused), func(a, b nodeAddress) int { return strings.Compare(a.name, b.name) })
	for _, address := range addresses {
		if r := refused[address]; r.isConfirmed {
			messages = append(messages, r.describe(address))
		}
	}
	pc.refused = refused
	previous := pc.creds.RefusalError.Load()
	if len(messages) == 0 {
		if previous != nil {
			pc.creds.RefusalError.Store(nil)
			pc.Log.Info("this node and its peers accept each other's certificates again")
		}
		return
	}
	alarm := alarmkind.CertificateRefused.Errorf("%s", strings.Join(messages, "; "))
	if previous == nil || (*previous).Error() != alarm.Error() {
		pc.creds.RefusalError.Store(&alarm)
		pc.Log.Error("alarm", "error", alarm)
	}
}

// describe returns an operator-facing message with the remedy.
func (r *refusal) describe(address nodeAddress) string {
	// Open connections last until either node restarts. Front ends search for this text.
	const consequence = "open connections go on until one of the two restarts"
	if r.isLocalCertificate {
		return fmt.Sprintf("%s (%s) refuses this node's certificate, and %s (TLS error: %s): add the certificate's CA to tls.ca on the refusing node, or get another certificate for this node", address.name, address.institution, consequence, r.err)
	}
	return fmt.Sprintf("this node refuses the certificate of %s (%s), and %s (TLS error: %s): install a new certificate on that node", address.name, address.institution, consequence, r.err)
}

// connect tests a TLS connection to a peer. It returns (nil, false) if the connection failed for a
// reason other than a certificate.
func (pc *peerChecks) connect(ctx context.Context, peer nodeAddress) (rejection *refusal, isAccepted bool) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	plainConn, err := pc.dial(ctx, peer.api)
	if err != nil {
		return nil, false
	}
	conn := pc.creds.TrackConnection(plainConn)
	defer conn.Close()
	if err := conn.SetDeadline(time.Now().Add(connectTimeout)); err != nil {
		return nil, false
	}
	config := pc.creds.ClientTLS(conn, identity.Identity{Network: pc.creds.Identity.Network, Institution: peer.institution, Role: identity.RoleNode, Name: peer.name})
	config.ServerName, _, _ = net.SplitHostPort(peer.api)
	config.NextProtos = []string{"h2"}
	tlsConn := tls.Client(conn, config)
	if err = tlsConn.HandshakeContext(ctx); err == nil {
		// In TLS 1.3, the server verifies our certificate only after our side of the handshake is
		// complete. Read one byte to learn whether it was accepted.
		_, err = tlsConn.Read(make([]byte, 1))
	}
	return classifyTLSError(err), err == nil
}

// classifyTLSError returns a refusal if err was caused by a certificate, and nil otherwise.
func classifyTLSError(err error) *refusal {
	if err == nil {
		return nil
	}
	var remote *net.OpError
	var verification *tls.CertificateVerificationError
	switch text := err.Error(); {
	case errors.As(err, &remote) && remote.Op == "remote error":
		if strings.Contains(text, "certificate") {
			return &refusal{isLocalCertificate: true, err: text}
		}
	case errors.As(err, &verification), problem.FieldOf(err) == "certificate":
		return &refusal{err: text}
	}
	return nil
}
