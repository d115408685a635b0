package consensus

import (
	"errors"
	"testing"
	"testing/synctest"
	"time"

	"github.com/hashicorp/raft"
)

// testPipeline is the inner pipeline of a test. It records the messages, and answers when the test
// tells it to.
type testPipeline struct {
	sent    []*raft.AppendEntriesRequest
	answers chan raft.AppendFuture
}

type pipelineAnswer struct {
	raft.AppendFuture
	args *raft.AppendEntriesRequest
	resp *raft.AppendEntriesResponse
}

func (t pipelineAnswer) Request() *raft.AppendEntriesRequest   { return t.args }
func (t pipelineAnswer) Response() *raft.AppendEntriesResponse { return t.resp }

func (l *testPipeline) AppendEntries(args *raft.AppendEntriesRequest, _ *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	l.sent = append(l.sent, args)
	return pipelineAnswer{args: args}, nil
}
func (l *testPipeline) Consumer() <-chan raft.AppendFuture { return l.answers }
func (l *testPipeline) Close() error                       { return nil }

func (l *testPipeline) answer(args *raft.AppendEntriesRequest, success bool) {
	l.answers <- pipelineAnswer{args: args, resp: &raft.AppendEntriesResponse{Term: args.Term, Success: success}}
}

// newAppendRequest returns a message of raft with one entry. The entry has the given index and
// length.
func newAppendRequest(index uint64, bytes int) *raft.AppendEntriesRequest {
	return &raft.AppendEntriesRequest{Term: 1, PrevLogEntry: index - 1, PrevLogTerm: 1,
		Entries: []*raft.Log{{Index: index, Term: 1, Data: make([]byte, bytes)}}}
}

// testInPipeline runs a test with a pipeline in fake time. All answers are read as raft would, and
// heard returns their number.
func testInPipeline(t *testing.T, test func(t *testing.T, p *pipeline, inner *testPipeline, heard func() int)) {
	synctest.Test(t, func(t *testing.T) {
		tr := &transport{done: make(chan struct{})}
		inner := &testPipeline{answers: make(chan raft.AppendFuture)}
		p := tr.newPipeline(inner, func(raft.AppendFuture) {})
		count := 0
		go func() {
			for {
				select {
				case <-p.Consumer():
					count++
				case <-p.quit:
					return
				}
			}
		}()
		test(t, p, inner, func() int { synctest.Wait(); return count })
		_ = p.Close()
		synctest.Wait()
		if len(tr.commitHints.lines) > 0 {
			t.Error("a closed pipeline is still told of commits")
		}
	})
}

// lastHint returns the commit index of the last message if that is a hint, and 0 otherwise.
func (l *testPipeline) lastHint() uint64 {
	last := l.sent[len(l.sent)-1]
	if len(last.Entries) > 0 || last.PrevLogEntry != last.LeaderCommitIndex {
		return 0
	}
	return last.LeaderCommitIndex
}

func TestHintFollowsUnansweredEntries(t *testing.T) {
	testInPipeline(t, func(t *testing.T, p *pipeline, inner *testPipeline, heard func() int) {
		p.hints.committed(7, 1) // other followers have confirmed it; this one has not got it yet
		if len(inner.sent) != 0 {
			t.Fatal("a follower was told of an entry that it was not sent")
		}
		if _, err := p.AppendEntries(newAppendRequest(7, 100), nil); err != nil {
			t.Fatal(err)
		}
		if len(inner.sent) != 2 || inner.lastHint() != 7 {
			t.Fatalf("behind the entry went %d messages, the last with commit %d; want one, 7", len(inner.sent)-1, inner.lastHint())
		}
		inner.answer(inner.sent[0], true)
		inner.answer(inner.sent[1], true)
		if heard() != 1 {
			t.Errorf("raft heard %d answers, and asked once", heard())
		}
	})
}

func TestOneHintIsSentAtATime(t *testing.T) {
	testInPipeline(t, func(t *testing.T, p *pipeline, inner *testPipeline, heard func() int) {
		_, _ = p.AppendEntries(newAppendRequest(1, 10), nil)
		inner.answer(inner.sent[0], true)
		_, _ = p.AppendEntries(newAppendRequest(2, 10), nil)
		p.hints.committed(1, 1)
		p.hints.committed(2, 1)
		if len(inner.sent) != 3 || inner.lastHint() != 1 {
			t.Fatalf("%d messages, the last with commit %d", len(inner.sent), inner.lastHint())
		}
		inner.answer(inner.sent[2], false) // the answer does not matter
		synctest.Wait()
		if len(inner.sent) != 4 || inner.lastHint() != 2 {
			t.Errorf("%d messages, the last with commit %d; the second hint goes behind the answer to the first", len(inner.sent), inner.lastHint())
		}
	})
}

