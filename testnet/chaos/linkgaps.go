//go:build chaos

package chaos

import (
	"context"
	"fmt"
	"os/exec"
	"slices"
	"time"
)

const (
	gapsPerRun = 10
	gapLength  = 300 * time.Millisecond
)

// interruptLink drops all packets to and from the leader for a moment, several times. That must cost
// no election.
func interruptLink(ctx context.Context, r *rig) error {
	r.replaceNetwork = true // a new leader has no spare connections, so its first gap is the hardest
	leader, err := r.leader(ctx)
	if err != nil {
		return err
	}
	port := vethOf(slices.Index(r.names(), leader))
	return r.requireNoElection(ctx, leader, func() error {
		for range gapsPerRun {
			if err := disableBridgePort(port, gapLength); err != nil {
				return err
			}
			wait(ctx, r.randomDuration(700*time.Millisecond, 1200*time.Millisecond))
		}
		return nil
	})
}

// disableBridgePort makes the bridge drop a port's packets for the given time. One process makes both
// changes, because starting another one would lengthen the gap on a busy machine.
func disableBridgePort(port string, duration time.Duration) error {
	bridge := exec.Command("bridge", "-batch", "-")
	commands, err := bridge.StdinPipe()
	if err != nil {
		return err
	}
	if err := bridge.Start(); err != nil {
		return err
	}
	// If a write fails, the process has ended, and Wait returns the reason.
	_, _ = fmt.Fprintf(commands, "link set dev %s state disabled\n", port)
	wait(context.Background(), duration)
	_, _ = fmt.Fprintf(commands, "link set dev %s state forwarding\n", port)
	_ = commands.Close()
	return bridge.Wait()
}
