package node

import (
	"bytes"
	"cmp"
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"maps"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/replica/peerledger"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledger"
)

// A node saves its ledger head (size and root hash) in its anchor, a file outside the data directory.
// It then signs that head, and asks some peers to cosign it. A peer cosigns if its
// own ledger has the same root at that size. Each checkpoint is thus confirmed by several nodes, and
// a node whose ledger has diverged finds out within one round.
const (
	checkpointInterval = time.Second
	// minCheckpointInterval is the minimum time between two rounds.
	minCheckpointInterval = 100 * time.Millisecond
	// recosignAfter is how often an unchanged checkpoint is cosigned again. A cosignature's timestamp
	// lets an auditor detect backdating of later ledger entries (leaves).
	recosignAfter   = 10 * time.Second
	cosignerTimeout = 500 * time.Millisecond
)

// checkpoints signs this node's ledger, collects cosignatures of peers, and cosigns for them. The
// cosignatures are saved across restarts.
type checkpoints struct {
	*base
	recovery *recovery // its anchor records what was signed
	store    *store.Store
	checker  *check.Checker
	key      ed25519.PrivateKey

	signers        atomic.Pointer[signers]
	newest         atomic.Pointer[signedHead]
	roundRequested chan struct{}         // signals a request for a new checkpoint
	diverged       atomic.Pointer[error] // why this node has stopped signing

	// ask sends a signed checkpoint (a note) to a peer for cosigning.
	ask       func(ctx context.Context, peer *risk.NodeRecord, note []byte) (*apiv1.CosignResponse, error)
	lastAsked risk.ID // last peer asked in round-robin order; used only by run

	cosigned cosignedFile
}

// newCheckpoints must be called after the store is opened. key is the node's log signing key.
func newCheckpoints(b *base, rec *recovery, s *store.Store, view *check.Checker, key ed25519.PrivateKey) *checkpoints {
	c := &checkpoints{base: b, recovery: rec, store: s, checker: view, key: key, roundRequested: make(chan struct{}, 1)}
	c.ask = c.askCosigner
	return c
}

// signers caches the signer and cosigner for one origin (ledger name). Creating them is as expensive
// as signing, because it validates the key pair.
type signers struct {
	origin   string
	signer   ledger.Signer
	cosigner *ledger.Cosigner
}

// signersFor returns this node's signers for an origin. The origin of a ledger never changes.
func (c *checkpoints) signersFor(origin string) (*signers, error) {
	if cached := c.signers.Load(); cached != nil && cached.origin == origin {
		return cached, nil
	}
	signer, err := ledger.NewSigner(origin, c.key)
	if err != nil {
		return nil, err
	}
	cosigner, err := ledger.NewCosigner(peerledger.CosignerName(origin, c.id), c.key)
	if err != nil {
		return nil, err
	}
	created := &signers{origin: origin, signer: signer, cosigner: cosigner}
	c.signers.Store(created)
	return created, nil
}

// signedHead is a checkpoint with its cosignatures. It is immutable once stored in checkpoints.newest.
type signedHead struct {
	checkpoint   ledger.Checkpoint
	note         []byte
	cosignatures map[risk.ID]cosignerLine
	complete     bool // all nodes that were asked have answered
	rounds       int  // number of cosigning rounds run for this checkpoint
}

// cosignerRounds is the maximum number of rounds that a checkpoint request waits for cosignatures. It
// gives a busy peer another chance to respond, but limits the delay if a peer is down.
const cosignerRounds = 3

func (h *signedHead) isDoneCollecting() bool { return h.complete || h.rounds >= cosignerRounds }

type cosignerLine struct {
	line        string
	institution string
	at          time.Time
}

// text returns the signed note followed by its cosignatures.
func (h *signedHead) text() []byte {
	text := slices.Clone(h.note)
	for _, id := range slices.SortedFunc(maps.Keys(h.cosignatures), func(a, b risk.ID) int { return slices.Compare(a[:], b[:]) }) {
		text = append(text, h.cosignatures[id].line...)
	}
	return text
}

