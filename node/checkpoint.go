package node

import (
	"context"
	"crypto/ed25519"
	"errors"
	"fmt"
	"maps"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/ledger"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/node/peerledger"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// A node signs the head that its anchor has saved, and asks some other nodes to cosign it (see
// cosigners.go). They do so if their own ledgers had the same root at that size. So several nodes confirm
// each checkpoint, and a node whose ledger is different learns this within a round.
const (
	checkpointEvery = time.Second
	// checkpointGap is the shortest time between two rounds, however often checkpoints are requested.
	checkpointGap = 100 * time.Millisecond
	// recosignAfter is the maximum age of a cosignature on a quiet network. Its time shows an auditor
	// that no later leaf was stamped before it.
	recosignAfter    = 10 * time.Second
	cosignerPatience = 500 * time.Millisecond
)

// checkpoints signs this node's ledger and has other nodes cosign it:
//
//   - checkpoint.go: signs, asks for cosignatures, and cosigns for others
//   - cosigners.go: which nodes a round asks, and which a served checkpoint names
//   - cosignedfile.go: keeps cosignatures over a restart
type checkpoints struct {
	*base
	recovery *recovery // its anchor remembers what was signed
	store    *store.Store
	checker  *check.Checker
	key      ed25519.PrivateKey

	signers  atomic.Pointer[signers]
	newest   atomic.Pointer[signedHead]
	wanted   chan struct{}         // holds one signal: a newer one is wanted
	diverged atomic.Pointer[error] // why nothing is signed any more

	// ask sends the note of a checkpoint to another node.
	ask       func(ctx context.Context, of *risk.NodeRecord, note []byte) (*apiv1.CosignResponse, error)
	lastAsked risk.ID // the last node that was asked in turn; only run uses it

	cosigned cosignedFile
}

// newCheckpoints is called when the state is open. The key is the node's log key.
func newCheckpoints(b *base, rec *recovery, s *store.Store, view *check.Checker, key ed25519.PrivateKey) *checkpoints {
	c := &checkpoints{base: b, recovery: rec, store: s, checker: view, key: key, wanted: make(chan struct{}, 1)}
	c.ask = c.askCosigner
	return c
}

// signers sign and cosign for one origin. They are kept, because making them costs as much as a
// signature: the key is checked against its public half first.
type signers struct {
	origin   string
	signer   ledger.Signer
	cosigner *ledger.Cosigner
}

// signersFor returns this node's signers for an origin. The origin of a ledger never changes.
func (c *checkpoints) signersFor(origin string) (*signers, error) {
	if made := c.signers.Load(); made != nil && made.origin == origin {
		return made, nil
	}
	signer, err := ledger.NewSigner(origin, c.key)
	if err != nil {
		return nil, err
	}
	cosigner, err := ledger.NewCosigner(peerledger.CosignerName(origin, c.id), c.key)
	if err != nil {
		return nil, err
	}
	made := &signers{origin: origin, signer: signer, cosigner: cosigner}
	c.signers.Store(made)
	return made, nil
}

// signedHead is a checkpoint with its cosignatures. It does not change once it is the newest.
type signedHead struct {
	checkpoint ledger.Checkpoint
	note       []byte
	lines      map[risk.ID]cosignerLine
	complete   bool // all nodes that were asked have answered
	rounds     int  // how often others were asked about this checkpoint
}

// cosignerRounds is how many rounds a request for a checkpoint waits for cosignatures. So a node that is
// busy for a moment can answer in the next round, and a node that is down does not delay the request for
// long.
const cosignerRounds = 3

func (h *signedHead) isCollected() bool { return h.complete || h.rounds >= cosignerRounds }

type cosignerLine struct {
	line        string
	institution string
	at          time.Time
}

// text returns the note as it is served.
func (h *signedHead) text() []byte {
	text := slices.Clone(h.note)
	for _, id := range slices.SortedFunc(maps.Keys(h.lines), func(a, b risk.ID) int { return slices.Compare(a[:], b[:]) }) {
		text = append(text, h.lines[id].line...)
	}
	return text
}

// run signs the head that the anchor has saved, and has it cosigned, in rounds.
func (c *checkpoints) run(ctx context.Context) error {
	for env.Pause(ctx, checkpointGap) {
		timer := time.NewTimer(checkpointEvery - checkpointGap)
		select {
		case <-timer.C:
		case <-c.wanted:
		case <-ctx.Done():
		}
		timer.Stop()
		if err := c.runRound(ctx); err != nil {
			c.log.Error("alarm", "error", fmt.Errorf("checkpoint: %w", err))
		}
	}
	c.cosigned.savedAt = time.Time{} // so that the last one is saved at once
	if err := c.saveCosigned(c.newest.Load()); err != nil {
		c.log.Warn("the cosignatures could not be saved for the next start", "error", err)
	}
	return nil
}

// runRound runs one round. It does nothing if the last checkpoint is still good enough.
func (c *checkpoints) runRound(ctx context.Context) error {
	head, err := c.signAnchored()
	if err == nil && head != nil {
		c.newest.Store(c.collectCosignatures(ctx, head))
	}
	return errors.Join(err, c.saveCosigned(c.newest.Load()))
}

// checkpointPatience is how long a request waits for a new checkpoint.
const checkpointPatience = 2 * time.Second

// waitForCheckpoint returns a checkpoint of everything that the view had at the time of the request, with
// cosignatures. If this takes too long, it returns the newest checkpoint there is. It returns nil if
// nothing is signed.
func (c *checkpoints) waitForCheckpoint(ctx context.Context) *signedHead {
	size := c.checker.Load().Head.Size
	deadline := time.NewTimer(checkpointPatience)
	defer deadline.Stop()
	for {
		head := c.newest.Load()
		if head != nil && head.checkpoint.Size >= size && head.isCollected() || c.diverged.Load() != nil {
			return head
		}
		select {
		case c.wanted <- struct{}{}:
		default: // there is a signal already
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

// freshText returns the text of a fresh checkpoint, or nil if nothing is signed yet. It fails once this
// node has diverged.
func (c *checkpoints) freshText(ctx context.Context) ([]byte, error) {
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
	now := ledger.Checkpoint{Origin: net.Origin, Size: anchored.Size, Root: anchored.Root}
	last := c.newest.Load()
	if now.Size == 0 || last != nil && last.checkpoint == now && c.isFreshlyCosigned(last) {
		return nil, nil
	}
	note, err := c.sign(now)
	return &signedHead{checkpoint: now, note: note}, err
}

// sign is the only function that signs this node's own checkpoints. The anchor must have the head before.
// So a crash cannot make the node forget what it has signed.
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

// isFreshlyCosigned reports whether a checkpoint is good enough. It uses the time of this node's own
// cosignature, which each round renews. The others' cosignatures may come from earlier rounds.
func (c *checkpoints) isFreshlyCosigned(h *signedHead) bool {
	return h.complete && c.now().Sub(h.lines[c.id].at) <= recosignAfter
}

// cosignerReply is the answer of another node to our checkpoint.
type cosignerReply struct {
	node     *risk.NodeRecord
	line     string // of its cosignature
	conflict []byte // its own signed checkpoint with another root
}

// collectCosignatures asks other nodes to cosign a checkpoint. It adds the cosignatures of other
// institutions, and this node's own.
func (c *checkpoints) collectCosignatures(ctx context.Context, head *signedHead) *signedHead {
	head.lines, head.rounds = c.earlierRounds(head)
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
	against, voters := 0, len(filterVoters(nodes))
	for _, r := range replies {
		switch {
		case r.line != "" && r.node.Institution != c.creds.Identity.Institution:
			head.lines[r.node.Node] = cosignerLine{r.line, r.node.Institution, c.now()}
		case r.conflict != nil && loadError(&c.recovery.aheadOfNetworkAlarm) == nil: // a node that is ahead has its own alarm
			c.log.Error("alarm", "error", "another node has another root at this size: one of the two has diverged or is forged",
				"node", r.node.Name, "size", head.checkpoint.Size, "theirs", string(r.conflict), "ours", string(head.note))
			if r.node.Suffrage == risk.Voter {
				against++
			}
		}
	}
	if against > voters/2 {
		c.markDiverged(fmt.Errorf("at %d leaves this node's ledger has root %x, and a majority of the voters has a different one: %s, and must be restarted, so that the others rebuild it", head.checkpoint.Size, head.checkpoint.Root, hasDiverged))
		return c.newest.Load()
	}
	ownCosignature, err := c.cosignature(head.checkpoint)
	if err != nil {
		c.log.Error("alarm", "error", err)
		return head
	}
	head.lines[c.id] = cosignerLine{ownCosignature, c.creds.Identity.Institution, c.now()}
	head.lines = selectLines(head.lines, c.id)
	return head
}

// cosignature returns this node's signed statement that it has a head, with the time. Our own checkpoint
// needs it too, because its plain signature has no time. An auditor of three nodes needs the clocks of
// two besides the leader's.
func (c *checkpoints) cosignature(of ledger.Checkpoint) (string, error) {
	own, err := c.signersFor(of.Origin)
	if err != nil {
		return "", err
	}
	return own.cosigner.Line(of, c.now())
}

// earlierRounds returns the cosignatures that this checkpoint has already, and the number of the round
// that begins.
func (c *checkpoints) earlierRounds(head *signedHead) (lines map[risk.ID]cosignerLine, round int) {
	last := c.newest.Load()
	if last != nil && last.checkpoint == head.checkpoint {
		return maps.Clone(last.lines), last.rounds + 1
	}
	lines = map[risk.ID]cosignerLine{}
	if last == nil { // this process has just begun
		var err error
		if lines, err = c.loadSavedSignatures(head.checkpoint); err != nil {
			c.log.Warn("the cosignatures that were saved before this start cannot be read", "error", err)
		}
	}
	return lines, 1
}

// hasDiverged is a part of the saved reason. By it, the next start recognises why the data is untrusted.
const hasDiverged = "it has diverged, signs nothing more"

// markDiverged makes this node sign nothing more. The next start rebuilds the node, unless the others
// lack some of its data. Until then its view stays stale.
func (c *checkpoints) markDiverged(reason error) {
	c.diverged.Store(&reason)
	c.log.Error("alarm", "error", reason)
	c.recovery.markUntrusted(reason)
}

// askAll asks nodes at the same time, and returns the replies that came in time.
func (c *checkpoints) askAll(ctx context.Context, head *signedHead, nodes []*risk.NodeRecord) []cosignerReply {
	ctx, cancel := context.WithTimeout(ctx, cosignerPatience)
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

// askCosigner asks a node over the network.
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
	ctx, cancel := context.WithTimeout(ctx, cosignerPatience)
	defer cancel()
	if _, err := c.checker.Wait(ctx, theirs.Size); err != nil {
		return nil, status.Errorf(codes.Unavailable, "checkpoint: has %d leaves, but this node has %d; ask again in a moment", theirs.Size, c.checker.Load().Head.Size)
	}
	if err := c.recovery.saveAnchor(); err != nil { // before anything is signed; see sign
		return nil, env.InternalError(err)
	}
	root, err := ledger.RootAt(theirs.Size, c.store.Hashes)
	if err != nil {
		return nil, status.Errorf(codes.Unavailable, "checkpoint: this node does not hold the ledger at %d leaves: %v", theirs.Size, err)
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

// callerRecord finds the record of the node that asks, by its certificate. It also returns the origin of
// the ledger.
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
	return nil, "", status.Errorf(codes.PermissionDenied, "there is no node record of %s of %s", caller.Name, caller.Institution)
}
