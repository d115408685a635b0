package node

import (
	"context"
	"errors"
	"fmt"
	"io"
	"slices"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/ledger"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/node/serving"
	"github.com/risknet/risknet/node/wire"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
	"github.com/risknet/risknet/store"
)

// commandService accepts signed commands. Any node can pass on a command, and none can change it.
type commandService struct {
	apiv1.UnimplementedCommandsServer
	replication *replication
	institution *ownInstitution
	metrics     *metrics
	ready       func() error
}

func (s *commandService) Submit(ctx context.Context, req *apiv1.SubmitRequest) (*apiv1.Receipt, error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, status.Error(codes.InvalidArgument, err.Error())
	}
	var promise []byte
	receipt, err := s.replication.submit(ctx, req, true, func(note []byte) { promise = note })
	if err != nil {
		s.metrics.submits.WithLabelValues("failed").Inc()
		return nil, withPromise(err, promise)
	}
	receipt.Promise = promise
	s.institution.learnReporter(ctx, req, receipt)
	s.metrics.submits.WithLabelValues(receipt.Result).Inc()
	if err := s.replication.awaitVisible(ctx, req, receipt); err != nil {
		return nil, err
	}
	return receipt, nil
}

// submit orders and applies a command: here if this node leads, otherwise at the leader, if mayForward is
// true. It calls promised with the promise of each leader that gives one.
func (r *replication) submit(ctx context.Context, req *apiv1.SubmitRequest, mayForward bool, promised func(note []byte)) (*apiv1.Receipt, error) {
	signed, err := risk.DecodeSigned(req.Signed)
	if err != nil {
		return nil, refusalStatus(err)
	}
	if r.head().Size == 0 {
		return nil, errNoState
	}
	if !r.wasPromised(req, signed, mayForward) {
		if err := r.precheck(signed); err != nil {
			return nil, err
		}
	}
	ctx, cancel := context.WithTimeout(ctx, r.cfg.Limits.SubmitWait)
	defer cancel()
	if !mayForward {
		return r.propose(ctx, signed, promised)
	}
	return r.proposeOrForward(ctx, req, signed, promised)
}

// wasPromised reports whether another node sends a command together with a valid promise of a leader.
// Such a command always becomes a leaf. But if its author's key was retired meanwhile, the leaf only says
// that.
func (r *replication) wasPromised(req *apiv1.SubmitRequest, signed *risk.Signed, fromOutside bool) bool {
	if fromOutside || len(req.Promise) == 0 {
		return false
	}
	net, err := r.store.Network()
	if err != nil || net == nil {
		return false
	}
	nodes, err := r.store.Nodes()
	if err != nil {
		return false
	}
	return slices.ContainsFunc(nodes, func(record *risk.NodeRecord) bool {
		key, err := ledger.NewVerifier(net.Origin, record.LogKey.Bytes[:])
		if err != nil {
			return false
		}
		promise, err := ledger.OpenPromise(req.Promise, key)
		return err == nil && risk.Hash(promise.Command) == signed.ID()
	})
}

// retryInterval is how long a command waits before it is sent to the leader again.
const retryInterval = 50 * time.Millisecond

// proposeOrForward lets the current leader order a command, and waits if there is an election. It may
// send the command several times, because the same bytes are applied only once.
func (r *replication) proposeOrForward(ctx context.Context, req *apiv1.SubmitRequest, signed *risk.Signed, promised func(note []byte)) (*apiv1.Receipt, error) {
	for {
		_, moved := r.raft.Leadership()
		receipt, err := r.propose(ctx, signed, promised)
		if errors.Is(err, consensus.ErrNotLeader) {
			receipt, err = r.forward(ctx, req, moved, promised)
		}
		if status.Code(err) != codes.Unavailable {
			return receipt, err
		}
		timer := time.NewTimer(retryInterval)
		select {
		case <-moved:
		case <-timer.C:
		case <-r.closing:
			return nil, err
		case <-ctx.Done():
			return nil, err
		}
		timer.Stop()
	}
}

// errNoState is the answer of a node without a state, because it was not founded yet or has just begun a
// new incarnation. Another node can be asked.
var errNoState = serving.ErrNoState

// precheck refuses early what the network would refuse later, so that only one node has the work. The
// network does not rely on it.
func (r *replication) precheck(signed *risk.Signed) error {
	cmd, err := r.store.Verify(signed, r.clocks.correctedNow().UnixMilli())
	if err != nil {
		return refusalStatus(r.clocks.explainTimeError(err, signed))
	}
	switch p := cmd.Params.(type) {
	case *risk.PublishRules:
		return r.acceptsRules(signed.Bodies[0].Data)
	case *risk.OpenEpoch:
		return r.holdsKey(p)
	case *risk.SwitchRule:
		return r.validateRule(p)
	case *risk.Erase:
		return r.validateErasure(p)
	case *risk.RaiseProtocol:
		if p.Version > risk.ProtocolVersion {
			return status.Errorf(codes.FailedPrecondition, "version: this node applies protocols up to %d; upgrade the nodes first", risk.ProtocolVersion)
		}
	}
	return nil
}