// run signs the anchored head and collects cosignatures, round after round, until ctx is done.
func (c *checkpoints) run(ctx context.Context) error {
	for env.Pause(ctx, minCheckpointInterval) {
		timer := time.NewTimer(checkpointInterval - minCheckpointInterval)
		select {
		case <-timer.C:
		case <-c.roundRequested:
		case <-ctx.Done():
		}
		timer.Stop()
		if err := c.runRound(ctx); err != nil {
			c.log.Error("alarm", "error", fmt.Errorf("checkpoint: %w", err))
		}
	}
	c.cosigned.savedAt = time.Time{} // bypass the rate limit for the final save
	if err := c.saveCosigned(c.newest.Load()); err != nil {
		c.log.Warn("failed to save cosignatures for the next start", "error", err)
	}
	return nil
}

// runRound signs a checkpoint and collects cosignatures, unless the last checkpoint is still current.
func (c *checkpoints) runRound(ctx context.Context) error {
	head, err := c.signAnchored()
	if err == nil && head != nil {
		c.newest.Store(c.collectCosignatures(ctx, head))
	}
	return errors.Join(err, c.saveCosigned(c.newest.Load()))
}

// checkpointTimeout is how long a request waits for a new checkpoint.
const checkpointTimeout = 2 * time.Second

// waitForCheckpoint waits for a cosigned checkpoint that covers every leaf that payment checks can
// currently see. On timeout, it returns the newest checkpoint, or nil if none has been signed.
func (c *checkpoints) waitForCheckpoint(ctx context.Context) *signedHead {
	size := c.checker.Load().Head.Size
	deadline := time.NewTimer(checkpointTimeout)
	defer deadline.Stop()
	for {
		head := c.newest.Load()
		if head != nil && head.checkpoint.Size >= size && head.isDoneCollecting() || c.diverged.Load() != nil {
			return head
		}
		select {
		case c.roundRequested <- struct{}{}:
		default: // a request is already pending
		}
		select {
		case <-deadline.C:
			return head
		case <-ctx.Done():
			return head
		case <-c.closing:
			return head
		case <-time.After(20 * time.Millisecond):
		}
	}
}

// freshCheckpointText returns the text of a fresh checkpoint, or nil if nothing is signed yet. It fails
// once this node has diverged.
func (c *checkpoints) freshCheckpointText(ctx context.Context) ([]byte, error) {
	head := c.waitForCheckpoint(ctx)
	if err := loadError(&c.diverged); err != nil || head == nil {
		return nil, err
	}
	return head.text(), nil
}

// signAnchored returns a new checkpoint, or nil if none is due.
func (c *checkpoints) signAnchored() (*signedHead, error) {
	if c.diverged.Load() != nil {
		return nil, nil
	}
	net, err := c.store.Network()
	if err != nil || net == nil {
		return nil, err
	}
	if err := c.recovery.saveAnchor(); err != nil {
		return nil, err
	}
	anchored := c.recovery.anchor.load()
	current := ledger.Checkpoint{Origin: net.Origin, Size: anchored.Size, Root: anchored.Root}
	last := c.newest.Load()
	if current.Size == 0 || last != nil && last.checkpoint == current && c.isFreshlyCosigned(last) {
		return nil, nil
	}
	note, err := c.sign(current)
	return &signedHead{checkpoint: current, note: note}, err
}

// sign is the only function that signs this node's own checkpoints. The caller must first save the
// head in the anchor, so that a crash cannot make the node forget what it has signed.
func (c *checkpoints) sign(head ledger.Checkpoint) ([]byte, error) {
	if problem := c.diverged.Load(); problem != nil {
		return nil, *problem
	}
	own, err := c.signersFor(head.Origin)
	if err != nil {
		return nil, err
	}
	return ledger.SignCheckpoint(head, own.signer)
}

// isFreshlyCosigned reports whether all queried peers have responded and the last round is recent. It
// dates the round by this node's own cosignature, because the peers' cosignatures may come from
// earlier rounds.
func (c *checkpoints) isFreshlyCosigned(h *signedHead) bool {
	return h.complete && c.now().Sub(h.cosignatures[c.id].at) <= recosignAfter
}

// cosignerReply is the answer of another node to our checkpoint.
type cosignerReply struct {
	node     *risk.NodeRecord
	line     string // the peer's cosignature line
	conflict []byte // the peer's own signed checkpoint, if its root differs
}

