//go:build chaos

package chaos

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"slices"
	"strings"
	"time"
)

// crashesARun is how many crash points are hit in one run.
const crashesARun = 6

// runsANetwork is after how many runs another network is begun: a small state is
// copied sooner.
const runsANetwork = 4

// way is one scenario that may pass a crash point. It reports whether the point
// was hit; whatever happened, the network has all its nodes when it returns.
type way struct {
	name string
	try  func(ctx context.Context, r *rig, point string) error
}

// crashScenarios lists the scenarios, from the cheapest.
var crashScenarios = []way{
	{"under load", crashLive},
	{"in an election", crashElecting},
	{"at a start", crashAtStart},
	{"while it ends", crashAtStop},
	{"while it catches up from an image", crashBehind},
	{"while it sends an image", crashSender},
	{"at a start without its data", crashLost},
	{"at a start with damaged data", crashDamaged},
	{"while it writes its own records", crashWritingOwnData},
	{"while a new leader replaces its entries", crashDroppingEntries},
	{"while a backup is restored", crashRestoring},
	{"while a lost majority is recovered", crashRecovering},
	{"while it replays its log", crashReplaying},
}

// hints say with which way to begin, by a word in the name of a point.
var hints = []struct{ word, way string }{
	{"exceptions", "while it writes its own records"},
	{"shared records", "while it writes its own records"},
	{"velocity", "while it writes its own records"},
	{"handed over", "while a new leader replaces its entries"},
	{"recovery", "while a lost majority is recovered"},
	{"replayed", "while it replays its log"},
	{"archive", "while a backup is restored"},
	{"image written", "while it sends an image"},
	{"image", "at a start without its data"},
	{"stage", "at a start without its data"},
	{"restore", "at a start without its data"},
	{"CURRENT.new", "at a start without its data"},
	{"truncation", "while it catches up from an image"},
	{"compaction", "in an election"},
	{"sync", "in an election"},
	{"life", "at a start without its data"},
	{"aside", "at a start with damaged data"},
	{"chunk", "at a start without its data"},
	{"vote", "in an election"},
}

// firstWay is the one that reached the point before, or that its name suggests.
func (r *rig) firstWay(point string) int {
	if known, ok := r.scenarioByPoint[point]; ok {
		return known
	}
	for _, h := range hints {
		if strings.Contains(point, h.word) {
			return slices.IndexFunc(crashScenarios, func(w way) bool { return w.name == h.way })
		}
	}
	return 0
}

// hitCrashPoints hits the points that were hit least so far, each in the way that
// was found to reach it.
func hitCrashPoints(ctx context.Context, r *rig) error {
	if len(r.points) == 0 {
		return fmt.Errorf("the source has no crash points")
	}
	for range crashesARun {
		point, more := r.leastHit()
		if !more {
			return nil
		}
		began := time.Now()
		if err := r.hit(ctx, point); err != nil {
			return fmt.Errorf("%s: %w", point, err)
		}
		struck := time.Now()
		// Another blow before all votes are back could strike a majority.
		if err := r.settled(ctx); err != nil {
			return fmt.Errorf("%s: the network does not heal: %w", point, err)
		}
		r.logf("%s: %d hits, the last %s, in %s, whole after %s", point, r.hitCounts[point], crashScenarios[r.firstWay(point)].name, struck.Sub(began).Round(time.Millisecond), time.Since(struck).Round(time.Millisecond))
	}
	r.replaceNetwork = r.run%runsANetwork == 0
	return nil
}

// settled waits until the network is whole again.
func (n *network) settled(ctx context.Context) error {
	ctx, cancel := context.WithTimeout(ctx, healTime)
	defer cancel()
	return retryUntilOK(ctx, 50*time.Millisecond, func() error { return n.agreed(ctx) })
}

// crashPointsNeedHits reports whether a crash point lacks hits.
func crashPointsNeedHits(r *rig) bool {
	_, more := r.leastHit()
	return more
}

