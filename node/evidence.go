package node

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"path/filepath"
	"sync"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/peer"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/ledger"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// maxEvidenceTime is the time that a starting node waits for the answers of the other nodes. If a node does not answer
// in this time, it counts as down.
const maxEvidenceTime = time.Second

// Witness tells another node how much data of that node this node has seen, and which leader this node follows.
func (s *peerService) Witness(ctx context.Context, req *apiv1.WitnessRequest) (*apiv1.WitnessResponse, error) {
	if err := s.access.requireOwnID(callerOf(ctx), req.Node); err != nil {
		return nil, err
	}
	resp := &apiv1.WitnessResponse{}
	for _, server := range s.replication.raft.Servers() {
		node, _, err := splitServer(server.ID)
		if err != nil || node.String() != req.Node {
			continue
		}
		resp.Server = server.ID
		if seen, ok := s.replication.raft.LastSeen(server.ID); ok {
			resp.Term, resp.Index = seen.Term, seen.Last
		}
	}
	// Ask a majority now, because the last contact with a majority can be some seconds old.
	_, _, err := s.replication.readIndex(ctx, 0)
	// If two networks run under the same name, their nodes are not ready, although each network has a majority. For
	// Witness, they still count as ready.
	hasTwoNetworks := errors.Is(loadError(&s.replication.recovery.otherLeader), errTwoNetworks)
	resp.Ready = err == nil && (hasTwoNetworks || s.ready() == nil)
	head := s.replication.head()
	resp.Leader, _ = s.replication.raft.Leader()
	resp.Size, resp.Root = head.Size, head.Root[:]
	resp.CurrentTerm = s.replication.raft.Stats().Term
	return resp, nil
}

// peerEvidence is the answer of another node, with the identity in its certificate.
type peerEvidence struct {
	*apiv1.WitnessResponse
	from   Identity
	number uint64 // number of the asking node's incarnation in Server, or 0
}

// An incarnation is the data of a node since it last began without data. Its number is a time. maxIncarnationAhead is
// the maximum time by which it can be ahead of this node's clock. Answers of other nodes with a higher number are
// ignored.
const maxIncarnationAhead = time.Hour

// validate sets e.number. It returns an error if the answer cannot be true, so that callers ignore the answer.
func (e *peerEvidence) validate(self incarnation, now time.Time) error {
	if e.Server == "" {
		return nil
	}
	node, number, err := splitServer(e.Server)
	switch {
	case err != nil:
		return fmt.Errorf("%s: %w", e.from.Name, err)
	case node != self.Node:
		return fmt.Errorf("%s: server %q: is not this node", e.from.Name, e.Server)
	case number > nextNumber(self.Number, now.Add(maxIncarnationAhead)):
		return fmt.Errorf("%s: server %q: such an incarnation cannot exist yet", e.from.Name, e.Server)
	}
	e.number = number
	return nil
}

// isEmpty reports whether the other node has never been in a network.
func (e *peerEvidence) isEmpty() bool { return e.Size == 0 && e.CurrentTerm == 0 }

