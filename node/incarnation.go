package node

import (
	"bytes"
	"crypto/sha256"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strconv"
	"strings"
	"sync/atomic"
	"time"

	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
)

// incarnation identifies a node's data since its last rebuild. It is saved in both the data directory
// and the anchor directory. A mismatch means that one of the directories was replaced.
type incarnation struct {
	Network risk.Hash
	Node    risk.ID
	Number  uint64 // 1 or more
}

const incarnationFile = "incarnation"

// raftServerID returns the incarnation's raft server id. A node that has lost acknowledged entries must
// never reuse its old id, because its peers assume that this id still has those entries.
func (i incarnation) raftServerID() string { return serverID(i.Node, i.Number) }

func serverID(node risk.ID, number uint64) string {
	if number <= 1 {
		return node.String()
	}
	return fmt.Sprintf("%s+%d", node, number)
}

// parseServerID splits a raft server id into a node id and an incarnation number.
func parseServerID(server string) (node risk.ID, number uint64, err error) {
	name, suffix, hasSuffix := strings.Cut(server, "+")
	if node, err = risk.ParseID(name); err != nil {
		return node, 0, fmt.Errorf("server %q: %w", server, err)
	}
	if !hasSuffix {
		return node, 1, nil
	}
	if number, err = strconv.ParseUint(suffix, 10, 64); err != nil || number < 2 {
		return node, 0, fmt.Errorf("server %q: must be a node's id, optionally followed by + and an incarnation number of 2 or more", server)
	}
	return node, number, nil
}

const incarnationMagic = "risknet incarnation 1"

// encode returns the content of an incarnation file: one line each for the magic string, network,
// node and number, followed by a SHA-256 checksum. The checksum detects damage, but not forgery.
func (i incarnation) encode() []byte {
	text := fmt.Appendf(nil, "%s\n%s\n%s\n%d\n", incarnationMagic, i.Network, i.Node, i.Number)
	return fmt.Appendf(text, "%x\n", sha256.Sum256(text))
}

func decodeIncarnation(text []byte) (incarnation, error) {
	var i incarnation
	lines := strings.Split(string(text), "\n")
	if len(lines) != 6 || lines[0] != incarnationMagic {
		return i, errors.New("not an incarnation file")
	}
	var err error
	if i.Network, err = risk.ParseHash(lines[1]); err != nil {
		return i, err
	}
	if i.Node, err = risk.ParseID(lines[2]); err != nil {
		return i, err
	}
	if i.Number, err = strconv.ParseUint(lines[3], 10, 64); err != nil || i.Number == 0 {
		return i, errors.New("invalid incarnation number")
	}
	if !bytes.Equal(i.encode(), text) {
		return i, errors.New("the file is damaged: its checksum does not match")
	}
	return i, nil
}

// readIncarnation reads the incarnation file in dir. It returns nil if the file does not exist.
func readIncarnation(dir string) (*incarnation, error) {
	text, err := os.ReadFile(filepath.Join(dir, incarnationFile))
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, err
	}
	i, err := decodeIncarnation(text)
	if err != nil {
		return nil, fmt.Errorf("%s: %w", filepath.Join(dir, incarnationFile), err)
	}
	return &i, nil
}

func (i incarnation) write(dir string) error {
	return env.WriteFile(filepath.Join(dir, incarnationFile), i.encode())
}

// nextIncarnationNumber returns the number for a new incarnation: the Unix time in milliseconds, or last+1 if
// that is higher. Using the time gives a new number even to a node that has lost all its files.
func nextIncarnationNumber(last uint64, now time.Time) uint64 {
	return max(last+1, uint64(now.UnixMilli()))
}

// If a node loses all its files and its clock is set back, nextIncarnationNumber can return a lower
// number than the node had before. The leader would never accept that number, and keeps trying to
// connect to the lost, higher-numbered incarnation. The empty node learns the higher number from
// those connection attempts.

// misdirectedConns records connections that are meant for another server.
type misdirectedConns struct {
	since     atomic.Pointer[time.Time]
	confirmed atomic.Bool
}

// misdirectedGracePeriod is how long connections for a higher-numbered incarnation must keep arriving
// before the node acts on them.
const misdirectedGracePeriod = 2 * time.Second

// onMisdirected is called when an incoming connection is addressed to a different server id. Anyone
// with a node certificate can trigger it, but the worst outcome is that an empty node restarts.
func (r *recovery) onMisdirected(server string) {
	if node, number, err := parseServerID(server); err == nil && r.onEarlierServer != nil {
		if node == r.self.Node && number < r.self.Number {
			r.onEarlierServer(server)
		}
	}
	later, ok := laterIncarnation(server, r.self, r.now())
	if !ok || r.store.Head().Size > 0 || !r.anchor.isEmpty() {
		return
	}
	now := time.Now()
	if m := &r.misdirectedConns; m.since.CompareAndSwap(nil, &now) || now.Sub(*m.since.Load()) < misdirectedGracePeriod || m.confirmed.Swap(true) {
		return
	}
	// If we crash here, nothing is saved yet, and the next misdirected connections lead here again.
	if err := later.write(r.cfg.Anchor); err != nil {
		r.stop(err)
		return
	}
	// If we crash here, the next start finds the new number in the anchor, sees no data for it, and
	// begins that incarnation.
	r.stop(fmt.Errorf("%w: peers know this node as %s, a later incarnation whose data is missing; this node's clock was probably set back", errReopen, server))
}

// laterIncarnation returns a new incarnation numbered higher than the one in server. It returns false
// unless server is a later incarnation of this node and its number is plausible.
func laterIncarnation(server string, self incarnation, now time.Time) (incarnation, bool) {
	node, number, err := parseServerID(server)
	if err != nil || node != self.Node || number <= self.Number || number > nextIncarnationNumber(self.Number, now.Add(maxIncarnationAhead)) {
		return self, false
	}
	self.Number = nextIncarnationNumber(number, now)
	return self, true
}
