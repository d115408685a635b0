//go:build chaos

package chaos

import (
	"context"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/risknet/risknet/node/base/config"
)

// ownDataNode is the node of ownDataProfile's institution. It has no other node that could restore
// its own records.
const ownDataNode, ownDataProfile = "n2", "member-1"

// runAsMember runs a command of the program for the institution of ownDataNode.
func (r *rig) runAsMember(args ...string) (string, error) {
	output, err := r.runRisknet(append([]string{"--profile", r.Profiles[ownDataProfile]}, args...)...)
	if err != nil {
		return output, fmt.Errorf("%s %s: %w: %s", args[0], args[1], err, output)
	}
	return output, nil
}

// writeOwnData changes an exception, the watched merchants and the velocity counters.
func (r *rig) writeOwnData(address string) error {
	merchants := filepath.Join(r.dir, "merchants.txt")
	if err := os.WriteFile(merchants, fmt.Appendf(nil, "acquirer/%d\n", r.random.Uint32()), 0o600); err != nil {
		return err
	}
	for _, command := range [][]string{
		{"override", "put", "--kind", "ip", "--advice", "deny", "--expires", "24h", "--comment", "own data", address},
		{"inbox", "watch", "--kind", "merchant", merchants},
		{"check", "--subject", "payer.phone=13800138000", "--subject", "payee.merchant=acquirer/1",
			"--amount", "100", "--currency", "CNY", "--transaction-id", fmt.Sprint(r.random.Uint64())},
	} {
		if _, err := r.runAsMember(command...); err != nil {
			return err
		}
	}
	return nil
}

// ownDataAttempts, half a second apart, last until a node has saved its velocity counters twice.
const ownDataAttempts = 10

// withFewCounters lets a node write all of its velocity counters in its first save.
func withFewCounters(c *config.Config) {
	c.Dynamics.Subjects, c.Dynamics.Payments, c.Dynamics.Habits = 128, 512, 128
}

// crashWritingOwnData starts a node with a point armed, and has its institution write records that
// are not replicated. An exception that was acknowledged earlier must survive.
func crashWritingOwnData(ctx context.Context, r *rig, point string) error {
	acknowledged := fmt.Sprintf("203.0.113.%d", 1+r.random.IntN(250))
	if err := errors.Join(r.writeOwnData(acknowledged), r.kill(ownDataNode)); err != nil {
		return err
	}
	r.setCrashPoint(ownDataNode, point+"@1")
	err := r.startProcess(ownDataNode)
	r.setCrashPoint(ownDataNode, "")
	if err != nil {
		return err
	}
	for attempt := 0; attempt < ownDataAttempts && !r.gone(ctx, ownDataNode, 500*time.Millisecond); attempt++ {
		_ = r.writeOwnData("198.51.100.1") // fails while the node starts, and when it crashes
	}
	if r.Runs(ownDataNode) {
		if err := r.kill(ownDataNode); err != nil {
			return err
		}
	}
	if err := r.startNodes(ctx, ownDataNode); err != nil {
		return err
	}
	answer, err := r.runAsMember("check", "--subject", "ip="+acknowledged, "-o", "ndjson")
	if err == nil && !strings.Contains(answer, `"advice":"deny"`) {
		r.witness.Violate(Kept, ownDataNode, "an acknowledged exception for %s is lost: %s", acknowledged, answer)
	}
	return err
}
