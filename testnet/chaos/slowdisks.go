//go:build chaos

package chaos

import (
	"context"
	"errors"
	"fmt"
	"os/exec"
	"strconv"
	"syscall"
	"time"
)

// maxAgeOnSlowDisks is a fifth of the default stale.max_age.
const maxAgeOnSlowDisks = 6 * time.Second

// slowDownDisks delays each fsync of all nodes. The leader must stay, and all data must stay fresh.
// Then the leader is killed, and the others must elect a new one in time.
func slowDownDisks(ctx context.Context, r *rig) error {
	delay, electionLimit := 200*time.Millisecond, 15*time.Second
	if r.isSecondVariant() {
		delay, electionLimit = 500*time.Millisecond, time.Minute
	}
	leader, err := r.leader(ctx)
	if err != nil {
		return err
	}
	for _, name := range r.names() {
		stop, err := delaySyncs(r.pid(name), delay)
		if err != nil {
			return err
		}
		defer stop()
	}
	err = r.requireNoElection(ctx, leader, func() error { return r.requireFreshData(ctx, 10*time.Second) })
	if err != nil {
		return err
	}

	killed := time.Now()
	if err := r.kill(leader); err != nil {
		return err
	}
	ctx, cancel := context.WithTimeout(ctx, electionLimit)
	defer cancel()
	err = retryUntilOK(ctx, 20*time.Millisecond, func() error {
		if r.load.lastAck.Load() <= killed.UnixNano() {
			return fmt.Errorf("no new command was acknowledged within %s at %s for each fsync", electionLimit, delay)
		}
		return nil
	})
	r.logf("at %s for each fsync, a new leader acknowledged a command after %s", delay, time.Since(killed))
	return errors.Join(err, r.startProcess(leader))
}

// delaySyncs delays each fsync of a process until stop is called.
func delaySyncs(pid int, delay time.Duration) (stop func(), err error) {
	const calls = "fsync,fdatasync,msync"
	trace := exec.Command("strace", "-f", "-qq", "-o", "/dev/null", "-e", "trace="+calls,
		"-e", fmt.Sprintf("inject=%s:delay_enter=%d", calls, delay.Microseconds()), "-p", strconv.Itoa(pid))
	if err := trace.Start(); err != nil {
		return nil, err
	}
	return func() {
		_ = trace.Process.Signal(syscall.SIGTERM) // strace detaches, unless the process has ended
		late := time.AfterFunc(2*time.Second, func() { _ = trace.Process.Kill() })
		defer late.Stop()
		_ = trace.Wait()
	}, nil
}

// requireFreshData watches the age of each node's data for the given time.
func (r *rig) requireFreshData(ctx context.Context, duration time.Duration) error {
	var oldest time.Duration
	for end := time.Now().Add(duration); time.Now().Before(end) && wait(ctx, 200*time.Millisecond); {
		for _, name := range r.names() {
			status, err := r.nodeStatus(ctx, name)
			if err != nil {
				return fmt.Errorf("%s: %w", name, err)
			}
			oldest = max(oldest, time.Duration(status.AgeMs)*time.Millisecond)
		}
	}
	r.logf("the oldest data was %s old", oldest)
	if oldest > maxAgeOnSlowDisks {
		return fmt.Errorf("a node's data was %s old", oldest)
	}
	return nil
}

// requireNoElection returns an error if the leader's term changes during a fault.
func (r *rig) requireNoElection(ctx context.Context, leader string, fault func() error) error {
	before, err := r.nodeStatus(ctx, leader)
	if err != nil {
		return err
	}
	if err := fault(); err != nil {
		return err
	}
	after, err := r.nodeStatus(ctx, leader)
	if err == nil && after.Term != before.Term {
		err = fmt.Errorf("the term has changed from %d to %d", before.Term, after.Term)
	}
	return err
}