// collectCosignatures asks other nodes to cosign a checkpoint. It adds the cosignatures of other
// institutions, and this node's own.
func (c *checkpoints) collectCosignatures(ctx context.Context, head *signedHead) *signedHead {
	head.cosignatures, head.rounds = c.earlierCosignatures(head)
	nodes, err := c.store.Nodes()
	if err != nil {
		c.log.Error("alarm", "error", fmt.Errorf("checkpoint: %w", err))
		return head
	}
	cosigners := c.cosignersToAsk(nodes)
	replies := c.askAll(ctx, head, cosigners)
	head.complete = len(replies) == len(cosigners)
	if hasConflict(replies) {
		replies = append(replies, c.askAll(ctx, head, c.remainingCandidates(cosigners, filterVoters(nodes)))...)
	}
	conflictingVoters, voters := 0, len(filterVoters(nodes))
	for _, r := range replies {
		switch {
		case r.line != "" && r.node.Institution != c.creds.Identity.Institution:
			head.cosignatures[r.node.Node] = cosignerLine{r.line, r.node.Institution, c.now()}
		case r.conflict != nil && loadError(&c.recovery.aheadOfNetworkAlarm) == nil: // a node that is ahead has its own alarm
			c.log.Error("alarm", "error", alarmkind.Forked.Errorf("another node has another root at this size: one of the two has diverged or is forged"),
				"node", r.node.Name, "size", head.checkpoint.Size, "theirs", string(r.conflict), "ours", string(head.note))
			if r.node.Suffrage == risk.Voter {
				conflictingVoters++
			}
		}
	}
	if conflictingVoters > voters/2 {
		c.markDiverged(alarmkind.Diverged.Errorf("at size %d, this node's ledger has root %x, but most voters have a different root. This node is faulty: %s, and must be restarted so that it can be rebuilt from its peers", head.checkpoint.Size, head.checkpoint.Root, divergedMarker))
		return c.newest.Load()
	}
	ownCosignature, err := c.cosignature(head.checkpoint)
	if err != nil {
		c.log.Error("alarm", "error", err)
		return head
	}
	head.cosignatures[c.id] = cosignerLine{ownCosignature, c.creds.Identity.Institution, c.now()}
	head.cosignatures = selectSignatureLines(head.cosignatures, c.id)
	return head
}

// cosignature returns this node's timestamped signature of a checkpoint. A node also cosigns its own
// checkpoints, because the plain signature has no timestamp. In a three-node network, an auditor
// needs the timestamps of both followers to check the leader's clock.
func (c *checkpoints) cosignature(head ledger.Checkpoint) (string, error) {
	own, err := c.signersFor(head.Origin)
	if err != nil {
		return "", err
	}
	return own.cosigner.Line(head, c.now())
}

// earlierCosignatures returns the cosignatures already collected for this checkpoint, and the number
// of the new round.
func (c *checkpoints) earlierCosignatures(head *signedHead) (lines map[risk.ID]cosignerLine, round int) {
	last := c.newest.Load()
	if last != nil && last.checkpoint == head.checkpoint {
		return maps.Clone(last.cosignatures), last.rounds + 1
	}
	lines = map[risk.ID]cosignerLine{}
	if last == nil { // first round since startup
		var err error
		if lines, err = c.loadSavedSignatures(head.checkpoint); err != nil {
			c.log.Warn("failed to read the saved cosignatures", "error", err)
		}
	}
	return lines, 1
}

// divergedMarker is part of the error that markDiverged saves. The next start looks for this text
// to learn why the data is untrusted.
const divergedMarker = "it has diverged, signs nothing more"

// hasDiverged reports whether the data is untrusted because the node has diverged. The file that
// markUntrusted writes is only a text in all releases, and another release may have written it.
func (e *untrustedError) hasDiverged() bool { return strings.Contains(e.reason, divergedMarker) }

// markDiverged stops this node from signing. Its answers to checks are stale until it restarts. It is
// then rebuilt, unless its peers are missing some of its data.
func (c *checkpoints) markDiverged(reason error) {
	c.diverged.Store(&reason)
	c.log.Error("alarm", "error", reason)
	c.recovery.markUntrusted(reason)
}

