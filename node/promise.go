package node

import (
	"context"
	"errors"
	"fmt"
	"sync"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// promiseTimeLimit is the time that a leader has to fulfill a promise.
//
// Once a command is on the leader's disk, the leader signs a promise that the command will appear in
// the ledger. It does not wait for other nodes. With the promise, a client can prove that its command
// was dropped.
//
// The node keeps its promise even after a crash or a leader change, by resubmitting entries that raft
// removes from its log; see resubmit.go. The promise can still be broken if no majority is available
// in time, if the node's disk is lost, or if a snapshot replaces the node's log.
const promiseTimeLimit = 30 * time.Second

// promise signs a promise for a command, given the timestamp that the leader assigned. It returns nil
// if this node cannot sign, or if that timestamp would keep the command out of the ledger. It also
// returns nil if the command expires before the promise is due, because such a command might not
// survive a leader change.
func (r *replication) promise(signed *risk.Signed, stampedAt int64) []byte {
	command, err := risk.DecodeCommand(signed.Header)
	if err != nil || command.NotAfter < stampedAt+promiseTimeLimit.Milliseconds() || command.Time > stampedAt+risk.MaxAheadMillis || command.Params.Kind() == risk.KindResetTime {
		return nil
	}
	net, err := r.store.Network()
	if err != nil || net == nil || r.checkpoints.diverged.Load() != nil {
		return nil
	}
	p, err := r.checkpoints.signersFor(net.Origin)
	if err != nil {
		return nil
	}
	dueAt := stampedAt + promiseTimeLimit.Milliseconds()
	note, err := ledger.SignPromise(ledger.Promise{Origin: net.Origin, Command: ledger.Hash(signed.ID()), At: stampedAt, By: dueAt, NotAfter: command.NotAfter}, p.signer)
	if err != nil {
		return nil
	}
	return note
}

// promiseNotifier sends a promise once the entry is on disk. Call end before returning the result of
// the proposal, so that the promise never follows the result.
type promiseNotifier struct {
	entryStored  chan struct{}
	proposalDone chan struct{}
	sending      sync.WaitGroup
}

func newPromiseNotifier(sendPromise func()) *promiseNotifier {
	w := &promiseNotifier{entryStored: make(chan struct{}), proposalDone: make(chan struct{})}
	w.sending.Go(func() {
		select {
		case <-w.entryStored:
		case <-w.proposalDone:
			select {
			case <-w.entryStored:
			default:
				return
			}
		}
		sendPromise()
	})
	return w
}

// end marks the proposal as done. If the entry was stored, end waits until the promise has been sent.
func (w *promiseNotifier) end() {
	close(w.proposalDone)
	w.sending.Wait()
}

// withPromise adds the leader's promise to the error of a command whose outcome is unknown.
func withPromise(err error, promise []byte) error {
	if len(promise) == 0 {
		return err
	}
	detailed, detailErr := status.Convert(err).WithDetails(&apiv1.Promised{Promise: promise})
	if detailErr != nil {
		return err
	}
	return detailed.Err()
}

// maxAbsenceAge is how stale a node's data may be when the node signs that a command is absent.
const maxAbsenceAge = 2 * time.Second

// Absent returns a signed statement that a promised command is not in this node's ledger. The node
// must be up to date, and the command must be so recent that its outcome cannot have been forgotten.
//
// Nodes eventually forget the outcomes of expired commands. The request must therefore contain the
// promise, which includes the command's expiry time. If a command id were enough, a caller could
// obtain false statements about forgotten commands.
func (s *commandService) Absent(_ context.Context, req *apiv1.AbsentRequest) (*apiv1.AbsentResponse, error) {
	if err := errors.Join(s.ready(), s.replication.requireFreshView()); err != nil {
		return nil, status.Error(codes.Unavailable, err.Error())
	}
	return s.replication.absent(req)
}

func (r *replication) absent(req *apiv1.AbsentRequest) (*apiv1.AbsentResponse, error) {
	promise, err := r.readPromise(req.Promise)
	if err != nil {
		return nil, status.Errorf(codes.InvalidArgument, "promise: %v", err)
	}
	found, head, err := r.store.LookupOutcome(risk.Hash(promise.Command), promise.NotAfter)
	if err != nil {
		return nil, refusalStatus(err)
	}
	if found != nil {
		return &apiv1.AbsentResponse{Leaf: &found.Leaf}, nil
	}
	if err := r.recovery.saveAnchor(); err != nil {
		return nil, env.InternalError(err)
	}
	p, err := r.checkpoints.signersFor(promise.Origin)
	if err != nil {
		return nil, env.InternalError(err)
	}
	note, err := ledger.SignAbsence(ledger.Absence{Origin: promise.Origin, Command: promise.Command, Promise: promise.Hash(),
		Time: r.now().UnixMilli(), Size: head.Size, Root: ledger.Hash(head.Root)}, p.signer)
	if err != nil {
		return nil, env.InternalError(err)
	}
	return &apiv1.AbsentResponse{Absence: note}, nil
}

// readPromise parses a promise without verifying its signature. Whether a command is absent does not
// depend on the signer, who may since have changed keys or left the network.
func (r *replication) readPromise(note []byte) (ledger.Promise, error) {
	net, err := r.store.Network()
	if err != nil || net == nil {
		return ledger.Promise{}, errors.Join(err, errNoState)
	}
	return ledger.ReadPromise(note, net.Origin)
}

func (r *replication) requireFreshView() error {
	if r.checker.Age() > maxAbsenceAge {
		return fmt.Errorf("this node's data may be more than %s old; try again in a moment", maxAbsenceAge)
	}
	return nil
}
