package testnet

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"github.com/risknet/risknet/internal/sys/trustedtime"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/node"
)

// AdvanceClocks simulates the passing of time for the whole network. It stops the nodes, advances their
// clocks, and restarts the nodes that were running. It also advances the clock of any client that
// uses a profile in [Processes.ProfileDir].
func (p *Processes) AdvanceClocks(ctx context.Context, duration time.Duration) error {
	var restarted []*ProcessNode
	err := p.update(func() (err error) {
		restarted, err = p.restartWithLaterClocks(duration)
		return err
	})
	errs := []error{err}
	for _, n := range restarted {
		errs = append(errs, p.awaitReady(ctx, n))
	}
	return errors.Join(errs...)
}

// restartWithLaterClocks returns the nodes that were running, also after an error in their restart.
func (p *Processes) restartWithLaterClocks(duration time.Duration) ([]*ProcessNode, error) {
	var runningNodes []*ProcessNode
	for i := range p.Nodes {
		if n := &p.Nodes[i]; n.isRunning() {
			runningNodes = append(runningNodes, n)
		}
	}
	if err := p.terminateAll(); err != nil {
		return nil, err
	}
	errs := []error{wallclock.Advance(p.ProfileDir(), duration)}
	for i := range p.Nodes {
		errs = append(errs, node.AdvanceClock(p.Nodes[i].faultControl(), duration))
		// A single node has no other clock to confirm the jump, so it would not delete old data.
		errs = append(errs, trustedtime.Advance(p.Nodes[i].Data, duration))
	}
	for _, n := range runningNodes {
		errs = append(errs, p.start(n))
	}
	return runningNodes, errors.Join(errs...)
}

// ProfileDir returns the directory that contains the network's client profiles.
func (p *Processes) ProfileDir() string { return filepath.Join(p.Dir, "profiles") }

// faultControl returns the path of the node's socket for injecting faults.
func (n *ProcessNode) faultControl() string {
	return filepath.Join(filepath.Dir(n.Config), "fault.sock")
}

// setClockOfNewNode gives a newly joined node the same clock offset as the other nodes.
func (p *Processes) setClockOfNewNode(n *ProcessNode) error {
	offset, err := wallclock.ReadOffset(p.ProfileDir())
	if err != nil || offset == 0 {
		return err
	}
	return node.SetClockOffset(n.faultControl(), offset)
}