// askAll asks the nodes concurrently, and returns the valid replies that arrive before the timeout.
func (c *checkpoints) askAll(ctx context.Context, head *signedHead, nodes []*risk.NodeRecord) []cosignerReply {
	ctx, cancel := context.WithTimeout(ctx, cosignerTimeout)
	defer cancel()
	var wait sync.WaitGroup
	replies := make([]cosignerReply, len(nodes))
	for i, record := range nodes {
		wait.Go(func() { replies[i] = c.askOne(ctx, record, head) })
	}
	wait.Wait()
	return slices.DeleteFunc(replies, func(r cosignerReply) bool { return r.line == "" && r.conflict == nil })
}

// askOne asks one node, and verifies its reply with that node's log key. It returns an empty reply if the
// verification fails.
func (c *checkpoints) askOne(ctx context.Context, record *risk.NodeRecord, head *signedHead) cosignerReply {
	answer, err := c.ask(ctx, record, head.note)
	if err != nil {
		return cosignerReply{}
	}
	r := cosignerReply{node: record}
	if answer.Line != "" {
		if strings.IndexByte(answer.Line, '\n') != len(answer.Line)-1 {
			return cosignerReply{} // a node may add only its own line
		}
		verifier, err := ledger.NewCosignatureVerifier(peerledger.CosignerName(head.checkpoint.Origin, record.Node), record.LogKey.Bytes[:])
		if err != nil {
			return cosignerReply{}
		}
		if _, _, err := ledger.OpenCheckpoint(append(slices.Clone(head.note), answer.Line...), head.checkpoint.Origin, verifier); err == nil {
			r.line = answer.Line
		}
		return r
	}
	otherCheckpoint, err := peerledger.OpenSigned(answer.Other, head.checkpoint.Origin, record)
	if err == nil && otherCheckpoint.Size == head.checkpoint.Size && otherCheckpoint.Root != head.checkpoint.Root {
		r.conflict = answer.Other
	}
	return r
}

// askCosigner sends a Cosign request to a peer.
func (c *checkpoints) askCosigner(ctx context.Context, record *risk.NodeRecord, note []byte) (*apiv1.CosignResponse, error) {
	conn, err := c.peers.dial(addressOf(record))
	if err != nil {
		return nil, err
	}
	return apiv1.NewPeersClient(conn).Cosign(ctx, &apiv1.CosignRequest{Checkpoint: note})
}

// Cosign answers another node with a cosignature. If the roots differ, it answers with our own
// checkpoint, which is evidence against one of the two nodes.
func (s *peerService) Cosign(ctx context.Context, req *apiv1.CosignRequest) (*apiv1.CosignResponse, error) {
	c := s.checkpoints
	asker, origin, err := c.callerRecord(ctx)
	if err != nil {
		return nil, err
	}
	return c.cosign(ctx, asker, origin, req.Checkpoint)
}

func (c *checkpoints) cosign(ctx context.Context, asker *risk.NodeRecord, origin string, note []byte) (*apiv1.CosignResponse, error) {
	theirs, err := peerledger.OpenSigned(note, origin, asker)
	if err != nil {
		return nil, status.Errorf(codes.InvalidArgument, "checkpoint: %v", err)
	}
	if problem := c.diverged.Load(); problem != nil {
		return nil, status.Error(codes.FailedPrecondition, (*problem).Error())
	}
	ctx, cancel := context.WithTimeout(ctx, cosignerTimeout)
	defer cancel()
	if _, err := c.checker.Wait(ctx, theirs.Size); err != nil {
		return nil, status.Errorf(codes.Unavailable, "checkpoint: the checkpoint has %d leaves, but this node has only %d; retry shortly", theirs.Size, c.checker.Load().Head.Size)
	}
	if err := c.recovery.saveAnchor(); err != nil { // before anything is signed; see sign
		return nil, env.InternalError(err)
	}
	root, err := ledger.RootAt(theirs.Size, c.store.Hashes)
	if err != nil {
		return nil, status.Errorf(codes.Unavailable, "checkpoint: this node cannot compute its ledger root at size %d: %v", theirs.Size, err)
	}
	own := ledger.Checkpoint{Origin: origin, Size: theirs.Size, Root: root}
	if own != theirs && loadError(&c.recovery.aheadOfNetworkAlarm) != nil {
		return nil, status.Error(codes.FailedPrecondition, errAheadOfNetwork.Error())
	}
	if own != theirs {
		note, err := c.sign(own)
		if err != nil {
			return nil, env.InternalError(err)
		}
		return &apiv1.CosignResponse{Other: note}, nil
	}
	line, err := c.cosignature(own)
	if err != nil {
		return nil, env.InternalError(err)
	}
	return &apiv1.CosignResponse{Line: line}, nil
}

