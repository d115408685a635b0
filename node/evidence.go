package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"maps"
	"path/filepath"
	"slices"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	"log/slog"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledger"
)

// peerQueryTimeout is how long a starting node waits for its peers. A peer that does not respond in
// time is considered down.
const peerQueryTimeout = time.Second

// Witness is the RPC that tells a peer how far its log had reached when this node last saw it. The
// peer can then detect that it has lost data. The response also includes this node's leader and
// ledger head.
func (s *peerService) Witness(ctx context.Context, req *apiv1.WitnessRequest) (*apiv1.WitnessResponse, error) {
	if err := s.access.requireOwnID(callerOf(ctx), req.Node); err != nil {
		return nil, err
	}
	resp := &apiv1.WitnessResponse{}
	for _, server := range s.replication.raft.Servers() {
		node, _, err := parseServerID(server.ID)
		if err != nil || node.String() != req.Node {
			continue
		}
		resp.Server = server.ID
		if seen, ok := s.replication.raft.LastSeen(server.ID); ok {
			resp.Term, resp.Index = seen.Term, seen.Last
		}
	}
	// Confirm the quorum now, because the last contact may be several seconds old.
	_, _, err := s.replication.readIndex(ctx, 0)
	// If the network has split in two, s.ready fails on every node, although both halves have a
	// quorum. Report such a node as ready anyway, because findOtherLeader ignores nodes that are
	// not ready and would no longer detect the split.
	hasTwoNetworks := errors.Is(loadError(&s.replication.recovery.otherLeader), errTwoNetworks)
	resp.Ready = err == nil && (hasTwoNetworks || s.ready() == nil)
	head := s.replication.head()
	resp.Leader, _ = s.replication.raft.Leader()
	resp.Size, resp.Root = head.Size, head.Root[:]
	resp.CurrentTerm = s.replication.raft.Stats().Term
	return resp, nil
}

// witnessReply is a peer's Witness response, together with the identity from the peer's
// certificate.
type witnessReply struct {
	*apiv1.WitnessResponse
	from   identity.Identity
	number uint64 // our incarnation number, parsed from Server; 0 if unknown
}

// Each time a node starts with empty data, it begins a new incarnation, which is numbered with the
// current time. maxIncarnationAhead is how far in the future that number may be. Responses with a
// higher number are ignored.
const maxIncarnationAhead = time.Hour

// validate sets e.number. It returns an error if the response is impossible and must be ignored.
func (e *witnessReply) validate(self incarnation, now time.Time) error {
	if e.Server == "" {
		return nil
	}
	node, number, err := parseServerID(e.Server)
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", e.from.Name, err)
	case node != self.Node:
		return fmt.Errorf("%s: server %q is not this node", e.from.Name, e.Server)
	case number > nextIncarnationNumber(self.Number, now.Add(maxIncarnationAhead)):
		return fmt.Errorf("%s: server %q: the incarnation number is a timestamp too far in the future", e.from.Name, e.Server)
	}
	e.number = number
	return nil
}

// isEmpty reports whether the peer has never been part of a network.
func (e *witnessReply) isEmpty() bool { return e.Size == 0 && e.CurrentTerm == 0 }

// gatherWitnessReplies calls Witness at all addresses concurrently, and returns one response per node.
// refused is the number of peers that rejected the call because they do not know this node.
func gatherWitnessReplies(ctx context.Context, p *peers, self risk.ID, addresses []nodeAddress) (evidence map[identity.Identity]witnessReply, refused int) {
	ctx, cancel := context.WithTimeout(ctx, peerQueryTimeout)
	defer cancel()
	answers, errs := make([]*witnessReply, len(addresses)), make([]error, len(addresses))
	var wg sync.WaitGroup
	for i, address := range addresses {
		wg.Go(func() { answers[i], errs[i] = callWitness(ctx, p, self, address) })
	}
	wg.Wait()
	evidence = map[identity.Identity]witnessReply{}
	for i, answer := range answers {
		if answer != nil {
			evidence[answer.from] = *answer
		}
		if status.Code(errs[i]) == codes.PermissionDenied {
			refused++
		}
	}
	return evidence, refused
}

func callWitness(ctx context.Context, p *peers, self risk.ID, target nodeAddress) (*witnessReply, error) {
	conn, err := p.dial(target)
	if err != nil {
		return nil, err
	}
	var peerInfo peer.Peer
	resp, err := apiv1.NewPeersClient(conn).Witness(ctx, &apiv1.WitnessRequest{Node: self.String()}, grpc.Peer(&peerInfo))
	if err != nil {
		return nil, err
	}
	return &witnessReply{WitnessResponse: resp, from: identityOf(&peerInfo)}, nil
}

// logPosition identifies an entry of the raft log.
type logPosition struct{ index, term uint64 }