// validateErasure returns an error if an erasure would hide another listing from checks.
func (r *replication) validateErasure(erase *risk.Erase) error {
	conflict, err := r.store.FindHidden(erase, r.clocks.correctedNow().UnixMilli())
	if err != nil || conflict == nil {
		return err
	}
	return status.Errorf(codes.FailedPrecondition, "listings: erasing %s needs protocol 8, because its reporter listed the same identifier again as %s; raise the protocol first (risknet cluster protocol), or leave out %[1]s",
		conflict.Erased, conflict.Hidden)
}

// acceptsRules returns an error if a rule set has faults, or if it reads a fact that nodes of earlier releases may not know.
func (r *replication) acceptsRules(source []byte) error {
	program, err := rules.CompileReceived(r.store, source)
	if err != nil {
		return status.Errorf(codes.InvalidArgument, "rules: %v", err)
	}
	network, err := r.store.Network()
	if err != nil {
		return err
	}
	if needed, fact := program.NeededProtocol(); network.Protocol < needed {
		return status.Errorf(codes.FailedPrecondition, "rules: %s needs protocol %d, and the network has %d in force; raise the protocol first (risknet cluster protocol), or leave out the rules that read it",
			fact, needed, network.Protocol)
	}
	return nil
}

// holdsKey returns an error if the hub opens an epoch whose key this node does not have. Every node
// without the key would have to stop.
func (r *replication) holdsKey(p *risk.OpenEpoch) error {
	for _, k := range r.secrets {
		if k.Epoch == p.Epoch && risk.CommitEpochKey(k.Secret) == p.Commitment {
			return nil
		}
	}
	return status.Errorf(codes.FailedPrecondition, "epoch: %s does not have the key of epoch %d, or has a different one; copy the key to every node and restart the nodes first", r.cfg.Name, p.Epoch)
}

// propose lets this node's raft order the command. It works only on the leader.
func (r *replication) propose(ctx context.Context, signed *risk.Signed, promised func(note []byte)) (*apiv1.Receipt, error) {
	r.importPace.wait(ctx, r.now, signed, min(maxImportDelay, r.cfg.Limits.SubmitWait/4))
	if r.clockSetBack.Swap(false) {
		r.raft.ForgetStamps()
	}
	entry := risk.Entry{Proposer: r.id, Signed: signed}
	notifier := newPromiseNotifier(func() {
		if note := r.promise(signed, entry.At); note != nil {
			promised(note)
		}
	})
	result, _, err := r.raft.ProposeStored(ctx, func(at int64) []byte {
		entry.At = at
		return entry.Encode()
	}, func() { close(notifier.entryStored) })
	notifier.end()
	switch {
	case errors.Is(err, consensus.ErrNotLeader):
		return nil, err
	case errors.Is(err, consensus.ErrHeld):
		return nil, status.Errorf(codes.Unavailable, "the leader accepts no commands now (%v); send the same bytes again in a moment, because another node may lead then", err)
	case errors.Is(err, consensus.ErrBusy):
		return nil, status.Errorf(codes.ResourceExhausted, "the leader has reached its limit of commands; send the same bytes again in a moment")
	case err != nil:
		return nil, status.Errorf(codes.Unavailable, "the outcome is not known (%v); send the same bytes again; the command will not be applied twice", err)
	}
	applied, ok := result.(store.Applied)
	if !ok || applied.Err != nil {
		return nil, status.Errorf(codes.Internal, "apply: %v", applied.Err)
	}
	receipt := receiptOf(&applied)
	if receipt.Repeated {
		receipt.AtMs = r.stampOf(receipt.Leaf, receipt.AtMs)
	}
	return receipt, nil
}

// stampOf returns the time of a leaf. It returns the given time if this node does not have the leaf,
// because it got a snapshot.
func (r *replication) stampOf(index uint64, otherwise int64) int64 {
	data, err := r.store.Leaf(index)
	if err != nil {
		return otherwise
	}
	leaf, err := risk.DecodeLeaf(data)
	if err != nil {
		return otherwise
	}
	return leaf.At
}

