package node

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/envelope"
)

// When the leader accepts a command, it promises the client that the command will appear in the
// ledger. After a leader change, however, raft may drop the command from the log. To keep its
// promise, the old leader saves the dropped command in a file and proposes it again. It deletes the
// file once the command is in the ledger or can no longer be accepted.

const (
	// maxResubmits is the maximum number of saved entries. A leader never has more commands in
	// flight.
	maxResubmits = 256
	// resubmitInterval is how often saved entries are retried.
	resubmitInterval = 5 * time.Second
)

func (r *replication) resubmitDir() string { return filepath.Join(r.cfg.Data, "owed") }

// onDropped is called before raft removes an entry that the new leader does not have.
func (r *replication) onDropped(payload []byte) {
	entry, err := envelope.DecodeEntry(payload)
	if err != nil || entry.Proposer != r.id {
		return // this node made no promise for it
	}
	if err := r.queueResubmit(entry.Signed.ID(), payload); err != nil {
		r.log.Error("alarm", "error", fmt.Errorf("this node may break its promise to a client: command %s was removed from the log and could not be saved: %w", entry.Signed.ID(), err))
		return
	}
	select {
	case r.dropped <- struct{}{}:
	default: // already signaled
	}
}

// queueResubmit saves an entry for runResubmits.
func (r *replication) queueResubmit(command risk.Hash, payload []byte) error {
	if err := os.MkdirAll(r.resubmitDir(), 0o700); err != nil {
		return err
	}
	if names, err := r.pendingResubmits(); err != nil || len(names) >= maxResubmits {
		return errors.Join(err, fmt.Errorf("%d commands are already queued for resubmission", len(names)))
	}
	return env.WriteFile(filepath.Join(r.resubmitDir(), command.String()), payload)
}

// pendingResubmits returns the file names of the saved entries. It skips incomplete files, which
// end in .new.
func (r *replication) pendingResubmits() (names []string, err error) {
	entries, err := os.ReadDir(r.resubmitDir())
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	for _, e := range entries {
		if !strings.HasSuffix(e.Name(), ".new") {
			names = append(names, e.Name())
		}
	}
	return names, err
}

// runResubmits periodically proposes all saved entries to the current leader.
func (r *replication) runResubmits(ctx context.Context) error {
	tick := time.NewTicker(resubmitInterval)
	defer tick.Stop()
	for {
		if err := r.resubmitAll(ctx); err != nil && ctx.Err() == nil {
			r.log.Error("alarm", "error", fmt.Errorf("failed to resubmit promised commands (will retry): %w", err))
		}
		select {
		case <-r.dropped:
		case <-tick.C:
		case <-ctx.Done():
			return nil
		}
	}
}

func (r *replication) resubmitAll(ctx context.Context) error {
	names, err := r.pendingResubmits()
	if err != nil || r.head().Size == 0 {
		return err
	}
	for _, name := range names {
		if err := r.resubmit(ctx, filepath.Join(r.resubmitDir(), name)); errors.Is(err, errLeaderUnavailable) || ctx.Err() != nil {
			return nil
		} else if err != nil {
			return err
		}
	}
	return nil
}

var errLeaderUnavailable = errors.New("no leader is available to accept the command")

// resubmit proposes the entry saved in file, and then deletes the file. If no leader is available,
// it keeps the file and returns errLeaderUnavailable.
func (r *replication) resubmit(ctx context.Context, file string) error {
	payload, err := os.ReadFile(file)
	if err != nil {
		return err
	}
	entry, err := envelope.DecodeEntry(payload)
	if err != nil {
		return errors.Join(fmt.Errorf("%s: %w", file, err), os.Remove(file))
	}
	command, err := risk.DecodeCommand(entry.Signed.Header)
	now := r.now().UnixMilli()
	if err != nil || r.trustedTime.DeletionTime(now) > command.NotAfter {
		return os.Remove(file) // the command has expired
	}
	if now > command.NotAfter {
		return nil // keep the file, because the clock may be ahead
	}
	submitCtx, cancel := context.WithTimeout(ctx, r.cfg.Limits.SubmitWait)
	defer cancel()
	req := &apiv1.SubmitRequest{Signed: entry.Signed.Encode(), Promise: r.promise(entry.Signed, entry.At)}
	// The request carries the original promise. No client is waiting, so a new promise is ignored.
	receipt, err := r.proposeOrForward(submitCtx, req, entry.Signed, ignorePromise)
	switch code := status.Code(err); {
	case err == nil:
		r.log.Info("resubmitted a promised command that was dropped from the log", "command", entry.Signed.ID(), "leaf", receipt.Leaf)
	case code == codes.Unavailable || code == codes.ResourceExhausted || code == codes.DeadlineExceeded || code == codes.Canceled:
		return errLeaderUnavailable
	default:
		r.log.Warn("a promised command was rejected on resubmission", "command", entry.Signed.ID(), "error", err)
	}
	// After a crash here, the command is proposed again. That is harmless, because the ledger
	// rejects duplicates.
	return os.Remove(file)
}
