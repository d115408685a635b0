package consensus

import (
	"math"
	"sync"
	"sync/atomic"

	"github.com/hashicorp/raft"
)

// Raft reports a commit to a follower with the next entries or, if there are none, after
// one to two CommitTimeouts. Until then, a new listing has no effect there. So a leader
// sends a hint to each follower before its own machine applies the entries. This is a message
// without entries that has the new commit index. Raft could have sent the same message. The
// answer is ignored, because raft gets the same information from its own messages.
//
// A hint is sent after the entries, on the same connection. A server reads the messages of a
// connection one after the other, so the leader need not wait until the follower has
// confirmed the entries.

const (
	// hintsAtOnce is the number of followers up to which the goroutine that applies entries
	// also sends the hints. With more followers, its machine would have to wait too long.
	hintsAtOnce = 8
	// hintBehind is the number of unanswered bytes up to which this goroutine sends a hint
	// itself. So many bytes fit into the kernel's buffer, so it does not have to wait. For
	// other followers, each pipeline has a goroutine of its own.
	hintBehind = 4 << 10
)

// commitHints has the pipelines of a leader and the latest commit.
type commitHints struct {
	newest atomic.Pointer[commit]
	mu     sync.Mutex
	lines  map[*pipeline]struct{}
	before sync.Map // by server: the last confirmed message that was sent without a pipeline, as *raft.AppendEntriesRequest without its entries
}

type commit struct{ index, term uint64 }

// committed is called before the entries of a commit are applied, also on followers, which have no
// pipelines. It never waits.
func (h *commitHints) committed(index, term uint64) {
	h.newest.Store(&commit{index, term})
	h.mu.Lock()
	defer h.mu.Unlock()
	few := len(h.lines) <= hintsAtOnce
	for p := range h.lines {
		if few {
			p.hintNow()
		} else {
			p.wakeUp()
		}
	}
}

func (h *commitHints) add(p *pipeline) {
	h.mu.Lock()
	defer h.mu.Unlock()
	if h.lines == nil {
		h.lines = map[*pipeline]struct{}{}
	}
	h.lines[p] = struct{}{}
}

// recordConfirmed records a confirmed message that was sent without a pipeline. Raft sends the
// first messages to a server in this way, and also after a broken connection. It starts a pipeline
// after the first success. The entries of such a message may be committed before raft sends
// anything through the pipeline.
func (h *commitHints) recordConfirmed(id raft.ServerID, args *raft.AppendEntriesRequest, matched uint64) {
	h.before.Store(id, &raft.AppendEntriesRequest{RPCHeader: args.RPCHeader, Term: args.Term, PrevLogEntry: matched, LeaderCommitIndex: args.LeaderCommitIndex})
}

// begin continues after the last message that was sent without a pipeline.
func (p *pipeline) begin(id raft.ServerID) {
	if args, ok := p.hints.before.LoadAndDelete(id); ok {
		p.state.sending(args.(*raft.AppendEntriesRequest))
		p.wakeUp()
	}
}

func (h *commitHints) remove(p *pipeline) {
	h.mu.Lock()
	defer h.mu.Unlock()
	delete(h.lines, p)
}

// hintState has the state of one follower while raft sends to it.
type hintState struct {
	mu       sync.Mutex
	header   raft.RPCHeader // from raft's messages
	term     uint64         // in which this server leads
	told     uint64         // the highest commit that was sent
	sent     uint64         // the highest entry that was sent
	behind   int            // unanswered bytes of entries
	underWay *raft.AppendEntriesRequest
}

// sending records a message that raft is about to send.
func (s *hintState) sending(args *raft.AppendEntriesRequest) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.header, s.term, s.told = args.RPCHeader, args.Term, max(s.told, args.LeaderCommitIndex)
	s.sent = args.PrevLogEntry + uint64(len(args.Entries))
	s.behind += sizeOf(args)
}

// answered records an answer, and reports whether it is the answer to a hint.
func (s *hintState) answered(args *raft.AppendEntriesRequest) (hint bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if hint = args == s.underWay; hint {
		s.underWay = nil
	} else {
		s.behind -= sizeOf(args)
	}
	return hint
}

// due returns the hint to send now, or nil if there is none. It sets blocked if there is a hint,
// but too many bytes are unanswered. A hint is only due after raft has sent the entries, and after
// the previous hint was answered.
func (s *hintState) due(c *commit, most int) (hint *raft.AppendEntriesRequest, blocked bool) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if c == nil || s.term == 0 || c.index <= s.told || c.index > s.sent || s.underWay != nil {
		return nil, false
	}
	if s.behind > most {
		return nil, true
	}
	s.told = c.index
	s.underWay = &raft.AppendEntriesRequest{RPCHeader: s.header, Term: s.term, PrevLogEntry: c.index, PrevLogTerm: c.term, LeaderCommitIndex: c.index}
	return s.underWay, false
}

func sizeOf(args *raft.AppendEntriesRequest) (bytes int) {
	for _, l := range args.Entries {
		bytes += len(l.Data) + len(l.Extensions)
	}
	return bytes
}

// hint sends the hint that is due. The caller must hold the turn.
func (p *pipeline) hint(most int) (blocked bool) {
	args, blocked := p.state.due(p.hints.newest.Load(), most)
	if args != nil {
		// If this fails, raft's next message on this connection fails too.
		_, _ = p.AppendPipeline.AppendEntries(args, new(raft.AppendEntriesResponse))
	}
	return blocked
}

// hintNow sends the hint that is due if this cannot take long. Otherwise hintLater sends it.
func (p *pipeline) hintNow() {
	select {
	case p.turn <- struct{}{}:
	default:
		p.wakeUp()
		return
	}
	defer func() { <-p.turn }()
	if p.hint(hintBehind) {
		p.wakeUp()
	}
}

func (p *pipeline) wakeUp() {
	select {
	case p.wake <- struct{}{}:
	default: // hintLater is already awake
	}
}

// hintLater sends hints until the pipeline or the transport is closed.
func (p *pipeline) hintLater(closed <-chan struct{}) {
	for {
		select {
		case <-p.wake:
		case <-p.quit:
			return
		case <-closed:
			return
		}
		select {
		case p.turn <- struct{}{}:
		case <-p.quit:
			return
		case <-closed:
			return
		}
		p.hint(math.MaxInt)
		<-p.turn
	}
}
