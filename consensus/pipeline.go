package consensus

import (
	"math"
	"sync"

	"github.com/hashicorp/raft"
)

// rpcsInFlight is the number of unanswered messages for which raft's transport has room in a
// pipeline. These are two messages of raft, which is its default, a hint, and one more. So the
// sender of a hint never waits for an answer.
const rpcsInFlight = 4

// pipeline ends after the first answer that is not a success. Raft then stops reading the answers,
// but may be waiting to send its next message. It would wait for ever, because nobody reads the
// answers. This leader would then send nothing more to that server, and could not be stopped.
//
// Hints are sent through the pipeline too, but raft does not get their answers.
type pipeline struct {
	raft.AppendPipeline
	hints   *commitHints
	state   hintState
	turn    chan struct{} // held by the goroutine that is sending
	wake    chan struct{} // wakes hintLater
	window  chan struct{} // holds a value while one message of raft is unanswered; a second one then has to wait
	note    func(answer raft.AppendFuture)
	answers chan raft.AppendFuture
	quit    chan struct{} // closed when raft closes the pipeline
	ended   chan struct{} // closed when nothing more is sent, perhaps before quit
	once    sync.Once
	end     sync.Once
}

func (t *transport) newPipeline(inner raft.AppendPipeline, note func(raft.AppendFuture)) *pipeline {
	p := &pipeline{AppendPipeline: inner, hints: &t.commitHints, turn: make(chan struct{}, 1), wake: make(chan struct{}, 1), window: make(chan struct{}, 1), note: note,
		answers: make(chan raft.AppendFuture), quit: make(chan struct{}), ended: make(chan struct{})}
	p.hints.add(p)
	t.goUnlessClosed(func() { p.hintLater(t.done) })
	go p.passAnswers()
	return p
}

// passAnswers passes answers to raft until raft closes the pipeline.
func (p *pipeline) passAnswers() {
	for {
		select {
		case answer := <-p.AppendPipeline.Consumer():
			if p.state.answered(answer.Request()) {
				p.wakeUp()
				continue
			}
			p.note(answer)
			// Raft also stops reading after a higher term.
			success := answer.Response().Success && answer.Response().Term <= answer.Request().Term
			select {
			case p.answers <- answer:
			case <-p.quit:
				return
			}
			if !success {
				_ = p.stop() // raft closes it again
				continue
			}
			select {
			case <-p.window:
			case <-p.quit:
				return
			}
		case <-p.quit:
			return
		}
	}
}

// AppendEntries sends a message of raft. Like raft's transport by default, it allows two unanswered
// messages: it sends the second one at once, and then waits for the first answer.
func (p *pipeline) AppendEntries(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	future, err := p.send(args, resp)
	if err != nil {
		return nil, err
	}
	select {
	case p.window <- struct{}{}:
		return future, nil
	case <-p.ended:
		return nil, raft.ErrPipelineShutdown
	}
}

func (p *pipeline) send(args *raft.AppendEntriesRequest, resp *raft.AppendEntriesResponse) (raft.AppendFuture, error) {
	select {
	case p.turn <- struct{}{}:
	case <-p.ended:
		return nil, raft.ErrPipelineShutdown
	}
	defer func() { <-p.turn }()
	p.state.sending(args)
	future, err := p.AppendPipeline.AppendEntries(args, resp)
	if err == nil {
		p.hint(math.MaxInt) // for entries that were committed meanwhile
	}
	return future, err
}

func (p *pipeline) Consumer() <-chan raft.AppendFuture { return p.answers }

func (p *pipeline) stop() error {
	p.end.Do(func() { close(p.ended) })
	return p.AppendPipeline.Close()
}

func (p *pipeline) Close() error {
	p.hints.remove(p)
	p.once.Do(func() { close(p.quit) })
	return p.stop()
}
