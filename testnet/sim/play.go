package sim

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"log/slog"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/node/base/config"
)

// Run describes one simulation: a scenario and the settings to run it with.
type Run struct {
	Scenario *Scenario
	Seed     uint64
	Dir      string // an empty directory on a fast disk
	Log      *slog.Logger
	Tune     func(*config.Config)
	Progress *atomic.Int64 // if not nil, receives the elapsed fake time in ns
}

// Result is the outcome of a simulation.
type Result struct {
	Scenario   string
	Seed       uint64
	Simulated  time.Duration
	Violations []Violation
	Story      string // the end of the event log, as text
	Faults     map[string]int
	Commands   int
	Checks     int
	Subjects   int // subjects whose history was tested for linearizability
	Undecided  int // subjects for which that test timed out
	Goroutines int
	Size       uint64 // largest ledger size reported to a client
}

// healLimit is the time that the network has to become healthy after all faults have ended.
const healLimit = 30 * time.Second

// Play runs the scenario. It must be called inside a testing/synctest bubble. An error means that
// the setup failed or the scenario could not be carried out. Violated invariants are in the result,
// under labels such as "I9" that docs/results/reliability.md explains.
func (r Run) Play() (result *Result, err error) {
	s := r.Scenario
	w, err := newWorld(settings{seed: r.Seed, dir: r.Dir, nodes: s.Nodes, voters: s.Voters, log: r.Log, tune: r.Tune})
	defer func() {
		if stopErr := w.stop(); stopErr != nil && err == nil {
			w.monitor.report("end", "%v", stopErr)
		}
		w.verify()
		result = w.result(r)
	}()
	if err != nil {
		return nil, err
	}
	if r.Progress != nil {
		w.progress = r.Progress
	}
	return nil, w.runScenario(s)
}

func (w *World) runScenario(s *Scenario) error {
	if err := w.await(time.Minute, func() error { return cmp.Or(w.checkHealthy(), w.checkVoters()) }); err != nil {
		return fmt.Errorf("the network never became healthy: %w", err)
	}
	w.scenarioStart = w.now()
	var err error
	if w.scenarioWriter, err = w.newWriter(context.Background(), "hub", w.newRandom()); err != nil {
		return err
	}
	defer w.scenarioWriter.close()
	stopLoad, err := w.startLoad(s.Load)
	if err != nil {
		return err
	}
	defer stopLoad()
	for _, e := range s.Events {
		w.advanceTo(w.scenarioStart + e.At)
		w.faults[e.Words[0]]++
		if err := w.applyEvent(e); err != nil {
			return fmt.Errorf("%s:%d: %s: %w", s.Name, e.Line, e, err)
		}
	}
	w.advanceTo(w.scenarioStart + s.For)
	return w.healAndVerify(stopLoad)
}

// healAndVerify ends all faults, waits for the network to recover, and stops the load. Then it
// verifies that every node has all acknowledged commands.
func (w *World) healAndVerify(stopLoad func()) error {
	w.eventLog.add(w.now(), "heal")
	w.heal()
	if err := w.await(healLimit, w.checkHealthy); err != nil {
		w.monitor.report("I9", "still unhealthy %s after all faults ended: %v", healLimit, err)
		return nil
	}
	stopLoad()
	ctx, cancel := context.WithTimeout(context.Background(), time.Minute)
	defer cancel()
	size := w.history.largestSize()
	for _, m := range w.machines {
		if err := m.running().AwaitSize(ctx, size); err != nil {
			w.monitor.report("I1", "%s never reached ledger size %d, which was reported to a client", m.Name, size)
		}
	}
	return w.verifyListings(ctx)
}

// await advances fake time until condition returns nil or limit has passed. It returns the last
// result of condition.
func (w *World) await(limit time.Duration, condition func() error) error {
	for until := w.now() + limit; ; {
		w.waitIdle()
		err := condition()
		if err == nil || w.now() >= until {
			return err
		}
		w.advanceTo(w.now() + 200*time.Millisecond)
	}
}

