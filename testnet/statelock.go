package testnet

import (
	"errors"
	"io/fs"
	"maps"
	"time"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
)

// lockTimeout is how long a command waits for other commands on the same network.
const lockTimeout = 5 * time.Minute

// withLock runs work while it holds the lock of dir.
func withLock(dir string, work func() error) error {
	lock, err := durable.Lock(dir, lockTimeout)
	switch {
	case errors.Is(err, fs.ErrNotExist): // the nodes of a removed network can still be stopped
		return work()
	case errors.Is(err, durable.ErrLocked):
		return problem.Errorf("--dir: another testnet command is still working in %s; wait for it to finish, then try again", dir)
	case err != nil:
		return err
	}
	defer lock.Close()
	return work()
}

// update runs change with the latest state, while no other command can change the state. Every call
// of start must happen here, or concurrent commands would overwrite each other's process ids.
//
// change must not wait for a node to be ready: the node may need a quorum, and so the start of another
// node.
func (p *Processes) update(change func() error) error {
	return withLock(p.Dir, func() error {
		if err := p.reload(); err != nil {
			return err
		}
		return change()
	})
}

// updateNode is like update, for a change to one node.
func (p *Processes) updateNode(name string, change func(*ProcessNode) error) error {
	return p.update(func() error {
		n, err := p.Node(name)
		if err != nil {
			return err
		}
		return change(n)
	})
}

// reload reads the process ids, nodes and profiles that other commands have saved.
func (p *Processes) reload() error {
	saved, err := Load(p.Dir)
	if errors.Is(err, fs.ErrNotExist) {
		return nil
	}
	if err != nil {
		return err
	}
	for _, savedNode := range saved.Nodes {
		n, err := p.Node(savedNode.Name)
		switch {
		case err != nil:
			p.Nodes = append(p.Nodes, savedNode)
			maps.Copy(p.Profiles, saved.Profiles)
		case n.PID != savedNode.PID: // other goroutines may be reading an unchanged id
			n.PID = savedNode.PID
		}
	}
	return nil
}

// hasExited reports whether a node's process has ended, and no other command has started a new one.
func (p *Processes) hasExited(n *ProcessNode) bool {
	if isAlive(n.PID) {
		return false
	}
	isRestarted := false
	_ = p.updateNode(n.Name, func(latest *ProcessNode) error { // after an error, the exit is reported
		isRestarted = latest.isRunning()
		n.PID = latest.PID
		return nil
	})
	return !isRestarted
}