// leastHit gives the point that was hit least, of those that can be reached and
// were not hit often enough.
func (r *rig) leastHit() (string, bool) {
	points := slices.DeleteFunc(slices.Clone(r.points), func(p string) bool {
		return r.result.Unreached[p] != "" || r.hitCounts[p] >= r.hitGoal || r.attempts[p] >= 3*r.hitGoal
	})
	if len(points) == 0 {
		return "", false
	}
	return slices.MinFunc(points, func(a, b string) int {
		return cmp.Or(r.hitCounts[a]-r.hitCounts[b], r.attempts[a]-r.attempts[b])
	}), true
}

// hit tries the ways until one reaches the point.
func (r *rig) hit(ctx context.Context, point string) error {
	r.attempts[point]++
	first := r.firstWay(point)
	for i := range crashScenarios {
		w := crashScenarios[(first+i)%len(crashScenarios)]
		before := r.hitsOf(point)
		if err := w.try(ctx, r, point); err != nil {
			return fmt.Errorf("%s: %w", w.name, err)
		}
		if r.hitsOf(point) > before {
			r.scenarioByPoint[point] = (first + i) % len(crashScenarios)
			r.hitCounts[point]++
			return nil
		}
	}
	if _, known := r.scenarioByPoint[point]; r.attempts[point] >= 2 && !known {
		r.result.Unreached[point] = "no scenario of this harness passes it"
	}
	return nil
}

// never is a passing that does not come: it takes a point off its guard.
const never = 1 << 30

// gone waits until a process has ended.
func (r *rig) gone(ctx context.Context, name string, patience time.Duration) bool {
	ctx, cancel := context.WithTimeout(ctx, patience)
	defer cancel()
	return retryUntilOK(ctx, 10*time.Millisecond, func() error {
		if r.Runs(name) {
			return fmt.Errorf("%s runs", name)
		}
		return nil
	}) == nil
}

// crashLive arms a node that runs: the leader, or any.
func crashLive(ctx context.Context, r *rig, point string) error {
	name := r.randomNode()
	if r.random.IntN(2) == 0 {
		leader, err := r.leader(ctx)
		if err != nil {
			return err
		}
		name = leader
	}
	r.expectFailures(name)
	if err := r.CrashAt(name, point, 1+r.random.IntN(3)); err != nil {
		return err
	}
	if !r.gone(ctx, name, 2500*time.Millisecond) {
		r.expectAnswers(name)
		if err := r.CrashAt(name, point, never); err != nil && r.Runs(name) {
			return err
		}
		if r.Runs(name) {
			return nil
		}
		r.expectFailures(name)
	}
	return r.startNodes(ctx, name)
}

// crashElecting arms a follower and kills the leader.
func crashElecting(ctx context.Context, r *rig, point string) error {
	_, name, err := r.follower(ctx)
	if err != nil {
		return err
	}
	leader, err := r.leader(ctx)
	if err != nil {
		return err
	}
	r.expectFailures(name)
	if err := r.CrashAt(name, point, 1); err != nil {
		return err
	}
	if err := r.kill(leader); err != nil {
		return err
	}
	fell := r.gone(ctx, name, 4*time.Second)
	if !fell {
		_ = r.CrashAt(name, point, never) // it may have ended meanwhile
		fell = !r.Runs(name)
	}
	if fell {
		return r.startNodes(ctx, leader, name)
	}
	r.expectAnswers(name)
	return r.startNodes(ctx, leader)
}

// crashDroppingEntries disconnects the leader while it accepts commands. When it is connected again,
// the next leader replaces its last entries.
func crashDroppingEntries(ctx context.Context, r *rig, point string) error {
	name, err := r.leader(ctx)
	if err != nil {
		return err
	}
	r.expectFailures(name)
	if err := errors.Join(r.CrashAt(name, point, 1), r.Cut(name)); err != nil {
		return err
	}
	if _, err := r.load.awaitWriteStartedAfter(ctx, time.Now()); err != nil {
		return err
	}
	if err := r.Heal(name); err != nil && r.Runs(name) {
		return err
	}
	if !r.gone(ctx, name, 3*time.Second) {
		if err := r.Stop(name); err != nil && r.Runs(name) { // disarms the point
			return err
		}
	}
	return r.startNodes(ctx, name)
}

