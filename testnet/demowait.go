package testnet

import (
	"context"
	"errors"
	"sync"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/node/base/config"
)

// The demo's waits have no deadline, because the machine may be arbitrarily slow. They continue as
// long as the network makes progress.
const (
	progressPollInterval = time.Second
	// maxPollsWithoutProgress is the number of polls without progress after which a wait fails. Unlike
	// a timeout, a number of polls is unaffected by suspending the process.
	maxPollsWithoutProgress = 300
	// firstMessageAfter is the delay before a wait prints its first message. The delay doubles with
	// each message, up to maxMessageInterval.
	firstMessageAfter  = 10 * time.Second
	maxMessageInterval = time.Minute
	// retryDelay is the pause before a failed call is repeated.
	retryDelay = 200 * time.Millisecond
	// maxElectionTimeout is the longest election timeout that the demo sets.
	maxElectionTimeout = 5 * time.Second
)

// setTimeouts lengthens the Raft timeouts on a slow machine, where late heartbeats would cause constant
// elections. It estimates the machine's speed from the time that the demo has taken so far. On an idle
// machine, the demo gets here within 0.1 s.
func (d *Demo) setTimeouts(cfg *config.Config) {
	if d.setupDuration == 0 { // all nodes get the same timeouts
		d.setupDuration = time.Since(d.begin)
	}
	if timeout := min(5*d.setupDuration, maxElectionTimeout); timeout > cfg.Raft.Heartbeat {
		setElectionTimeout(cfg, timeout)
	}
}

// setElectionTimeout sets how long followers wait for a heartbeat before they elect a new leader.
func setElectionTimeout(cfg *config.Config, timeout time.Duration) {
	cfg.Raft.Heartbeat, cfg.Raft.Election, cfg.Raft.Lease = timeout, timeout, timeout/2
}

// progressCheck returns a string that changes whenever the network makes progress, and a status
// message for the user. An error ends the wait.
type progressCheck func() (state string, statusText explain.Text, err error)

// await runs work that depends on the network, retrying after temporary errors. The work function
// must not write to d.Out, which await uses concurrently. It must not stop a node either, because
// await would treat that as a crash.
func (d *Demo) await(ctx context.Context, description explain.Text, work func(context.Context) error) error {
	return d.runWithProgress(ctx, description, d.net.progress(), func(ctx context.Context) error {
		for {
			err := work(ctx)
			if callErr, ok := errors.AsType[*client.CallError](err); !ok || !callErr.Temporary() {
				return err
			}
			select {
			case <-ctx.Done():
				return err
			case <-time.After(retryDelay):
			}
		}
	})
}

// awaitLocal runs work that does not depend on the network. It prints progress messages and never
// gives up.
func (d *Demo) awaitLocal(ctx context.Context, description explain.Text, work func(context.Context) error) error {
	return d.runWithProgress(ctx, description, nil, work)
}

// runWithProgress runs work, and cancels it if the network stops making progress.
func (d *Demo) runWithProgress(ctx context.Context, description explain.Text, progress progressCheck, work func(context.Context) error) error {
	workCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	var waitErr error
	var watcher sync.WaitGroup
	watcher.Go(func() {
		waitErr = d.watchProgress(workCtx, description, progress)
		cancel()
	})
	err := work(workCtx)
	cancel()
	watcher.Wait()
	switch {
	case err == nil:
		return nil
	case ctx.Err() != nil:
		return context.Cause(ctx)
	case waitErr != nil:
		return waitErr
	}
	return problem.Errorf("while waiting for %s: %w", description, err)
}

// watchProgress periodically prints what the demo is waiting for. It returns nil when ctx is done,
// and an error if the network fails or stalls.
func (d *Demo) watchProgress(ctx context.Context, description explain.Text, progress progressCheck) error {
	ticker := time.NewTicker(progressPollInterval)
	defer ticker.Stop()
	lastState, unchangedChecks, messageInterval := "", 0, firstMessageAfter
	for {
		select {
		case <-ctx.Done():
			return nil
		case <-ticker.C:
		}
		var statusText explain.Text
		if progress != nil {
			state, status, err := progress()
			if err != nil {
				return problem.Errorf("gave up waiting for %s: %w; use --verbose to see the nodes' logs", description, err)
			}
			if unchangedChecks++; state != lastState {
				lastState, unchangedChecks = state, 0
			}
			statusText = i18n.Textf(", %s", status)
		}
		if unchangedChecks == maxPollsWithoutProgress {
			return problem.Errorf("gave up waiting for %s: nothing has changed for %s%s; stop other programs that keep this machine busy, try fewer nodes with --nodes, or use --verbose to see the nodes' logs",
				description, maxPollsWithoutProgress*progressPollInterval, statusText)
		}
		if time.Since(d.lastMessageAt) >= messageInterval {
			d.printLine("still waiting for %s%s (%.1fs)", description, statusText, time.Since(d.begin).Seconds())
			messageInterval = min(2*messageInterval, maxMessageInterval)
		}
	}
}
