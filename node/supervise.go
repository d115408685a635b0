package node

import (
	"context"
	"errors"
	"fmt"
	"log/slog"
	"time"

	"github.com/risknet/risknet/check"
	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/internal/sys/system"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/replica/alarms"
	"github.com/risknet/risknet/store"
)

// errReopen indicates that the node must be closed and reopened, for example because its data is
// damaged.
var errReopen = errors.New("the node must be reopened")

// Serve opens a node and runs it until ctx is done or the node fails. It reopens the node after a
// recoverable failure. If onOpen is not nil, Serve calls it each time the node has been opened.
func Serve(ctx context.Context, cfg config.Config, env Environment, log *slog.Logger, onOpen func(*Node)) error {
	env.refusals = newRefusalCounter()
	log = alarms.RecordAlarms(log, env.withDefaults().Now)
	probes, err := openProbes(cfg.Listen.Probe, env.withDefaults(), log)
	if err != nil {
		return err
	}
	defer probes.close()
	for {
		n, err := New(ctx, cfg, env, log)
		if err == nil {
			if onOpen != nil {
				onOpen(n)
			}
			probes.setCurrent(n.ready)
			probes.setReady(n.readyForProbe)
			err = n.Run(ctx)
			probes.setReady(notOpen)
		}
		if !errors.Is(err, errReopen) || errors.Is(err, consensus.ErrDisk) || ctx.Err() != nil {
			log.Info("stopped", "requested", ctx.Err() != nil)
			return addDescriptorAdvice(err)
		}
		log.Warn("opening the node again", "because", err)
	}
}

// watchFailure waits for a fatal error in any component. It returns the error that stops the node.
// If the data is damaged, it marks the data as untrusted, so that the next start rebuilds the node.
func (r *recovery) watchFailure(ctx context.Context, raft *consensus.Replica) error {
	select {
	case err := <-raft.Failed():
		if r.data.missingError() != nil {
			env.Pause(ctx, missingDataGraceSeconds*time.Second)
		}
		return r.handleFailure(err)
	case err := <-r.store.LostTables():
		return r.handleFailure(err)
	case err := <-r.fatal:
		return r.handleFailure(err)
	case <-ctx.Done():
		return nil
	}
}

// watchStartupVerification waits for the store's startup verification, and returns an error if the
// data is damaged. Meanwhile the node answers payment checks but applies no commands.
func (r *recovery) watchStartupVerification(ctx context.Context) error {
	err := r.store.WaitForChecksums(ctx)
	if err == nil || ctx.Err() != nil {
		return nil
	}
	return r.handleFailure(err)
}

func (r *recovery) handleFailure(err error) error {
	if missing := r.data.missingError(); missing != nil {
		return fmt.Errorf("this node stops: %w", missing)
	}
	switch {
	case errors.Is(err, store.ErrDamaged) || errors.Is(err, consensus.ErrDamaged):
		r.markUntrusted(err)
		return fmt.Errorf("%w: %w", errReopen, err)
	case errors.Is(err, consensus.ErrRestart):
		return fmt.Errorf("%w: %w", errReopen, err)
	}
	return fmt.Errorf("this node stops: %w", err)
}

// reopenIfDamaged converts damage to the journal into errReopen. Opening replaces the journal.
func reopenIfDamaged(err error) error {
	if errors.Is(err, store.ErrDamaged) {
		return fmt.Errorf("%w: %w", errReopen, err)
	}
	return err
}

// alarm handles a problem detected during a payment check. Memory corruption stops the node. Other
// problems are logged, and suspected store corruption also wakes up watchDamage.
func (r *recovery) alarm(err error) {
	if memoryErr, ok := errors.AsType[*system.MemoryError](err); ok {
		r.stop(memoryErr)
		return
	}
	r.log.Error("alarm", "error", err)
	if _, isDamage := errors.AsType[*check.DamageError](err); isDamage {
		select {
		case r.damage <- struct{}{}:
		default: // already signaled
		}
	}
}

// suspectsDamage reports whether the store is damaged, or may be. No scan yields to checks then.
func (r *recovery) suspectsDamage() bool { return len(r.damage) > 0 || r.isHandlingDamage.Load() }

// watchDamage verifies the whole store periodically, and whenever a payment check suspects
// corruption. Such a suspicion is often a false alarm, caused by two short hashes that collide.
//
// If the store really is damaged, the node keeps running until it can be rebuilt.
// Meanwhile it denies payments whose records are damaged, and answers all other checks correctly.
func (r *recovery) watchDamage(ctx context.Context, raft *consensus.Replica) error {
	ticker := time.NewTicker(r.cfg.Disk.VerifyEvery)
	defer ticker.Stop()
	for ctx.Err() == nil {
		scanCtx := ctx
		select {
		case <-ticker.C:
			scanCtx = r.pacer.Scan(ctx)
		case <-r.damage:
			r.isHandlingDamage.Store(true)
		case <-ctx.Done():
			return nil
		}
		_, err := r.store.VerifyAll(scanCtx)
		r.isHandlingDamage.Store(errors.Is(err, store.ErrDamaged))
		if err != nil && ctx.Err() == nil {
			r.log.Error("alarm", "error", err)
		}
		if !errors.Is(err, store.ErrDamaged) {
			env.Pause(ctx, min(r.cfg.Disk.VerifyEvery, time.Minute)) // rate limit: the same false alarm may recur
			continue
		}
		if r.awaitRebuildSources(ctx, raft); ctx.Err() == nil {
			r.markUntrusted(err)
			return fmt.Errorf("%w: %w", errReopen, err)
		}
	}
	return nil
}

// awaitRebuildSources waits until this node can be rebuilt. With a complete log, it needs only a
// leader, without which it would be stale afterwards. Otherwise the ready voters must form a
// majority without this node, because its vote is lost when it stops.
func (r *recovery) awaitRebuildSources(ctx context.Context, raft *consensus.Replica) {
	for {
		if leader, _ := raft.Leader(); leader != "" && raft.Stats().First == 1 {
			return
		}
		voters := 0
		for _, server := range raft.Servers() {
			if server.Voter {
				voters++
			}
		}
		peerReplies, _ := r.queryPeers(ctx, r.peerDirectory.someAddresses())
		if ready, needed := r.rebuildSources(peerReplies, r.store.Head().Size); len(ready) >= max(needed, voters/2+1) {
			return
		}
		if !env.Pause(ctx, time.Second) {
			return
		}
	}
}
