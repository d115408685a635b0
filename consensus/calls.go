package consensus

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/hashicorp/raft"
)

// The methods below address each call to a server id, so that it cannot reach a different server at
// the same address. Otherwise, raft could adopt a higher term from the wrong server's response.

// AppendEntries sends entries or a heartbeat, and records the response.
func (t *transport) AppendEntries(id raft.ServerID, target raft.ServerAddress, args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) error {
	if !isHeartbeat(args) {
		if err := t.waitUntilReachable(id, args.Term); err != nil {
			return err
		}
	}
	args.Entries = firstEntries(args.Entries) // raft continues after the last of them
	sent := contact{sentAt: time.Now(), sequence: t.peers.nextSequence(), term: args.Term}
	*resp = raft.AppendEntriesResponse{} // raft reuses this value, so clear the previous response
	kind := entriesCall
	if len(args.Entries) == 0 {
		kind = heartbeatCall
	}
	err := t.peers.faults.record(t.log, kind, id, target, t.NetworkTransport.AppendEntries(id, dialTarget(id, target), args, resp))
	err = cmp.Or(err, t.terms.checkPlausible(resp.Term), t.limitStepDowns(string(id), args.Term, resp.Term))
	if err == nil && resp.Term == args.Term {
		sent.lastLogIndex, sent.succeeded = resp.LastLog, resp.Success
		if sent.matched = matchedIndex(args, resp); sent.matched > 0 {
			t.commitHints.recordConfirmed(id, args, sent.matched)
			t.peers.recordAppendTime(string(id), args, time.Since(sent.sentAt))
		}
		t.peers.recordContact(string(id), sent)
	}
	if isHeartbeat(args) {
		t.outages.record(id, args.Term, err)
	}
	if err != nil && strings.Contains(err.Error(), entryRefusedText) {
		t.peers.recordRefusal(string(id))
	}
	if err == nil && resp.Success && isHeartbeat(args) {
		t.delayNextHeartbeat(id)
	}
	return err
}

// delayNextHeartbeat waits if the server has no vote. Such a server then gets four heartbeats per
// timeout instead of about seven. That is enough, because it starts no election and does not count
// for the lease. Raft has only one setting for all servers.
func (t *transport) delayNextHeartbeat(id raft.ServerID) {
	r := t.replica.Load()
	if r == nil || slices.Contains(r.otherVoters(), string(id)) {
		return
	}
	select {
	case <-time.After(r.cfg.Heartbeat / 10):
	case <-r.stopping:
	}
}

// matchedIndex returns the index up to which the response confirms that the follower's log matches
// ours. It returns 0 if the response confirms no entries, as with a heartbeat.
func matchedIndex(req *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) uint64 {
	if !resp.Success || resp.Term != req.Term {
		return 0
	}
	return req.PrevLogEntry + uint64(len(req.Entries))
}

func (t *transport) AppendEntriesPipeline(id raft.ServerID, target raft.ServerAddress) (raft.AppendPipeline, error) {
	inner, err := t.NetworkTransport.AppendEntriesPipeline(id, dialTarget(id, target))
	if err != nil {
		return nil, t.peers.faults.record(t.log, entriesCall, id, target, err)
	}
	p := t.newPipeline(inner, func(answer raft.AppendFuture) {
		args, resp := answer.Request(), answer.Response()
		if t.limitStepDowns(string(id), args.Term, resp.Term) != nil {
			resp.Term = args.Term // hide the higher term; raft retries, and AppendEntries returns the error
		}
		if n := matchedIndex(args, resp); n > 0 {
			t.peers.recordContact(string(id), contact{term: args.Term, matched: n})
			t.peers.recordAppendTime(string(id), args, time.Since(answer.Start()))
		}
	})
	p.begin(id)
	return p, nil
}

func (t *transport) RequestVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestVoteRequest, resp *raft.RequestVoteResponse) error {
	err := t.peers.faults.record(t.log, voteCall, id, target, t.NetworkTransport.RequestVote(id, dialTarget(id, target), args, resp))
	t.election.recordVote(args, id)
	return cmp.Or(err, t.terms.checkPlausible(resp.Term))
}

func (t *transport) RequestPreVote(id raft.ServerID, target raft.ServerAddress, args *raft.RequestPreVoteRequest, resp *raft.RequestPreVoteResponse) error {
	t.election.beginPreVote(args)
	err := t.peers.faults.record(t.log, voteCall, id, target, t.NetworkTransport.RequestPreVote(id, dialTarget(id, target), args, resp))
	if err := cmp.Or(err, t.terms.checkPlausible(resp.Term)); err != nil {
		return err
	}
	t.election.recordPreVote(args, id, resp.Granted)
	if t.election.awaitsVotes() {
		time.Sleep(timerChangeDelay)
	}
	return nil
}

func (t *transport) InstallSnapshot(id raft.ServerID, target raft.ServerAddress, args *raft.InstallSnapshotRequest, resp *raft.InstallSnapshotResponse, data io.Reader) error {
	err := t.peers.faults.record(t.log, snapshotCall, id, target, t.NetworkTransport.InstallSnapshot(id, dialTarget(id, target), args, resp, data))
	return cmp.Or(err, t.terms.checkPlausible(resp.Term), t.limitStepDowns(string(id), args.Term, resp.Term))
}

func (t *transport) TimeoutNow(id raft.ServerID, target raft.ServerAddress, args *raft.TimeoutNowRequest, resp *raft.TimeoutNowResponse) error {
	t.peers.transfers.release(string(id)) // raft gets here only after its replication requests were served
	return t.NetworkTransport.TimeoutNow(id, dialTarget(id, target), args, resp)
}

// stepDownInterval limits how often each nonvoter can force the leader to step down.
const stepDownInterval = 10 * time.Minute

// limitStepDowns returns an error if a response has a higher term but must be ignored. A raft
// leader steps down when it sees a higher term, so a faulty nonvoter could depose every leader
// within one round trip. Each nonvoter may therefore do so only once per stepDownInterval. Ignoring
// such responses altogether would not work: a nonvoter with a higher term rejects every leader
// until the other servers reach that term.
func (t *transport) limitStepDowns(server string, requestTerm, responseTerm uint64) error {
	// Only voters can be candidates, and voters are not limited.
	if responseTerm <= requestTerm || t.checkCandidate(server) == nil {
		return nil
	}
	t.stepDowns.mu.Lock()
	defer t.stepDowns.mu.Unlock()
	if last, known := t.stepDowns.at[server]; known && time.Since(last) < stepDownInterval {
		return fmt.Errorf("ignoring a response from nonvoter %s: its term %d is higher than the leader's term %d", server, responseTerm, requestTerm)
	}
	if t.stepDowns.at == nil {
		t.stepDowns.at = map[string]time.Time{}
	}
	t.stepDowns.at[server] = time.Now()
	return nil
}

// stepDowns records when each nonvoter last forced the leader to step down. The map stays small,
// because only servers that this server calls can appear in it.
type stepDowns struct {
	mu sync.Mutex
	at map[string]time.Time
}