// A large message can block the connection, and the goroutine that applies entries must not wait
// for it.
func TestHintDoesNotWaitForALargeMessage(t *testing.T) {
	testInPipeline(t, func(t *testing.T, p *pipeline, inner *testPipeline, heard func() int) {
		_, _ = p.AppendEntries(newAppendRequest(1, 100<<10), nil)
		p.hints.newest.Store(&commit{1, 1})
		p.turn <- struct{}{}
		blocked := p.hint(hintBehind)
		if !blocked || len(inner.sent) != 1 {
			t.Error("who applies sends the hint itself")
		}
		p.hints.committed(1, 1) // while another goroutine sends
		<-p.turn
		synctest.Wait()
		if inner.lastHint() != 1 {
			t.Error("nobody has sent the hint")
		}
	})
}

// A sender may wait for the connection for a long time. The timeouts of the senders behind it still
// run, and a closed pipeline releases them.
func TestClosedPipelineReleasesWaitingSenders(t *testing.T) {
	testInPipeline(t, func(t *testing.T, p *pipeline, inner *testPipeline, heard func() int) {
		p.turn <- struct{}{} // a connection that takes nothing
		p.wakeUp()
		failed := make(chan error, 1)
		go func() {
			_, err := p.AppendEntries(newAppendRequest(1, 10), nil)
			failed <- err
		}()
		time.Sleep(time.Minute)
		_ = p.Close()
		if err := <-failed; !errors.Is(err, raft.ErrPipelineShutdown) {
			t.Errorf("raft's message ends with %v", err)
		}
		if synctest.Wait(); len(inner.sent) > 0 {
			t.Errorf("%d messages were sent past the turn", len(inner.sent))
		}
	})
}

// The follower sends a false answer. Raft has stopped reading, and the pipeline must not wait to
// deliver more answers.
func TestAnswerWithALaterTermEndsThePipeline(t *testing.T) {
	testInPipeline(t, func(t *testing.T, p *pipeline, inner *testPipeline, heard func() int) {
		_, _ = p.AppendEntries(newAppendRequest(1, 10), nil)
		inner.answers <- pipelineAnswer{args: inner.sent[0], resp: &raft.AppendEntriesResponse{Term: 2, Success: true}}
		if heard() != 1 {
			t.Fatalf("raft heard %d answers", heard())
		}
		select {
		case <-p.ended:
		default:
			t.Error("the pipeline goes on")
		}
	})
}

func TestPipelineHasTwoUnansweredMessages(t *testing.T) {
	testInPipeline(t, func(t *testing.T, p *pipeline, inner *testPipeline, heard func() int) {
		done := 0
		go func() {
			for i := range uint64(3) {
				if _, err := p.AppendEntries(newAppendRequest(i+1, 10), nil); err != nil {
					return
				}
				done++
			}
		}()
		synctest.Wait()
		if len(inner.sent) != 2 || done != 1 {
			t.Fatalf("%d are sent and %d returned; want 2 and 1", len(inner.sent), done)
		}
		inner.answer(inner.sent[0], true)
		synctest.Wait()
		if len(inner.sent) != 3 || done != 2 {
			t.Fatalf("behind an answer %d are sent and %d returned; want 3 and 2", len(inner.sent), done)
		}
		inner.answer(inner.sent[1], false)
		synctest.Wait()
		if _, err := p.AppendEntries(newAppendRequest(9, 10), nil); err == nil {
			t.Error("a pipeline takes messages behind an answer that was no success")
		}
	})
}

// After a connection has failed, raft sends the first entry outside of a pipeline.
func TestHintCoversEntriesFromBeforeThePipeline(t *testing.T) {
	testInPipeline(t, func(t *testing.T, p *pipeline, inner *testPipeline, heard func() int) {
		p.hints.recordConfirmed("s2", newAppendRequest(5, 10), 5)
		p.hints.newest.Store(&commit{5, 1}) // before the pipeline was there
		p.begin("s2")
		synctest.Wait()
		if len(inner.sent) != 1 || inner.lastHint() != 5 {
			t.Errorf("%d messages; want the hint at 5", len(inner.sent))
		}
	})
}