func receiptOf(a *store.Applied) *apiv1.Receipt {
	r := &apiv1.Receipt{CommandId: a.Result.ID[:], AtMs: a.At, Result: risk.Accepted.String()}
	refusal, outcomes := a.Result.Refusal, a.Result.Outcomes
	if first := a.Result.First; first != nil {
		r.Repeated, outcomes = true, first.Outcomes
		if first.Refusal != risk.Accepted {
			refusal = &risk.Error{Kind: first.Refusal, Text: "this command was refused when it was first seen"}
		}
	}
	if refusal != nil {
		r.Result, r.Field, r.Text = refusal.Kind.String(), refusal.Field, refusal.Text
	}
	r.Recorded = a.Result.Leaf || a.Result.First != nil
	r.Leaf = a.Leaf
	if command := a.Result.Command; command != nil {
		outcomes = risk.AllOutcomes(command.Params, outcomes)
	}
	r.Outcomes = wire.Outcomes(outcomes, a.Leaf)
	for _, i := range a.Result.Suspended {
		r.Outcomes[i].Suspended = true
	}
	return r
}

// forward sends the command to the leader, and gives up if the leadership changes. The leader does not
// forward it again.
func (r *replication) forward(ctx context.Context, req *apiv1.SubmitRequest, moved <-chan struct{}, promised func(note []byte)) (*apiv1.Receipt, error) {
	peer, err := r.leader()
	if err != nil {
		return nil, err
	}
	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	go func() {
		select {
		case <-moved:
			cancel()
		case <-ctx.Done():
		}
	}()
	receipt, err := handOver(ctx, peer, req, promised)
	if status.Code(err) == codes.Canceled || status.Code(err) == codes.DeadlineExceeded {
		return nil, status.Errorf(codes.Unavailable, "the leader did not answer in time; send the same bytes again; the command will not be applied twice")
	}
	return receipt, err
}

// handOver sends the command to the leader, and reads the promise and the receipt.
func handOver(ctx context.Context, leader apiv1.PeersClient, req *apiv1.SubmitRequest, promised func(note []byte)) (*apiv1.Receipt, error) {
	stream, err := leader.Forward(ctx, req)
	if err != nil {
		return nil, err
	}
	for {
		answer, err := stream.Recv()
		if errors.Is(err, io.EOF) {
			return nil, status.Error(codes.Unavailable, "the leader gave no receipt; send the same bytes again in a moment")
		}
		if err != nil {
			return nil, err
		}
		if answer.Receipt != nil {
			return answer.Receipt, nil
		}
		promised(answer.Promise)
	}
}

// awaitVisible waits until this node's own view has the command's leaf, so that the caller can read its
// own write here. If this takes too long, the receipt says visible: false.
func (r *replication) awaitVisible(ctx context.Context, req *apiv1.SubmitRequest, receipt *apiv1.Receipt) error {
	wait := r.cfg.Limits.SubmitWait
	if req.WaitMs > 0 {
		wait = min(wait, wire.Millis(req.WaitMs))
	}
	ctx, cancel := context.WithTimeout(ctx, wait)
	defer cancel()
	size := uint64(0)
	if receipt.Recorded {
		size = receipt.Leaf + 1
	}
	view, err := r.checker.Wait(ctx, size)
	receipt.Visible = err == nil && receipt.Recorded
	if err != nil {
		view = r.checker.Load()
	}
	receipt.Head = wire.Head(view.Head)
	return nil
}

// refusalStatus turns a refusal into a gRPC status whose text begins with the
// kind of refusal.
func refusalStatus(err error) error {
	refusal, ok := errors.AsType[*risk.Error](err)
	if !ok {
		return status.Error(codes.Internal, err.Error())
	}
	code := codes.InvalidArgument
	switch refusal.Kind {
	case risk.UnknownKey, risk.BadSignature, risk.KeyRetired:
		code = codes.Unauthenticated
	case risk.NotPermitted, risk.NeedsCosigner:
		code = codes.PermissionDenied
	case risk.TooNew, risk.TooOld, risk.WrongNetwork:
		code = codes.FailedPrecondition
	}
	return status.Error(code, refusal.Error())
}

// ignorePromise is for callers that need no promise.
func ignorePromise([]byte) {}

// proposeFounding proposes the founding commands, and returns when all are in the ledger. They are its
// first leaves, so a ledger with at least as many leaves has them.
func (r *replication) proposeFounding(ctx context.Context, commands []*risk.Signed) error {
	for i, signed := range commands {
		for r.head().Size < uint64(len(commands)) {
			_, moved := r.raft.Leadership()
			receipt, err := r.propose(ctx, signed, ignorePromise)
			if errors.Is(err, consensus.ErrNotLeader) && r.head().Size > 0 {
				receipt, err = r.forward(ctx, &apiv1.SubmitRequest{Signed: signed.Encode()}, moved, ignorePromise)
			}
			if err == nil && receipt.Result == risk.Accepted.String() {
				break
			}
			if err == nil {
				return fmt.Errorf("founding command %d: %s: %s %s", i+1, receipt.Result, receipt.Field, receipt.Text)
			}
			if !env.Pause(ctx, 20*time.Millisecond) {
				return nil
			}
		}
	}
	return nil
}