// armed starts a node with a point armed, waits until it ended there or is ready,
// and sees that it runs in the end.
func (r *rig) armed(ctx context.Context, name, point string) error {
	r.setCrashPoint(name, fmt.Sprintf("%s@1", point))
	err := r.network.startProcess(name)
	r.setCrashPoint(name, "")
	if err != nil {
		return err
	}
	limit, cancel := context.WithTimeout(ctx, 60*time.Second)
	defer cancel()
	err = retryUntilOK(limit, 20*time.Millisecond, func() error {
		if !r.Runs(name) {
			return nil
		}
		status, err := r.nodeStatus(limit, name)
		if err == nil && !status.Ready {
			err = fmt.Errorf("%s is not ready", name)
		}
		return err
	})
	if err != nil {
		return err
	}
	// What follows after the start, such as fetching the older ledger, may pass it.
	if !r.gone(ctx, name, time.Second) {
		_ = r.CrashAt(name, point, never) // it may have ended meanwhile
	}
	if !r.Runs(name) {
		return r.startNodes(ctx, name)
	}
	r.expectAnswers(name)
	return nil
}

func crashAtStart(ctx context.Context, r *rig, point string) error {
	name := r.randomNode()
	if err := r.kill(name); err != nil {
		return err
	}
	return r.armed(ctx, name, point)
}

func crashAtStop(ctx context.Context, r *rig, point string) error {
	name, err := r.leader(ctx)
	if err != nil {
		return err
	}
	r.expectFailures(name)
	if err := r.CrashAt(name, point, 1); err != nil {
		return err
	}
	if err := r.Stop(name); err != nil {
		return err
	}
	return r.startNodes(ctx, name)
}

// leaveBehind kills a follower and writes until the log no longer reaches back
// to it.
func (r *rig) leaveBehind(ctx context.Context) (string, error) {
	_, name, err := r.follower(ctx)
	if err != nil {
		return "", err
	}
	if err := r.kill(name); err != nil {
		return "", err
	}
	if err := r.load.publishMany(160, 1); err != nil { // more than two thresholds
		return "", err
	}
	// Longer than the log is kept for an image that went out just before, and then
	// is cut.
	wait(ctx, 6500*time.Millisecond)
	return name, nil
}

func crashBehind(ctx context.Context, r *rig, point string) error {
	name, err := r.leaveBehind(ctx)
	if err != nil {
		return err
	}
	return r.armed(ctx, name, point)
}

func crashSender(ctx context.Context, r *rig, point string) error {
	name, err := r.leaveBehind(ctx)
	if err != nil {
		return err
	}
	leader, err := r.leader(ctx)
	if err != nil {
		return err
	}
	r.expectFailures(leader)
	if err := r.CrashAt(leader, point, 1); err != nil {
		return err
	}
	if err := r.network.startProcess(name); err != nil {
		return err
	}
	if r.gone(ctx, leader, 5*time.Second) {
		if err := r.startNodes(ctx, leader); err != nil {
			return err
		}
	} else {
		_ = r.CrashAt(leader, point, never)
	}
	r.expectAnswers(leader)
	return r.awaitReady(ctx, name)
}

// follower gives a node that does not lead.
func (r *rig) follower(ctx context.Context) (int, string, error) {
	leader, err := r.leader(ctx)
	if err != nil {
		return 0, "", err
	}
	names := namesExcept(r.names(), leader)
	name := names[r.random.IntN(len(names))]
	return slices.Index(r.names(), name), name, nil
}

// images counts how often a node was brought up to date by an image.
func (n *network) images(name string) int {
	return strings.Count(n.logs[name].readAll(), "Installed remote snapshot")
}
