package consensus

import (
	"errors"
	"fmt"

	"github.com/hashicorp/raft"
)

// The errors that callers can distinguish.
var (
	// ErrNotLeader: nothing was proposed. Leader returns the server that leads.
	ErrNotLeader = errors.New("this server does not lead")
	// ErrBusy: nothing was proposed, because the time ran out while the proposal waited
	// in a queue. It can be proposed again.
	ErrBusy = errors.New("too many proposals are under way")
	// ErrUnknownOutcome: nobody knows whether the proposal becomes an entry. Propose it
	// again only if it can be applied twice without harm.
	ErrUnknownOutcome = errors.New("the outcome is unknown")
	// ErrStopped: nothing was proposed, because the replica is stopping.
	ErrStopped = errors.New("this server is stopping")
	// ErrHeld: nothing was proposed, because of Config.Hold or Config.Unfit. It wraps their error.
	ErrHeld = errors.New("this server takes nothing new")
	// ErrNotEmpty: no network was founded, because there already is a log or a state.
	ErrNotEmpty = errors.New("this server has a log or a state already")

	// The following errors come from Start, Inspect, Recover and Replica.Failed.

	// ErrDisk: the disk of the log or of the machine has failed or hangs. Some data may
	// not have been written. This process writes nothing more.
	ErrDisk = errors.New("the disk failed")
	// ErrDamaged: entries of the log are missing or damaged. This server must not
	// continue under its id. It either joins again with an empty directory and a new id,
	// or continues from its state after Recover with an empty log.
	ErrDamaged = errors.New("the log is damaged")
	// ErrRestart: images arrive, but the log does not continue after them. Stop this replica and start
	// it again.
	ErrRestart = errors.New("the log does not continue after images from other servers; this server must be restarted")
)

// damageRemedy is the last part of each error text with ErrDamaged.
const damageRemedy = "keep the files, and check the disk"

// proposalError translates raft's answer to a proposal. It separates the errors after which raft
// has certainly written nothing from all others, after which the outcome is unknown.
func proposalError(err error) error {
	switch {
	case err == nil:
		return nil
	case errors.Is(err, raft.ErrNotLeader), errors.Is(err, raft.ErrLeadershipTransferInProgress):
		return ErrNotLeader
	case errors.Is(err, raft.ErrEnqueueTimeout):
		return ErrBusy
	case errors.Is(err, ErrStopped), errors.Is(err, ErrUnknownOutcome):
		return err
	}
	return fmt.Errorf("%w: %w", ErrUnknownOutcome, err)
}
