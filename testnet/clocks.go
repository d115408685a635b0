package testnet

import (
	"context"
	"errors"
	"path/filepath"
	"time"

	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/node"
)

// Later simulates that time passes for the whole network. It stops the nodes, sets their clocks ahead, and
// starts the nodes that were running. It also sets the clock ahead for the command line and the console, if
// they use a profile in [Processes.ProfileDir].
func (p *Processes) Later(ctx context.Context, duration time.Duration) error {
	var runningNodes []*ProcessNode
	for i := range p.Nodes {
		if n := &p.Nodes[i]; n.ours() {
			runningNodes = append(runningNodes, n)
		}
	}
	if err := p.Down(); err != nil {
		return err
	}
	errs := []error{wallclock.Advance(p.ProfileDir(), duration)}
	for i := range p.Nodes {
		errs = append(errs, node.SetAhead(p.Nodes[i].faultControl(), duration))
	}
	for _, n := range runningNodes {
		errs = append(errs, p.start(n))
	}
	for _, n := range runningNodes {
		errs = append(errs, p.awaitReady(ctx, n))
	}
	return errors.Join(errs...)
}

// ProfileDir returns the directory with the profiles of the network.
func (p *Processes) ProfileDir() string { return filepath.Join(p.Dir, "profiles") }

func (n *ProcessNode) faultControl() string {
	return filepath.Join(filepath.Dir(n.Config), "fault.sock")
}

// setClockOfNewNode sets the clock of a node that has just joined to the clock of the other nodes.
func (p *Processes) setClockOfNewNode(n *ProcessNode) error {
	ahead, err := wallclock.ReadOffset(p.ProfileDir())
	if err != nil || ahead == 0 {
		return err
	}
	return node.ResetAhead(n.faultControl(), ahead)
}
