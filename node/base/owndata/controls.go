package owndata

import (
	"maps"
	"slices"
	"time"

	"github.com/risknet/risknet/risk"
)

// ControlKinds names the kinds that decide about payments: the institution's own controls. A node that
// lacks one of them must say so in its answers.
var ControlKinds = []string{"exceptions", "own-lists", "own-rules"}

// SetVersion records the version of a kind's files. Call it when the kind is loaded, and after each change
// that is on the disk and in force. The version must rise with each change, so that an older or damaged
// file has a lower one.
func (r *Registry) SetVersion(kind string, version uint64) {
	if r == nil || !slices.Contains(ControlKinds, kind) {
		return
	}
	r.mu.Lock()
	if r.versions == nil {
		r.versions = map[string]uint64{}
	}
	r.versions[kind] = version
	r.mu.Unlock()
	if r.OnControlSaved != nil {
		r.OnControlSaved()
	}
}

// ControlVersions returns the version of each own control, by kind.
func (r *Registry) ControlVersions() map[string]uint64 {
	r.mu.Lock()
	defer r.mu.Unlock()
	return maps.Clone(r.versions)
}

// ControlSteps returns the steps that copy the own controls.
func (r *Registry) ControlSteps() []*CopyStep {
	others := func(kind *Kind) bool { return !slices.Contains(ControlKinds, kind.Name) }
	return stepsOf(slices.DeleteFunc(r.Kinds(), others))
}

// RecordCopy records that a step has fetched all that a sibling had at the given time.
func (r *Registry) RecordCopy(step *CopyStep, sibling risk.ID, at time.Time) {
	if r != nil && r.OnCopied != nil {
		r.OnCopied(step, sibling, at)
	}
}
