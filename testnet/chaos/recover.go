//go:build chaos

package chaos

import (
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
)

// crashRecovering takes every node down, has the one that led recover alone, and
// crashes the recovery. What led holds everything that was acknowledged, so the
// second try must bring all of it back; the others begin with empty disks.
func crashRecovering(ctx context.Context, r *rig, point string) error {
	leader, err := r.leader(ctx)
	if err != nil {
		return err
	}
	if err := r.kill(r.names()...); err != nil {
		return err
	}
	p, err := r.Node(leader)
	if err != nil {
		return err
	}
	if err := r.crashAndRerun(point, "cluster", "recover", "--config", p.Config, "--yes"); err != nil {
		return err
	}
	return r.afterRecovery(ctx, leader)
}

// crashRestoring saves a backup, takes the data of a follower away and crashes
// the restore of the backup in its place.
func crashRestoring(ctx context.Context, r *rig, point string) error {
	_, name, err := r.follower(ctx)
	if err != nil {
		return err
	}
	p, err := r.Node(name)
	if err != nil {
		return err
	}
	file := filepath.Join(r.dir, "saved.risknet")
	if err := os.RemoveAll(file); err != nil {
		return err
	}
	if err := r.crashAndRerun("", "node", "backup", "--profile", r.Profiles["hub"], file); err != nil {
		return err
	}
	if err := r.kill(name); err != nil {
		return err
	}
	if err := os.RemoveAll(p.Data); err != nil {
		return err
	}
	if err := r.crashAndRerun(point, "node", "restore", "--config", p.Config, file); err != nil {
		return err
	}
	return r.startNodes(ctx, name)
}

// crashAndRerun runs a command of the program with a point armed, and again if it ended
// there.
func (r *rig) crashAndRerun(point string, args ...string) error {
	for _, armed := range []string{point + "@1", ""} {
		cmd := exec.Command(r.program, args...)
		cmd.Env = append(os.Environ(), "RISKNET_CRASH_AT="+armed)
		text, err := cmd.CombinedOutput()
		switch {
		case err == nil:
			return nil
		case armed == "" || !strings.Contains(string(text), "crash point hit: "+point):
			return fmt.Errorf("%s: %w: %s", strings.Join(args[:2], " "), err, strings.TrimSpace(string(text)))
		}
		r.toolHits[point]++
	}
	return nil
}

func (r *rig) afterRecovery(ctx context.Context, leader string) error {
	if err := r.startNodes(ctx, leader); err != nil {
		return err
	}
	rest := namesExcept(r.names(), leader)
	var errs []error
	for _, name := range rest {
		errs = append(errs, os.RemoveAll(r.data(name)))
	}
	return errors.Join(append(errs, r.startNodes(ctx, rest...))...)
}

// recoverQuorum follows "Recover from a surviving voter" in docs/operate/majority.md.
func (r *rig) recoverQuorum(ctx context.Context) error {
	r.expectFailures(r.names()...)
	for _, name := range r.names() {
		if err := r.Stop(name); err != nil {
			return err
		}
	}
	chosen, err := r.chooseSurvivor()
	if err != nil {
		return err
	}
	if _, err := r.runOnNode(chosen, "cluster", "recover", "--yes"); err != nil {
		return err
	}
	if err := r.startNodes(ctx, chosen); err != nil {
		return err
	}
	for _, name := range namesExcept(r.names(), chosen) {
		if _, err := r.runOnNode(name, "node", "rejoin", "--yes"); err != nil {
			return err
		}
		if err := r.startNodes(ctx, name); err != nil {
			return err
		}
	}
	return nil
}

// chooseSurvivor returns the stopped node with the highest term, and then the highest entry.
func (r *rig) chooseSurvivor() (string, error) {
	type survivor struct {
		name  string
		Term  uint64 `json:"last_term"`
		Index uint64 `json:"last_index"`
	}
	var survivors []survivor
	for _, name := range r.names() {
		output, err := r.runOnNode(name, "cluster", "recover", "-o", "json")
		if err != nil {
			r.logf("%v", err)
			continue
		}
		s := survivor{name: name}
		if err := json.Unmarshal([]byte(output), &s); err != nil {
			return "", err
		}
		survivors = append(survivors, s)
	}
	if len(survivors) == 0 {
		return "", errors.New("no node can be recovered")
	}
	newest := slices.MaxFunc(survivors, func(a, b survivor) int {
		return cmp.Or(cmp.Compare(a.Term, b.Term), cmp.Compare(a.Index, b.Index))
	})
	return newest.name, nil
}

// runOnNode runs a command with a node's configuration file, and returns its output.
func (r *rig) runOnNode(name string, args ...string) (string, error) {
	p, err := r.Node(name)
	if err != nil {
		return "", err
	}
	output, err := r.runRisknet(slices.Concat(args, []string{"--config", p.Config})...)
	if err != nil {
		return "", fmt.Errorf("%s: %s: %w: %s", name, strings.Join(args, " "), err, output)
	}
	return output, nil
}

// hitsOf counts how often a point was hit, by nodes and by tools.
func (r *rig) hitsOf(point string) int { return r.crashPointHits()[point] + r.toolHits[point] }
