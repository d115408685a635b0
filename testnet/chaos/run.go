//go:build chaos

package chaos

import (
	"context"
	"errors"
	"fmt"
	"math/rand/v2"
	"os"
	"os/exec"
	"path/filepath"
	"time"

	"github.com/risknet/risknet/internal/testkit/installed"
	"github.com/risknet/risknet/risk"
)

// loadSubjectKind is the kind of identifier that the load generator reports and checks.
const loadSubjectKind = risk.KindDevice

// row describes one kind of fault and how to inject it. It is one row of the results page. A run
// injects the fault once.
type row struct {
	name        string
	description string // shown on the results page
	options     networkOptions
	// checkSupport returns an error if this machine cannot run the row. It may be nil. If a program
	// is missing, the error wraps [exec.ErrNotFound].
	checkSupport func() error
	// prepare sets up resources outside the network, such as a small disk, and returns a function
	// that removes them. It may be nil.
	prepare func(ctx context.Context, r *rig, opts *networkOptions) (func(), error)
	// needsMoreRuns reports whether to continue after the requested number of runs. It may be nil.
	needsMoreRuns func(r *rig) bool
	// fault injects the fault under load and then ends it. When it returns, all processes are
	// running and connected again.
	fault func(ctx context.Context, r *rig) error
}

// rig holds the network, the load and the other state that the runs of one row share. A crash point
// is a named place in the source where a process can be made to kill itself. A hit is one such
// kill.
type rig struct {
	logf func(format string, args ...any)
	*network
	load   *load
	random *rand.Rand
	result *Result
	dir    string // parent directory of the row's networks
	run    int

	program         string
	olderProgram    string         // a release that is too old for the network
	replaceNetwork  bool           // the next run starts a new network
	points          []string       // names of the crash points to hit
	hitGoal         int            // target number of hits per crash point
	attempts        map[string]int // by crash point: attempts to hit it
	hitCounts       map[string]int // by crash point: hits, including earlier results
	scenarioByPoint map[string]int // by crash point: the index in crashScenarios that hit it
	toolHits        map[string]int // by crash point: hits in programs other than nodes
	flips           []string       // descriptions of the bits flipped in files
}

// rowRunner holds the settings that are common to all rows of a test run.
type rowRunner struct {
	program string
	dir     string
	runs    int
	seed    uint64
	points  []string
	hits    map[string]int // by crash point, from earlier test runs
	hitGoal int
	logf    func(format string, args ...any)
}

// measure performs all runs of one row. An error means that the row could not be completed. The
// result then contains the measurements up to the error.
func (m *rowRunner) measure(ctx context.Context, faultRow *row) (*Result, error) {
	result := &Result{Row: faultRow.name, What: faultRow.description, Nodes: faultRow.options.nodes, Began: time.Now(), Seed: m.seed, Broken: map[Invariant]int{}}
	defer func() { result.Seconds = time.Since(result.Began).Seconds() }()
	if faultRow.checkSupport != nil {
		if err := faultRow.checkSupport(); err != nil {
			if errors.Is(err, exec.ErrNotFound) && installed.IsMandatory() {
				return result, err
			}
			result.Skipped = err.Error()
			return result, nil
		}
	}
	result.Unreached = map[string]string{}
	r := &rig{logf: m.logf, points: m.points, hitGoal: m.hitGoal, attempts: map[string]int{}, hitCounts: addCounts(m.hits, nil), scenarioByPoint: map[string]int{}, toolHits: map[string]int{}, program: m.program, random: rand.New(rand.NewPCG(m.seed, uint64(len(faultRow.name)))), result: result, dir: filepath.Join(m.dir, faultRow.name)}
	defer func() { result.Hits = addCounts(result.Hits, r.toolHits) }()
	if err := os.MkdirAll(r.dir, 0o700); err != nil {
		return result, err
	}
	opts := faultRow.options
	if faultRow.prepare != nil {
		cleanUp, err := faultRow.prepare(ctx, r, &opts)
		if cleanUp != nil {
			defer cleanUp()
		}
		if err != nil {
			return result, err
		}
	}
	for r.run = 1; r.run <= m.runs || faultRow.needsMoreRuns != nil && faultRow.needsMoreRuns(r); r.run++ {
		if err := m.runOnce(ctx, faultRow, r, opts); err != nil {
			return result, fmt.Errorf("%s: run %d: %w", faultRow.name, r.run, errors.Join(err, m.closeNetwork(r, true /* keepFiles */)))
		}
	}
	return result, m.closeNetwork(r, false /* keepFiles */)
}