// callerRecord returns the calling node's record and the ledger's origin. The caller is identified by
// its certificate.
func (c *checkpoints) callerRecord(ctx context.Context) (*risk.NodeRecord, string, error) {
	net, err := c.store.Network()
	if err != nil || net == nil {
		return nil, "", errors.Join(errNoState, err)
	}
	nodes, err := c.store.Nodes()
	if err != nil {
		return nil, "", env.InternalError(err)
	}
	caller := callerOf(ctx)
	for _, record := range nodes {
		if record.Name == caller.Name && record.Institution == caller.Institution {
			return record, net.Origin, nil
		}
	}
	return nil, "", status.Errorf(codes.PermissionDenied, "no record found for node %s of institution %s", caller.Name, caller.Institution)
}

// A checkpoint is a signed statement of the size and root hash of a node's ledger. Each node is run
// by an institution, such as a bank. Nodes of other institutions confirm the checkpoint by
// cosigning it.
//
// If all voters are lost, the network should be recovered from the survivor with the most data. A
// survivor proves its ledger size with a cosigned checkpoint, but by then there may be no node left
// to sign one. So each node saves its latest cosigned checkpoint to disk.

// cosignedInterval is the minimum interval between writes of the file.
const cosignedInterval = 10 * time.Second

// cosignedFile tracks the last saved checkpoint. The file contains the same text that the node
// serves. Only checkpoints.run uses this type.
type cosignedFile struct {
	saved   ledger.Checkpoint
	savedAt time.Time
}

func (c *checkpoints) cosignedPath() string { return filepath.Join(c.cfg.Data, "cosigned") }

// saveCosigned saves a checkpoint if a node of another institution has cosigned it.
func (c *checkpoints) saveCosigned(head *signedHead) error {
	f := &c.cosigned
	if head == nil || head.checkpoint == f.saved || c.now().Sub(f.savedAt) < cosignedInterval {
		return nil
	}
	for _, line := range head.cosignatures {
		if line.institution != c.creds.Identity.Institution {
			f.saved, f.savedAt = head.checkpoint, c.now()
			return env.WriteFile(c.cosignedPath(), head.text())
		}
	}
	return nil
}

// loadSavedSignatures returns the signature lines of other institutions from the saved file,
// provided that the file contains the given checkpoint. It verifies each signature against the
// signer's registered key.
func (c *checkpoints) loadSavedSignatures(checkpoint ledger.Checkpoint) (map[risk.ID]cosignerLine, error) {
	lines := map[risk.ID]cosignerLine{}
	text, err := os.ReadFile(c.cosignedPath())
	if errors.Is(err, os.ErrNotExist) {
		return lines, nil
	}
	if err != nil {
		return lines, err
	}
	nodes, err := c.store.Nodes()
	if err != nil {
		return lines, err
	}
	for _, record := range nodes {
		name := peerledger.CosignerName(checkpoint.Origin, record.Node)
		verifier, err := ledger.NewCosignatureVerifier(name, record.LogKey.Bytes[:])
		if err != nil || record.Institution == c.creds.Identity.Institution {
			continue // invalid key, or our own institution
		}
		saved, signatures, err := ledger.OpenCheckpoint(text, checkpoint.Origin, verifier)
		if err != nil || saved != checkpoint {
			continue
		}
		for line := range strings.Lines(string(text)) {
			if strings.HasPrefix(line, "— "+name+" ") {
				lines[record.Node] = cosignerLine{line, record.Institution, signatures[0].Time}
			}
		}
	}
	return lines, nil
}

// In each round, a node asks other nodes to cosign its latest checkpoint, which is the size and
// root hash of its ledger. A cosignature includes the signer's current time, so it can expose a
// leader that gave a command a false timestamp. Such a proof needs only two other institutions, so a
// node asks only a few peers per round, even in a large network.
const (
	// maxPeersPerRound is the number of peers asked per round. Peers are chosen round-robin in id
	// order, starting after the asking node, so the load is spread evenly.
	maxPeersPerRound = 8
	// maxVotersPerRound is the number of additional voters that a voter asks per round. Non-voters
	// ask no additional voters, so the load on voters does not grow with the network.
	maxVotersPerRound = 8
	// maxServedCosigners is the maximum number of cosignatures in a served checkpoint. The common
	// parser, golang.org/x/mod/sumdb/note, accepts at most 100 signatures, and this limit leaves
	// room for third parties to add theirs.
	maxServedCosigners = 60
)