// gatherEvidence calls Witness at all addresses at the same time, and returns one answer for each node. refused is the
// number of nodes that refused to answer, because their network has no record of this node.
func gatherEvidence(ctx context.Context, p *peers, self risk.ID, addresses []nodeAddress) (evidence map[Identity]peerEvidence, refused int) {
	ctx, cancel := context.WithTimeout(ctx, maxEvidenceTime)
	defer cancel()
	answers, errs := make([]*peerEvidence, len(addresses)), make([]error, len(addresses))
	var wait sync.WaitGroup
	for i, address := range addresses {
		wait.Go(func() { answers[i], errs[i] = evidenceFrom(ctx, p, self, address) })
	}
	wait.Wait()
	evidence = map[Identity]peerEvidence{}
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

func evidenceFrom(ctx context.Context, p *peers, self risk.ID, target nodeAddress) (*peerEvidence, error) {
	conn, err := p.dial(target)
	if err != nil {
		return nil, err
	}
	var peerInfo peer.Peer
	answer, err := apiv1.NewPeersClient(conn).Witness(ctx, &apiv1.WitnessRequest{Node: self.String()}, grpc.Peer(&peerInfo))
	if err != nil {
		return nil, err
	}
	return &peerEvidence{WitnessResponse: answer, from: identityOf(&peerInfo)}, nil
}

// logPosition is the last entry of the raft log that a node's data contains.
type logPosition struct{ index, term uint64 }

// logPosition returns the end of this node's data, which is the end of the log or the end of the store. It must be
// called before raft runs.
func (r *recovery) logPosition() (logPosition, error) {
	stored, err := consensus.Glance(filepath.Join(r.cfg.Data, "raft"))
	if err != nil {
		return logPosition{}, err
	}
	at := r.store.Position()
	return logPosition{index: max(stored.Last, at.Index), term: max(stored.Term, at.Term)}, nil
}

// verifyFreshness returns an error if this node's data ends before the position in the anchor (files outside the data
// directory), or before the last position that other nodes have seen. It must be called before raft runs.
func (r *recovery) verifyFreshness(ctx context.Context, ownEnd logPosition) error {
	size := r.store.Head().Size
	anchored := r.anchor.load()
	if r.isFounder() || len(r.known.addresses()) == 0 {
		// The number of a new election (term) is first written to the anchor and then to the data. If the process was
		// killed between these steps, the data has an older term. A node without other nodes can still use this data,
		// because it has given its vote to no other node.
		anchored.Term = min(anchored.Term, ownEnd.term)
	}
	if err := compareWithAnchor(anchored, ownEnd, size); err != nil {
		return err
	}
	evidence, err := r.askPeers(ctx)
	if err != nil {
		r.log.Warn("an impossible answer of another node is ignored", "error", err)
	}
	for _, answer := range evidence {
		if err := compareWithPeer(&answer, r.self, ownEnd, size); err != nil {
			return err
		}
	}
	return nil
}

// askPeers asks all known nodes how much data of this node they have seen. It leaves out answers that cannot be true,
// and returns an error that describes them.
func (r *recovery) askPeers(ctx context.Context) (map[Identity]peerEvidence, error) {
	evidence, _ := gatherEvidence(ctx, r.peers, r.id, r.known.addresses())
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
func compareWithAnchor(anchored ledger.Anchor, ownEnd logPosition, size uint64) error {
	if ownEnd.index >= anchored.LogIndex && ownEnd.term >= anchored.Term {
		return nil
	}
	return &untrustedError{requiredLeaves: max(anchored.Size, size), reason: fmt.Sprintf("it ends at entry %d of term %d, but this node had entry %d of term %d, so it is a backup, or the disk has lost writes",
		ownEnd.index, ownEnd.term, anchored.LogIndex, anchored.Term)}
}

// compareWithPeer returns an error if another node has seen newer data of this node. It compares entries only
// within the same term, because entries of an earlier term can have been replaced since.
func compareWithPeer(answer *peerEvidence, self incarnation, ownEnd logPosition, size uint64) error {
	switch {
	case answer.number > self.Number && answer.Ready:
		return &untrustedError{knownNumber: answer.number, requiredLeaves: size, reason: fmt.Sprintf("%s knows this node as %s, a later incarnation", answer.from.Name, answer.Server)}
	case answer.number == self.Number && (answer.Term > ownEnd.term || answer.Term == ownEnd.term && answer.Index > ownEnd.index):
		return &untrustedError{requiredLeaves: size, reason: fmt.Sprintf("it ends at entry %d of term %d, but %s has seen entry %d of term %d", ownEnd.index, ownEnd.term, answer.from.Name, answer.Index, answer.Term)}
	}
	return nil
}

// rebuildSources returns the names of the ready voters that have at least this number of leaves. needed is the number
// of such voters that must exist before this node gives up its data. This is a majority of the voters that this node
// knew last, so that a single voter with wrong answers cannot cause a loss of data.
func (r *recovery) rebuildSources(evidence map[Identity]peerEvidence, leaves uint64) (ready []string, needed int) {
	voters := 0
	for _, p := range r.known.newest() {
		if !p.Voter {
			continue
		}
		voters++
		if seen, ok := evidence[p.identity(r.creds.Identity.Network)]; ok && seen.Ready && seen.Size >= leaves {
			ready = append(ready, p.Name)
		}
	}
	return ready, voters/2 + 1
}

// handleUntrusted is called if a node with untrusted or damaged data starts. It waits until a majority of the
// other voters has at least as much data as this node had, and then begins a new incarnation. Before that, it
// changes nothing, so nothing is lost even if most nodes are damaged at the same time.
func (r *recovery) handleUntrusted(ctx context.Context, untrusted *untrustedError) error {
	r.log.Error("alarm", "error", untrusted)
	lock, err := lockData(r.cfg.Data)
	if err != nil {
		return err
	}
	defer lock.Close()
	if len(r.known.addresses()) == 0 {
		return fmt.Errorf("%w; this node knows no other node that could rebuild it; put back its last data directory, or see `risknet cluster recover --help`", untrusted)
	}
	var lastWarning time.Time
	var keepReason error // why the data must not be given up yet
	for wait := 200 * time.Millisecond; ; {
		evidence, ignored := r.askPeers(ctx)
		ready, needed := r.rebuildSources(evidence, untrusted.requiredLeaves)
		if len(ready) >= needed {
			lastReason := keepReason
			if keepReason = r.verifyNothingIsLost(ctx, untrusted); keepReason == nil {
				return r.beginRebuild(untrusted, evidence)
			}
			if errors.Is(keepReason, errReopen) {
				return nil
			}
			if lastReason == nil || lastReason.Error() != keepReason.Error() {
				r.log.Error("alarm", "error", keepReason)
			}
			wait = 5 * time.Second
		} else if r.now().Sub(lastWarning) > 10*time.Second {
			lastWarning = r.now()
			r.log.Warn("waiting until a majority of the other voters has as much data as this node had", "leaves", untrusted.requiredLeaves, "enough", needed, "found", ready, "ignored", ignored, "cure", adviceForTooFewVoters(len(ready) > 0))
		}
		if !env.Pause(ctx, wait) {
			return cmp.Or(keepReason, fmt.Errorf("%w; no majority of the other voters with at least %d leaves could be reached; start them first, or see `risknet cluster recover --help`", untrusted, untrusted.requiredLeaves))
		}
	}
}

// adviceForTooFewVoters returns what a person can do if too few voters are ready. If any voter is ready, the network
// was perhaps recovered with fewer voters than this node knows.
func adviceForTooFewVoters(hasReadyVoter bool) string {
	if !hasReadyVoter {
		return "start the other voters"
	}
	return "start the voters that are down; if they are lost for good and the network was recovered, stop this node, run `risknet node rejoin --config node.yaml --yes`, and start it"
}

// beginRebuild begins a new incarnation, with a number that is higher than all earlier numbers.
func (r *recovery) beginRebuild(untrusted *untrustedError, evidence map[Identity]peerEvidence) error {
	number := max(r.self.Number, untrusted.knownNumber)
	for _, seen := range evidence {
		number = max(number, seen.number)
	}
	r.self.Number = nextNumber(number, r.now())
	r.log.Warn("the other nodes have all data, so this node is rebuilt from the other nodes", "server", r.self.server())
	if err := r.setFounder(false); err != nil {
		return err
	}
	return newIncarnation(&r.cfg, r.self)
}

// markUntrusted saves the reason why the data is untrusted. The next start reads it.
func (r *recovery) markUntrusted(reason error) {
	if err := env.WriteFile(r.untrustedFile(), []byte(reason.Error())); err != nil {
		r.log.Error("alarm", "error", err)
	}
}

// convertDamage turns an error about damaged data into an untrustedError. The node is then rebuilt from the other
// nodes.
func (r *recovery) convertDamage(err error) error {
	if errors.Is(err, store.ErrDamaged) || errors.Is(err, consensus.ErrDamaged) {
		return &untrustedError{reason: err.Error(), requiredLeaves: r.anchor.load().Size}
	}
	return err
}

func asUntrusted(err error) (*untrustedError, bool) { return errors.AsType[*untrustedError](err) }
