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
	"github.com/risknet/risknet/ledger"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/risk"
)

// A leader promises a command when it is on its own disk, before other nodes have answered. The promise
// says that the command will be a leaf within promiseWithin. So it can be proven if the command was
// dropped. The leader keeps the promise even if it loses the leadership or crashes, because consensus
// returns the entries that are removed from its log; see resubmit.go. It cannot keep the promise if there
// is no majority for so long, if its disk is lost, or if a snapshot replaces its log.
const promiseWithin = 30 * time.Second

// promise signs the leader's promise. It returns nil if this node signs nothing, or if the command would
// not become a leaf with this stamp. It also returns nil if the command expires before the promise is
// due, because a change of leaders takes longer than some commands are valid.
func (r *replication) promise(signed *risk.Signed, at int64) []byte {
	command, err := risk.DecodeCommand(signed.Header)
	if err != nil || command.NotAfter < at+promiseWithin.Milliseconds() || command.Time > at+risk.MaxAheadMillis || command.Params.Kind() == risk.KindResetTime {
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
	dueAt := at + promiseWithin.Milliseconds()
	note, err := ledger.SignPromise(ledger.Promise{Origin: net.Origin, Command: ledger.Hash(signed.ID()), At: at, By: dueAt, NotAfter: command.NotAfter}, p.signer)
	if err != nil {
		return nil
	}
	return note
}

// promiseNotifier sends a promise once the entry is on disk, and never after the proposal has its result.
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

// end returns when the promise was sent, or will never be sent.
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

// maxAbsenceAge is the maximum age of the view of a node that signs an absence.
const maxAbsenceAge = 2 * time.Second

// Absent signs that a promised command is not in this node's ledger. The node's view must be complete,
// and the command so new that its outcome cannot have been forgotten. The promise says until when this is
// the case. With only a command id, somebody could collect such statements about commands that were
// forgotten.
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

// readPromise does not verify the signature. The answer is true whoever has signed the promise, and the
// signer may have another key by now, or may have left.
func (r *replication) readPromise(note []byte) (ledger.Promise, error) {
	net, err := r.store.Network()
	if err != nil || net == nil {
		return ledger.Promise{}, errors.Join(err, errNoState)
	}
	return ledger.ReadPromise(note, net.Origin)
}

func (r *replication) requireFreshView() error {
	if r.checker.Age() > maxAbsenceAge {
		return fmt.Errorf("this node's data may be more than %s old; ask again in a moment", maxAbsenceAge)
	}
	return nil
}
