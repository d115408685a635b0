// Package owndata is the registry of an institution's own data: everything in a node's data
// directory that the other institutions do not have, such as exceptions, escrows and stored answers.
//
// Each [Kind] registers once, when its feature opens. Copying between the institution's nodes,
// backups and the alarm about lost data all work from the registry.
//
// # Adding a kind of private data
//
// Data in a node/base/shared set is automatically copied to the institution's other nodes and backed up. For
// any other file in the data directory:
//
//  1. Register an owndata.Kind that lists the data's files and defines how to save and restore them.
//     node/history/closeddays/backup.go is a short example. A file that must not be backed up goes into
//     nodeFiles instead.
//  2. Add the new kind to api/ownkinds, cmd/risknet/testdata/script/long/backup.txtar, and
//     docs/trust/data-protection.md in both languages.
//
// Replace whole files with env.WriteFile() or durable.ReplaceFile(). Put a fault.Point() before and after any
// other write, and say in a comment what state a crash there leaves behind.
package owndata

import (
	"context"
	"fmt"
	"slices"
	"sync"
	"time"

	"github.com/risknet/risknet/risk"
)

// Kind describes one kind of own data.
type Kind struct {
	// Name identifies the kind in backups, so it must never change.
	Name string
	// Files lists the kind's files and directories, relative to the data directory. If the first one
	// disappears, the node reports a loss.
	Files []string
	// Copy is the step that copies the kind from a sibling, which is another node of the institution.
	// It is nil if the kind is not copied. Kinds that travel in one call share one step.
	Copy *CopyStep
	// IsRestoredClosed makes a copied kind be restored like one that is not; see Restore.
	IsRestoredClosed bool
	// IsAuxiliary marks bookkeeping that a backup needs, but that is not shown to people.
	IsAuxiliary bool
	// Save describes the kind's present records for a backup.
	Save func() (Snapshot, error)
	// Restore merges the streams of a backup into the kind. It must not replace newer records, and it
	// must be harmless to repeat. If it returns false, it is called again when more is known.
	//
	// A kind that is not copied is restored during Register, so that it can register first and then open
	// its files. A copied kind is restored once all features are open.
	Restore func(*Restored) (isComplete bool, err error)
}

// IsCopied reports whether the institution's other nodes have the kind too.
func (k *Kind) IsCopied() bool { return k.Copy != nil }

// CopyStep copies one or more kinds from a sibling.
type CopyStep struct {
	Name string // for the log
	// Run merges the sibling's records into this node's. After it has returned nil, this node has all
	// records that the sibling had. It must be safe for concurrent use, because a restore calls it too.
	// It is nil if the kind's package copies the records by itself.
	Run func(ctx context.Context, sibling *risk.NodeRecord) error
}

// Registry holds the kinds of one node. It is safe for concurrent use. A nil Registry ignores all
// kinds, so that a feature can be tested without one.
type Registry struct {
	// Generation changes when the node starts without some of its own data. It is set before any kind registers.
	Generation string
	// OnRegister, if not nil, is called with each new kind. Set it before the first call of Register.
	OnRegister func(*Kind)
	// OnControlSaved and OnCopied, if not nil, are called by SetVersion and RecordCopy. Set them before
	// the node runs.
	OnControlSaved func()
	OnCopied       func(step *CopyStep, sibling risk.ID, at time.Time)

	mu       sync.Mutex
	kinds    []*Kind
	versions map[string]uint64
}

// Register adds a kind. It panics if the kind is incomplete, or if its name is taken.
func (r *Registry) Register(kind Kind) {
	if r == nil {
		return
	}
	if kind.Name == "" || len(kind.Files) == 0 || kind.Save == nil || kind.Restore == nil {
		panic(fmt.Sprintf("own data: the kind %q needs a name, a file, Save and Restore", kind.Name))
	}
	r.add(&kind)
	if r.OnRegister != nil {
		r.OnRegister(&kind)
	}
}

func (r *Registry) add(kind *Kind) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if slices.ContainsFunc(r.kinds, func(k *Kind) bool { return k.Name == kind.Name }) {
		panic(fmt.Sprintf("own data: the kind %q is registered twice", kind.Name))
	}
	r.kinds = append(r.kinds, kind)
}

// Kinds returns all kinds, in the order of their registration.
func (r *Registry) Kinds() []*Kind {
	if r == nil {
		return nil
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	return slices.Clone(r.kinds)
}

// CopySteps returns the copy steps of all kinds, each step once.
func (r *Registry) CopySteps() []*CopyStep { return stepsOf(r.Kinds()) }

func stepsOf(kinds []*Kind) (steps []*CopyStep) {
	for _, kind := range kinds {
		if kind.IsCopied() && kind.Copy.Run != nil && !slices.Contains(steps, kind.Copy) {
			steps = append(steps, kind.Copy)
		}
	}
	return steps
}