// runCommand adds a subject to the blacklist if verb is "publish", and otherwise lifts (removes)
// its listing. name is the subject's name in the scenario.
func (w *World) runCommand(verb, name string) error {
	s := w.subjectsByName[name]
	if s == nil {
		s = w.history.newSubject()
		w.subjectsByName[name] = s
	}
	ctx, cancel := context.WithTimeout(context.Background(), writeTimeout)
	defer cancel()
	ended := make(chan struct{})
	go func() {
		defer close(ended)
		if verb == "publish" {
			w.scenarioWriter.list(ctx, s)
		} else {
			w.scenarioWriter.lift(ctx, s)
		}
	}()
	for {
		select {
		case <-ended:
			if s.outcomeUnknown {
				return errors.New("the command's outcome is unknown")
			}
			return nil
		case <-time.After(time.Second):
			w.waitIdle()
			w.monitor.checkNodes()
		}
	}
}

// expect verifies an "expect" line of the scenario. words holds the arguments after "expect". An unmet
// expectation is recorded as a violation. An error means that the line could not be evaluated.
func (w *World) expect(words []string) error {
	switch words[0] {
	case "healthy":
		if err := w.await(healLimit, w.checkHealthy); err != nil {
			w.monitor.report("I9", "%v", err)
		}
		return nil
	case "leader":
		err := w.await(healLimit, func() error { _, err := w.find("leader"); return err })
		if err != nil {
			w.monitor.report("I9", "no leader was elected: %v", err)
		}
		return nil
	case "no":
		if m, err := w.find("leader"); err == nil {
			w.monitor.report("expect", "expected no leader, but %s is the leader", m.Name)
		}
		return nil
	}
	m, err := w.find(words[0])
	if err != nil || len(words) < 2 {
		return errors.Join(err, errors.New("usage: expect healthy | leader | no leader | NODE STATE"))
	}
	return w.expectNodeState(m, words[1:])
}

// expectNodeState verifies an expectation about one node: that it is "stale" or "ready", or that
// it answers "listed" or "clear" (not listed) for a subject.
func (w *World) expectNodeState(m *machine, words []string) error {
	n := m.running()
	if n == nil {
		w.monitor.report("expect", "%s is down", m.Name)
		return nil
	}
	switch words[0] {
	case "stale", "ready":
		if err := n.Ready(); (err == nil) != (words[0] == "ready") {
			w.monitor.report("expect", "%s is not %s: %v", m.Name, words[0], err)
		}
		return nil
	case "listed", "clear":
		s := w.subjectsByName[words[len(words)-1]]
		if s == nil {
			return fmt.Errorf("%s was never published", words[len(words)-1])
		}
		return w.expectAnswer(m, s, words[0] == "listed")
	}
	return fmt.Errorf("%s: unknown node state; use stale, ready, listed or clear", words[0])
}

func (w *World) expectAnswer(m *machine, s *subject, listed bool) error {
	c, err := w.dial("director" /* the client's host name */, m.Institution, m)
	if err != nil {
		return err
	}
	defer c.Close()
	ctx, cancel := context.WithTimeout(context.Background(), checkTimeout)
	defer cancel()
	answer, err := ask(ctx, c, s.value, 0 /* minSize */)
	switch {
	case err != nil:
		w.monitor.report("expect", "%s did not answer the check: %v", m.Name, err)
	case answer.Listed != listed:
		w.monitor.report("expect", "%s at ledger size %d unexpectedly answered listed=%v", m.Name, answer.Size, answer.Listed)
	}
	return nil
}

func (w *World) result(r Run) *Result {
	out := &Result{Scenario: r.Scenario.Name, Seed: r.Seed, Simulated: w.now() - w.scenarioStart, Violations: w.monitor.violations,
		Story: w.eventLog.String(), Faults: w.faults, Goroutines: w.monitor.peakGoroutines, Size: w.history.largest,
		Subjects: w.testedSubjects, Undecided: w.timedOutSubjects}
	for _, op := range w.history.operations {
		switch {
		case op.kind == check && op.outcome == done:
			out.Checks++
		case op.kind != check && op.outcome == done:
			out.Commands++
		}
	}
	return out
}
