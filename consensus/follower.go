package consensus

import (
	"errors"

	"github.com/hashicorp/raft"
)

// This file adds three rules of the Raft paper (figures 2 and 13) that raft's followers lack. They
// matter if messages or their answers are late or repeated.

// correctAppend returns the request as raft must see it.
func (t *transport) correctAppend(request *raft.AppendEntriesRequest) *raft.AppendEntriesRequest {
	corrected := *request
	// Raft commits up to the end of its log. But only the entries up to the end of this request are
	// known to be the leader's. Later ones may be left from an earlier leader.
	lastCompared := request.PrevLogEntry + uint64(len(request.Entries))
	corrected.LeaderCommitIndex = min(request.LeaderCommitIndex, lastCompared)
	// Raft looks for the previous entry only in the log, which begins after an image. It would refuse
	// a repeated request, and the leader would send the image again. Zero turns that comparison off.
	if r := t.replica.Load(); r != nil && r.logBeginsAfterState(request.PrevLogEntry, request.PrevLogTerm) {
		corrected.PrevLogEntry, corrected.PrevLogTerm = 0, 0
	}
	return &corrected
}

// logBeginsAfterState reports whether the state is at the given entry, and the log begins with the next one.
func (r *Replica) logBeginsAfterState(index, term uint64) bool {
	first, err := r.disk.FirstIndex()
	if err != nil || first != index+1 {
		return false
	}
	at := r.fsm.machine.Position()
	return at.Index == index && at.Term == term
}

// errImageNotNeeded stops the installation of an image whose entries this server has already. Raft
// would delete the whole log, including later entries that this server has acknowledged
// (hashicorp/raft#697).
var errImageNotNeeded = errors.New("this server has all entries of the image")

// hasEntry reports whether the log continues from the given entry.
func (r *Replica) hasEntry(index, term uint64) bool {
	if r.logBeginsAfterState(index, term) {
		return true
	}
	first, err := r.disk.FirstIndex()
	if err != nil || index < first {
		return false
	}
	var entry raft.Log
	return r.disk.GetLog(index, &entry) == nil && entry.Term == term
}

// acceptNeedlessImage turns errImageNotNeeded into a success, so that the leader goes on with the
// entries after the image.
func acceptNeedlessImage(reply *raft.RPCResponse) {
	answer, isImage := reply.Response.(*raft.InstallSnapshotResponse)
	if isImage && errors.Is(reply.Error, errImageNotNeeded) {
		answer.Success, reply.Error = true, nil
	}
}