// runOnce performs one run, first starting a network if needed. After an error or a violated
// invariant, it stops the network and keeps its files. The next run then starts a new network.
func (m *rowRunner) runOnce(ctx context.Context, faultRow *row, r *rig, opts networkOptions) error {
	r.result.Runs++
	if r.network == nil {
		dir := filepath.Join(r.dir, fmt.Sprintf("net-%d", r.run))
		n, err := startNetwork(ctx, m.program, dir, opts)
		if err != nil {
			return fmt.Errorf("start the network: %w", err)
		}
		r.network = n
	}
	began := time.Now()
	err := m.injectAndVerify(ctx, faultRow, r)
	_, broken := r.witness.Violations()
	m.logf("%s: run %d of %d: %s, violations %v, writers failed %d times%s", faultRow.name, r.run, m.runs,
		time.Since(began).Round(time.Millisecond), broken, len(r.load.failures), describeFirstFailure(r.load.failures))
	if err != nil || r.replaceNetwork || len(broken) > 0 {
		r.replaceNetwork = false
		if closeErr := m.closeNetwork(r, err != nil || len(broken) > 0); err == nil {
			err = closeErr
		}
	}
	return err
}

func describeFirstFailure(failures []string) string {
	if len(failures) == 0 {
		return ""
	}
	return ", first error: " + failures[0]
}

// injectAndVerify injects the fault under load, waits for the network to recover, and verifies the
// nodes' data. It records violated invariants in r.witness and does not return them as errors.
func (m *rowRunner) injectAndVerify(ctx context.Context, faultRow *row, r *rig) error {
	r.load = r.startLoad(r.random)
	defer r.load.finish()
	if err := r.load.awaitAcks(ctx, 10); err != nil {
		return fmt.Errorf("before the fault: %w", err)
	}
	if err := faultRow.fault(ctx, r); err != nil && ctx.Err() != nil {
		return fmt.Errorf("during the fault: %w", err)
	} else if err != nil {
		r.witness.Violate(Heals, "", "the fault could not be injected, or did not end: %v", err)
		return nil
	}
	ended := time.Now()
	err := r.healthy(ctx, r.load)
	healDuration := time.Since(ended)
	if ctx.Err() != nil {
		return fmt.Errorf("interrupted: %w", err)
	}
	r.expectAnswers(r.names()...)
	if err != nil || healDuration > healTime {
		r.witness.Violate(Heals, "", "not healthy after %s: %v", healDuration.Round(time.Millisecond), err)
	}
	if err != nil {
		return nil // the violation is recorded; skip the comparison
	}
	r.result.HealMillis = append(r.result.HealMillis, healDuration.Milliseconds())
	if err := r.load.awaitAcks(ctx, 10); err != nil {
		return fmt.Errorf("after the fault: %w", err)
	}
	r.load.finish()
	if err := r.compare(ctx, r.load); err != nil {
		return fmt.Errorf("compare: %w", err)
	}
	return r.judgeHistory(r.result)
}

// closeNetwork stops the network and adds its measurements to r.result. It removes the network's
// files unless keepFiles is true.
func (m *rowRunner) closeNetwork(r *rig, keepFiles bool) error {
	if r.network == nil {
		return nil
	}
	n := r.network
	r.network = nil
	err := n.shutDown()
	violations, broken := n.witness.Violations()
	answers, acks := n.witness.Counts()
	r.result.Violations = append(r.result.Violations, violations...)
	r.result.Broken = addCounts(r.result.Broken, broken)
	r.result.Answers, r.result.Acked = r.result.Answers+answers, r.result.Acked+acks
	r.result.Hits = addCounts(r.result.Hits, n.crashPointHits())
	r.result.Peaks.Cover(n.peaks) // keep the larger values
	for _, v := range violations {
		m.logf("VIOLATION %s %s at %s: %s", v.Invariant, v.Node, v.At.Format(time.StampMilli), v.Text)
	}
	if keepFiles {
		m.logf("the network's files were kept in %s", n.dir)
		return err
	}
	if removeErr := os.RemoveAll(n.dir); err == nil {
		err = removeErr
	}
	return err
}