// logPosition returns the last position in the raft log or in the store, whichever is later. It
// must be called before raft starts.
func (r *recovery) logPosition() (logPosition, error) {
	stored, err := consensus.InspectFirstAndLast(filepath.Join(r.cfg.Data, "raft")) // reads the log's first and last position
	if err != nil {
		return logPosition{}, err
	}
	applied := r.store.Position()
	if stored.First > applied.Index+1 {
		return logPosition{}, fmt.Errorf("%w: the state ends at entry %d, but the log begins at entry %d", store.ErrDamaged, applied.Index, stored.First)
	}
	// The state may be up to date, but only the log held the votes and the unapplied entries.
	if stored.Term == 0 && applied.Index > 0 && r.anchor.load().Term > 0 {
		return logPosition{}, fmt.Errorf("%w: its files are missing", consensus.ErrDamaged)
	}
	return logPosition{index: max(stored.Last, applied.Index), term: max(stored.Term, applied.Term)}, nil
}

// verifyFreshness returns an error if this node's data is outdated. It compares logEnd with the
// position that peers last saw, and with the position saved in the anchor, a directory separate
// from the data. It must be called before raft starts.
func (r *recovery) verifyFreshness(ctx context.Context, logEnd logPosition) error {
	size := r.store.Head().Size
	anchored := r.anchor.load()
	if r.isFounder() || len(r.peerDirectory.addresses()) == 0 {
		// A new term is written first to the anchor and then to the data. After a crash between the
		// two writes, the data has an older term. That is harmless for a node without peers,
		// because such a node cannot have voted for another node in the lost term.
		anchored.Term = min(anchored.Term, logEnd.term)
	}
	if err := compareWithAnchor(anchored, logEnd, size); err != nil {
		return err
	}
	evidence, err := r.queryPeers(ctx, r.peerDirectory.addresses())
	if err != nil {
		alarmkind.PeerIgnored.Log(r.log, slog.LevelWarn, "an impossible answer of another node is ignored", "error", err)
	}
	for _, answer := range evidence {
		if err := compareWithPeer(&answer, r.self, logEnd, size); err != nil {
			return err
		}
	}
	return nil
}

// queryPeers calls Witness on some peers. It drops impossible responses and describes them in
// the returned error.
func (r *recovery) queryPeers(ctx context.Context, addresses []nodeAddress) (map[identity.Identity]witnessReply, error) {
	evidence, _ := gatherWitnessReplies(ctx, r.peers, r.id, addresses)
	var errs []error
	for from, answer := range evidence {
		if err := answer.validate(r.self, r.now()); err != nil {
			delete(evidence, from)
			errs = append(errs, err)
			continue
		}
		evidence[from] = answer
	}
	return evidence, errors.Join(errs...)
}

// compareWithAnchor returns an error if the data ends before the position in the anchor.
func compareWithAnchor(anchored ledger.Anchor, logEnd logPosition, size uint64) error {
	if logEnd.index >= anchored.LogIndex && logEnd.term >= anchored.Term {
		return nil
	}
	return &untrustedError{requiredLedgerSize: max(anchored.Size, size), reason: fmt.Sprintf("the log ends at entry %d of term %d, but this node had entry %d of term %d, so either the directory was restored from a backup or the disk has lost writes",
		logEnd.index, logEnd.term, anchored.LogIndex, anchored.Term)}
}

// compareWithPeer returns an error if a peer has seen newer data of this node. Indexes are compared
// only within the same term, because entries of an earlier term may have been overwritten.
func compareWithPeer(answer *witnessReply, self incarnation, logEnd logPosition, size uint64) error {
	switch {
	case answer.number > self.Number && answer.Ready:
		return &untrustedError{laterIncarnationNumber: answer.number, requiredLedgerSize: size, reason: fmt.Sprintf("%s knows this node as %s, a later incarnation", answer.from.Name, answer.Server)}
	case answer.number == self.Number && (answer.Term > logEnd.term || answer.Term == logEnd.term && answer.Index > logEnd.index):
		return &untrustedError{requiredLedgerSize: size, reason: fmt.Sprintf("the log ends at entry %d of term %d, but %s has seen entry %d of term %d", logEnd.index, logEnd.term, answer.from.Name, answer.Index, answer.Term)}
	}
	return nil
}

// rebuildSources returns the names of the ready voters whose ledger has at least the given size. It
// also returns how many such voters are needed before this node may discard its data. That number
// is a majority of the other known voters, so that one faulty voter cannot cause data loss.
func (r *recovery) rebuildSources(evidence map[identity.Identity]witnessReply, minSize uint64) (ready []string, needed int) {
	voters := 0
	for _, p := range r.peerDirectory.newest() {
		if !p.Voter {
			continue
		}
		voters++
		if seen, ok := evidence[p.identity(r.creds.Identity.Network)]; ok && seen.Ready && seen.Size >= minSize {
			ready = append(ready, p.Name)
		}
	}
	return ready, voters/2 + 1
}

