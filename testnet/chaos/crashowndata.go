//go:build chaos

package chaos

import (
	"context"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"time"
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
			"--amount", "100", "--currency", "CNY"},
	} {
		if _, err := r.runAsMember(command...); err != nil {
			return err
		}
	}
	return nil
}

// crashWritingOwnData arms a node while its institution writes records that are not replicated. An
// exception that was acknowledged earlier must survive. The node is stopped afterwards, because it
// then saves its velocity counters.
func crashWritingOwnData(ctx context.Context, r *rig, point string) error {
	acknowledged := fmt.Sprintf("203.0.113.%d", 1+r.random.IntN(250))
	if err := r.writeOwnData(acknowledged); err != nil {
		return err
	}
	r.expectFailures(ownDataNode)
	if err := r.CrashAt(ownDataNode, point, 1); err != nil {
		return err
	}
	if err := r.writeOwnData("198.51.100.1"); err != nil && !r.gone(ctx, ownDataNode, time.Second) {
		return err
	}
	if err := r.Stop(ownDataNode); err != nil && r.Runs(ownDataNode) {
		return err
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