// cosignersToAsk returns the nodes to ask in this round. Each node is given by its membership
// record, a risk.NodeRecord. A voter asks other voters first, so that a voter with a diverged ledger
// is detected before it becomes leader.
func (c *checkpoints) cosignersToAsk(nodes []*risk.NodeRecord) (cosigners []*risk.NodeRecord) {
	ring := slices.SortedFunc(slices.Values(nodes), func(a, b *risk.NodeRecord) int { return bytes.Compare(a.Node[:], b.Node[:]) })
	last := c.lastAsked
	if last.IsZero() {
		last = c.id
	}
	voters := filterVoters(ring)
	if slices.ContainsFunc(voters, func(r *risk.NodeRecord) bool { return r.Node == c.id }) {
		cosigners = nextInRing(last, c.remainingCandidates(nil, voters), maxVotersPerRound)
	}
	peers := nextInRing(last, c.remainingCandidates(cosigners, ring), maxPeersPerRound)
	if len(peers) > 0 {
		c.lastAsked = peers[len(peers)-1].Node
	}
	return append(cosigners, peers...)
}

// nextInRing returns up to limit nodes that follow last in id order, wrapping around at the end.
func nextInRing(last risk.ID, ring []*risk.NodeRecord, limit int) []*risk.NodeRecord {
	start, found := slices.BinarySearchFunc(ring, last, func(r *risk.NodeRecord, id risk.ID) int { return bytes.Compare(r.Node[:], id[:]) })
	if found {
		start++
	}
	return slices.Concat(ring[start:], ring[:start])[:min(limit, len(ring))]
}

func filterVoters(nodes []*risk.NodeRecord) []*risk.NodeRecord {
	return slices.DeleteFunc(slices.Clone(nodes), func(r *risk.NodeRecord) bool { return r.Suffrage != risk.Voter })
}

// remainingCandidates returns a copy of nodes that excludes this node and the nodes already
// selected.
func (c *checkpoints) remainingCandidates(selected, nodes []*risk.NodeRecord) []*risk.NodeRecord {
	return slices.DeleteFunc(slices.Clone(nodes), func(r *risk.NodeRecord) bool { return r.Node == c.id || slices.Contains(selected, r) })
}

// hasConflict reports whether any reply shows a ledger that differs from this node's. If so, the
// caller goes on to ask all voters, because a node stops signing checkpoints only if a majority of
// the voters contradicts it.
func hasConflict(replies []cosignerReply) bool {
	return slices.ContainsFunc(replies, func(r cosignerReply) bool { return r.conflict != nil })
}

// selectSignatureLines chooses the signature lines to serve: this node's own line, and up to
// maxServedCosigners others. It first picks the newest line of each institution, because a proof of
// a false timestamp needs signatures from several institutions. It fills any remaining places with
// the newest of the other lines.
func selectSignatureLines(lines map[risk.ID]cosignerLine, self risk.ID) map[risk.ID]cosignerLine {
	newest := slices.SortedFunc(maps.Keys(lines), func(a, b risk.ID) int {
		return cmp.Or(lines[b].at.Compare(lines[a].at), bytes.Compare(a[:], b[:]))
	})
	seenInstitutions := map[string]bool{}
	var preferred, remaining []risk.ID
	for _, id := range newest {
		switch institution := lines[id].institution; {
		case id == self:
		case seenInstitutions[institution]:
			remaining = append(remaining, id)
		default:
			seenInstitutions[institution] = true
			preferred = append(preferred, id)
		}
	}
	selected := map[risk.ID]cosignerLine{}
	if ownLine, ok := lines[self]; ok {
		selected[self] = ownLine
	}
	ordered := append(preferred, remaining...)
	for _, id := range ordered[:min(maxServedCosigners, len(ordered))] {
		selected[id] = lines[id]
	}
	return selected
}
