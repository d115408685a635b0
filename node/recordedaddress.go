package node

import (
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
)

const (
	// addressCheckInterval is how often a node compares its addresses with those in its membership
	// record.
	addressCheckInterval = 3 * time.Second
	// alarmRepeatInterval is how often an unresolved alarm is repeated.
	alarmRepeatInterval = 24 * time.Hour
	// natGracePeriod is how long a node with different hosts in its record and its configuration waits
	// for a running network to reach it. NAT can explain the difference, but if the node is still not
	// ready by then, the recorded address is probably wrong.
	natGracePeriod = 20 * time.Second
)

// watchRecordedAddresses periodically verifies that this node is reachable at its recorded addresses, and that
// its certificate covers the recorded hosts. If not, peers cannot connect, so it raises an alarm.
// While the node is not ready, watchRecordedAddresses also asks the peers whether a second process is running
// as this node.
func (r *recovery) watchRecordedAddresses(ctx context.Context, ownRecord func() *risk.NodeRecord, ready func() error) error {
	if r.cfg.Reporter == "" {
		r.log.Error("alarm", "error", errNoReporter)
	}
	if warning := identity.LoopbackNameWarning(r.cfg.Listen.Raft, r.cfg.Listen.API, r.cfg.Listen.HTTP); warning != nil {
		r.log.Warn(warning.Error())
	}
	waitingSince, lastAlarm, lastText := r.now(), time.Time{}, ""
	peerClocks := map[nodeAddress]uint64{} // each peer's logical clock, as last read
	for env.Pause(ctx, addressCheckInterval) {
		if ready() != nil {
			r.askPeersAboutClone(ctx, peerClocks)
		} else {
			r.cloneAlarm.Store(nil)
		}
		record := ownRecord()
		if record == nil {
			continue
		}
		if !r.mayBeUnreachable(ctx, record, ready) {
			waitingSince = r.now()
		}
		addressErr := r.compareAddresses(ctx, record, r.now().Sub(waitingSince), ready)
		r.wrongAddress.Store(&addressErr)
		err := errors.Join(addressErr, r.creds.CheckHosts(hostsOf(record)))
		if err == nil || ctx.Err() != nil || err.Error() == lastText && r.now().Sub(lastAlarm) < alarmRepeatInterval {
			continue
		}
		lastAlarm, lastText = r.now(), err.Error()
		r.log.Error("alarm", "error", err)
	}
	return nil
}

var errNoReporter = alarmkind.ReporterMissing.Errorf("reporter: is missing in node.yaml, so this node cannot tell whether its institution is live or still testing, and never marks its answers as unenforced; set reporter to the institution's reporter id (see `risknet institution list`) and restart the node")

// compareAddresses returns an error if this node is unreachable at one of its recorded addresses.
func (r *recovery) compareAddresses(ctx context.Context, record *risk.NodeRecord, waited time.Duration, ready func() error) error {
	var mismatches []string
	moveCommand := "risknet node move --node " + record.Name
	for _, port := range []struct{ key, listen, recorded string }{
		{"raft", r.cfg.Listen.Raft, record.Raft}, {"api", r.cfg.Listen.API, record.API}, {"http", r.cfg.Listen.HTTP, record.HTTP},
	} {
		if port.listen == port.recorded || !sameHost(port.listen, port.recorded) && (waited < natGracePeriod || ready() == nil) || r.isReachableAt(ctx, port.recorded) {
			continue
		}
		mismatches = append(mismatches, fmt.Sprintf("listen.%s is %s, but other nodes expect this node at %s", port.key, port.listen, port.recorded))
		moveCommand += " --" + port.key + " " + identity.AddressToRecord(port.listen, port.recorded)
	}
	if len(mismatches) == 0 {
		return nil
	}
	return alarmkind.Misplaced.Errorf("this node does not listen at the address in its record: %s; put the recorded address into node.yaml (behind NAT, forward it to the listen address instead), or ask the hub to change the record: %s", strings.Join(mismatches, "; "), moveCommand)
}

// mayBeUnreachable reports whether this node listens on other hosts than those in its record, and is not ready
// although the network has a quorum. Dialing the recorded address proves little, because many NATs do not
// translate connections from inside.
func (r *recovery) mayBeUnreachable(ctx context.Context, record *risk.NodeRecord, ready func() error) bool {
	listen := r.cfg.Listen
	hasSameHosts := sameHost(listen.Raft, record.Raft) && sameHost(listen.API, record.API) && sameHost(listen.HTTP, record.HTTP)
	if hasSameHosts || ready() == nil {
		return false
	}
	replies, _ := gatherWitnessReplies(ctx, r.peers, r.id, r.peerDirectory.voterAddresses())
	for _, reply := range replies {
		if reply.Ready {
			return true
		}
	}
	return false
}

func sameHost(a, b string) bool {
	hostA, _, _ := net.SplitHostPort(a)
	hostB, _, _ := net.SplitHostPort(b)
	return hostA == hostB
}

// isReachableAt reports whether dialing address reaches this node.
func (r *recovery) isReachableAt(ctx context.Context, address string) bool {
	ctx, cancel := context.WithTimeout(ctx, 2*time.Second)
	defer cancel()
	conn, err := r.env.Dial(ctx, address)
	if err != nil {
		return false
	}
	tracked := r.creds.TrackConnection(conn)
	defer tracked.Close()
	config := r.creds.ClientTLS(tracked, r.creds.Identity)
	config.ServerName, _, _ = net.SplitHostPort(address)
	return tls.Client(tracked, config).HandshakeContext(ctx) == nil
}

// hostsOf returns the distinct hosts in a node's record.
func hostsOf(record *risk.NodeRecord) (hosts []string) {
	for _, address := range []string{record.Raft, record.API, record.HTTP} {
		if host, _, err := net.SplitHostPort(address); err == nil && !slices.Contains(hosts, host) {
			hosts = append(hosts, host)
		}
	}
	return hosts
}