// handleUntrusted is called when a node starts with untrusted or damaged data. It rebuilds the node
// from its own log if possible, and otherwise from its peers.
func (r *recovery) handleUntrusted(ctx context.Context, untrusted *untrustedError) error {
	r.log.Error("alarm", "error", untrusted)
	lock, err := lockData(r.cfg.Data)
	if err != nil {
		return err
	}
	defer lock.Close()
	isRebuilt, replayErr := r.rebuildFromLog(ctx)
	if isRebuilt {
		return nil
	}
	if replayErr != nil {
		r.log.Warn("failed to rebuild the state from this node's log", "error", replayErr)
	}
	if slices.ContainsFunc(r.peerDirectory.newest(), func(p knownPeer) bool { return p.Voter }) {
		return r.rebuildFromPeers(ctx, untrusted)
	}
	if replayErr != nil && !errors.Is(replayErr, errCannotReplay) {
		return fmt.Errorf("%w; %w", untrusted, replayErr) // the next start may succeed
	}
	return fmt.Errorf("%w; this node knows no other voter to rebuild from; %s", untrusted, restoreAdvice)
}

// rebuildFromPeers waits until a majority of the other voters has at least as much data as this node
// had, and then starts over with empty data. Until then it changes nothing, so no data is lost even
// if most nodes are damaged at once.
func (r *recovery) rebuildFromPeers(ctx context.Context, untrusted *untrustedError) error {
	var lastWarning time.Time
	var discardErr error // why the data cannot be discarded yet
	for wait := 200 * time.Millisecond; ; {
		evidence, ignoredErr := r.queryPeers(ctx, r.peerDirectory.someAddresses())
		ready, needed := r.rebuildSources(evidence, untrusted.requiredLedgerSize)
		if len(ready) >= needed {
			lastErr := discardErr
			if discardErr = r.verifyNothingIsLost(ctx, untrusted); discardErr == nil {
				all, _ := r.queryPeers(ctx, r.peerDirectory.addresses()) // any node may know a later incarnation
				maps.Copy(evidence, all)
				return r.beginRebuild(untrusted, evidence)
			}
			if errors.Is(discardErr, errReopen) {
				return nil
			}
			if lastErr == nil || lastErr.Error() != discardErr.Error() {
				r.log.Error("alarm", "error", discardErr)
			}
			wait = 5 * time.Second
		} else if r.now().Sub(lastWarning) > 10*time.Second {
			lastWarning = r.now()
			// Log the required ledger size, the voters needed and found, and advice for the operator.
			alarmkind.DataInDoubt.Log(r.log, slog.LevelWarn, "waiting until a majority of the other voters has as much data as this node had", "leaves", untrusted.requiredLedgerSize, "enough", needed, "found", ready, "ignored", ignoredErr, "cure", adviceForTooFewVoters(len(ready) > 0))
		}
		if !env.Pause(ctx, wait) {
			return cmp.Or(discardErr, fmt.Errorf("%w; failed to reach a majority of the other voters that have at least %d leaves; start those voters first; if they are lost too, %s", untrusted, untrusted.requiredLedgerSize, restoreAdvice))
		}
	}
}

// restoreAdvice is the cure for untrusted data if no other node can replace it.
// Recovering comes first, because it loses nothing if the state or a complete log is intact.
const restoreAdvice = "run `risknet cluster recover --config node.yaml`, which continues from the intact part of this node's data; " +
	"a backup (`risknet node restore`) is needed only if that command asks for one, or if the backup is newer"

// adviceForTooFewVoters returns instructions for the operator when too few voters are ready. If
// some voter is ready, the network may have been recovered with fewer voters than this node
// remembers.
func adviceForTooFewVoters(hasReadyVoter bool) string {
	if !hasReadyVoter {
		return "start the other voters; if most of them are lost or damaged, stop this node and " + restoreAdvice
	}
	return "start the voters that are down; if they are permanently lost and the network was recovered without them, stop this node, run `risknet node rejoin --config node.yaml --yes`, and start it again"
}

// beginRebuild begins a new incarnation, numbered higher than every earlier one.
func (r *recovery) beginRebuild(untrusted *untrustedError, evidence map[identity.Identity]witnessReply) error {
	number := max(r.self.Number, untrusted.laterIncarnationNumber)
	for _, seen := range evidence {
		number = max(number, seen.number)
	}
	r.self.Number = nextIncarnationNumber(number, r.now())
	alarmkind.NewLife.Log(r.log, slog.LevelWarn, "the other nodes have everything that this node had, so this node is rebuilt from the other nodes", "server", r.self.raftServerID())
	if err := r.setMayCreateNetwork(false); err != nil {
		return err
	}
	return newIncarnation(&r.cfg, r.self)
}

// markUntrusted records on disk why the data is untrusted, for the next start. Later damage never
// replaces a recorded divergence, because a diverged node must not be rebuilt from its own log.
func (r *recovery) markUntrusted(reason error) {
	if isMarkedDiverged(&r.cfg) {
		return
	}
	if err := env.WriteFile(r.untrustedFile(), []byte(reason.Error())); err != nil {
		r.log.Error("alarm", "error", err)
	}
}

// untrustedIfDamaged converts a data corruption error into an untrustedError, which causes the node to
// be rebuilt.
func (r *recovery) untrustedIfDamaged(err error) error {
	if errors.Is(err, store.ErrDamaged) || errors.Is(err, consensus.ErrDamaged) {
		return &untrustedError{reason: err.Error(), requiredLedgerSize: r.anchor.load().Size}
	}
	return err
}

func asUntrusted(err error) (*untrustedError, bool) { return errors.AsType[*untrustedError](err) }
