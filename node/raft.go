package node

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net"
	"os"
	"path/filepath"
	"time"

	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/node/replica/statemachine"
	"github.com/risknet/risknet/risk"
)

// startRaft starts the raft replica. Peers connect over mutual TLS and must present a node
// certificate.
func (r *replication) startRaft(listener net.Listener) error {
	cfg := consensus.Config{
		ID:                r.recovery.self.raftServerID(),
		Advertise:         r.cfg.Listen.Raft,
		Dir:               filepath.Join(r.cfg.Data, "raft"),
		Listener:          identity.NewTLSListener(listener, acceptProcessIDs(r.creds.ServerTLS(raftListener))), // callers send a process id, which reveals clones
		Dial:              r.dialRaft,
		Gate:              &r.gate,
		Now:               r.now,
		Logger:            r.log,
		Heartbeat:         r.cfg.Raft.Heartbeat,
		Election:          cmp.Or(r.cfg.Raft.Election, r.cfg.Raft.Heartbeat),
		Lease:             r.cfg.Raft.Lease,
		CommitTimeout:     r.cfg.Raft.CommitTimeout,
		TrailingLogs:      r.cfg.Raft.TrailingLogs,
		TrailingBytes:     r.cfg.Raft.TrailingBytes,
		SnapshotThreshold: r.cfg.Raft.SnapshotThreshold,
		SnapshotInterval:  r.cfg.Raft.SnapshotInterval,
		Admit:             r.admitEntry, // validates each entry before it is appended
		Permit:            r.validateConfigChange,
		OnDropped:         r.onDropped,
		Peer:              r.peerOf,
		Vouch:             r.confirmLeader, // asks the voters before following a leader
		OnMisdirected:     r.recovery.onMisdirected,
		OnTerm:            r.recovery.persistTerm,      // keeps a copy outside the data directory
		Hold:              r.readOnlyReason,            // pauses raft while it returns an error
		Room:              r.disk.requireSpaceForState, // called before a snapshot is received
		Unfit:             r.unfitToLead,
		Placed:            r.cloneError, // rejects a leader that may be a clone
	}
	if err := os.MkdirAll(cfg.Dir, 0o700); err != nil {
		return fmt.Errorf("data: %w", err)
	}
	machine := statemachine.New(r.store, r.env.Synced, r.validateSnapshotServers)
	machine.OnRefusal, machine.ValidateSnapshot = r.stopIfTooOld, r.recovery.verifySnapshotLosesNothing
	raft, err := consensus.Start(cfg, machine)
	if err != nil {
		return err
	}
	r.raft = raft
	close(r.raftReady)
	return nil
}

// readOnlyReason returns the reason why this node rejects new commands, or nil.
func (r *replication) readOnlyReason() error {
	if loadError(&r.recovery.aheadOfNetworkAlarm) != nil {
		return errAheadOfNetwork // the full alarm text is too long here
	}
	return r.disk.readOnlyReason()
}

// isEmpty reports whether this node has neither data nor a raft configuration.
func (r *replication) isEmpty() bool { return r.head().Size == 0 && len(r.raft.Servers()) == 0 }

func (r *replication) bootstrap() error { return r.raft.Bootstrap() }

// isOtherNodeLeader reports whether another node is the leader.
func (r *replication) isOtherNodeLeader() bool {
	leader, _ := r.raft.Leader()
	return leader != "" && leader != r.recovery.self.raftServerID()
}

// dialRaft connects to another node's raft listener, and verifies that the certificate matches the
// host. Package consensus then calls peerOf to verify the server's identity.
func (r *replication) dialRaft(ctx context.Context, address string) (net.Conn, error) {
	host, _, err := net.SplitHostPort(address)
	if err != nil {
		return nil, err
	}
	conn, err := r.env.Dial(ctx, address)
	if err != nil {
		return nil, err
	}
	conn = r.creds.TrackConnection(conn)
	config := r.creds.ClientTLS(conn)
	config.ServerName, config.NextProtos = host, []string{r.process.protocol()}
	tlsConn := tls.Client(conn, config)
	if err := tlsConn.HandshakeContext(ctx); err != nil {
		return nil, errors.Join(err, conn.Close())
	}
	return tlsConn, nil
}

// maxStampAhead is how far an entry's timestamp may be ahead of the local clock. The leader stamps
// each entry with its current time and its own id.
const maxStampAhead = 30 * time.Second

// admitEntry validates an entry before it is appended to the log. It rejects an entry that cannot
// be decoded, is not stamped with the leader's id, or has a time too far in the future. The id lets
// an auditor prove which leader issued a false timestamp. The leader retries rejected entries, so
// an entry from the future is accepted once the local clock catches up.
//
// Signatures are not verified here. Package risk verifies them later, with the same result on every
// node.
func (r *replication) admitEntry(proposer string, payload []byte) error {
	entry, err := risk.DecodeEntry(payload)
	if err != nil {
		return err
	}
	if proposer != "" {
		if id, _, err := parseServerID(proposer); err != nil || id != entry.Proposer {
			return fmt.Errorf("the entry lists node %s as its proposer, but the leader is %s", entry.Proposer, proposer)
		}
	}
	if ahead := time.UnixMilli(entry.At).Sub(r.now()); ahead > maxStampAhead {
		r.rejectedStamp.Store(entry.At)
		return fmt.Errorf("the leader's timestamp is %s ahead of this node's clock; the limit is %s", ahead, maxStampAhead)
	}
	return nil
}

// syncMembers keeps the raft configuration in line with the node records in the ledger, whenever
// this node is the leader.
func (r *replication) syncMembers(ctx context.Context) error {
	lastError := ""
	var recordsChangedAt time.Time
	for {
		wait := time.Second
		if r.raft.Ready() {
			err := r.reconcile(ctx)
			if err == nil {
				lastError = ""
				if time.Since(recordsChangedAt) < fastPollPeriod && r.hasNodeWithoutServer() {
					wait = 100 * time.Millisecond
				}
			} else if ctx.Err() == nil {
				wait = 100 * time.Millisecond
				if lastError != err.Error() {
					lastError = err.Error()
					r.log.Info("the raft configuration does not match the node records yet", "error", err)
				}
			}
		}
		timer := time.NewTimer(wait)
		select {
		case <-ctx.Done():
			timer.Stop()
			return nil
		case <-r.raft.Changes():
		case <-r.nodesChanged:
			recordsChangedAt = time.Now()
		case <-timer.C:
		}
		timer.Stop()
	}
}

// fastPollPeriod is how long the leader polls at a higher rate after a node is invited, because a
// script may start that node immediately.
const fastPollPeriod = time.Second

// hasNodeWithoutServer reports whether the ledger has more nodes than the raft configuration.
func (r *replication) hasNodeWithoutServer() bool {
	nodes, err := r.store.Nodes()
	return err == nil && len(nodes) > len(r.raft.Servers())
}

func (r *replication) reconcile(ctx context.Context) error {
	nodes, err := r.store.Nodes()
	if err != nil {
		return err
	}
	want := r.wantedServers(ctx, nodes)
	if len(want) == 0 {
		return nil // the network is not founded yet
	}
	ctx, cancel := context.WithTimeout(ctx, 10*time.Second)
	defer cancel()
	return r.raft.Reconcile(ctx, want)
}
