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

	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/risk"
)

// incarnation identifies a node's data since its last rebuild. It is saved in the data directory and in
// the anchor. If the two differ, one of them is not what this node left.
type incarnation struct {
	Network risk.Hash
	Node    risk.ID
	Number  uint64 // from 1
}

const incarnationFile = "incarnation"

// server returns the id under which an incarnation takes part in raft. A server that has lost entries
// which it had acknowledged must never use its old id again, because the others rely on these entries.
func (i incarnation) server() string { return serverID(i.Node, i.Number) }

func serverID(node risk.ID, number uint64) string {
	if number <= 1 {
		return node.String()
	}
	return fmt.Sprintf("%s+%d", node, number)
}

// splitServer returns the node and the number of the incarnation in a server id.
func splitServer(server string) (node risk.ID, number uint64, err error) {
	name, suffix, later := strings.Cut(server, "+")
	if node, err = risk.ParseID(name); err != nil {
		return node, 0, fmt.Errorf("server %q: %w", server, err)
	}
	if !later {
		return node, 1, nil
	}
	if number, err = strconv.ParseUint(suffix, 10, 64); err != nil || number < 2 {
		return node, 0, fmt.Errorf("server %q: must be a node's id, optionally followed by + and an incarnation number of 2 or more", server)
	}
	return node, number, nil
}

const incarnationMagic = "risknet incarnation 1"

// encode returns lines with the magic, the network, the node and the number, and their SHA-256. This hash
// detects damage, but not forgery.
func (i incarnation) encode() []byte {
	text := fmt.Appendf(nil, "%s\n%s\n%s\n%d\n", incarnationMagic, i.Network, i.Node, i.Number)
	return fmt.Appendf(text, "%x\n", sha256.Sum256(text))
}

func decodeIncarnation(text []byte) (incarnation, error) {
	var i incarnation
	lines := strings.Split(string(text), "\n")
	if len(lines) != 6 || lines[0] != incarnationMagic {
		return i, errors.New("is not an incarnation file")
	}
	var err error
	if i.Network, err = risk.ParseHash(lines[1]); err != nil {
		return i, err
	}
	if i.Node, err = risk.ParseID(lines[2]); err != nil {
		return i, err
	}
	if i.Number, err = strconv.ParseUint(lines[3], 10, 64); err != nil || i.Number == 0 {
		return i, errors.New("has no number")
	}
	if !bytes.Equal(i.encode(), text) {
		return i, errors.New("is damaged: its checksum does not match")
	}
	return i, nil
}

// readIncarnation returns nil if there is no file.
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

// nextNumber returns the number of an incarnation that begins now: the milliseconds since 1970, or the
// last number plus one if that is higher. So even a node that has lost all its files gets a number that
// it never had before.
func nextNumber(last uint64, now time.Time) uint64 {
	return max(last+1, uint64(now.UnixMilli()))
}

// If a node has lost all its files, and its clock has gone back since its last incarnation, nextNumber
// returns a lower number than the last one. The leader still calls the later incarnation, which is gone,
// and would never accept the new one. So an empty node learns the later number from these calls.

// misdirectedConns records connections that are meant for another server.
type misdirectedConns struct {
	since     atomic.Pointer[time.Time]
	confirmed atomic.Bool
}

// misdirectedFor is how long a node must be called by a later number before it believes it.
const misdirectedFor = 2 * time.Second

// onMisdirected is called when a connection was meant for a server that this node is not. Everybody with
// a node's certificate can cause this. At worst, a node without data starts again.
func (r *recovery) onMisdirected(server string) {
	later, ok := laterIncarnation(server, r.self, r.now())
	if !ok || r.store.Head().Size > 0 || !r.anchor.isEmpty() {
		return
	}
	now := time.Now()
	if m := &r.misdirectedConns; m.since.CompareAndSwap(nil, &now) || now.Sub(*m.since.Load()) < misdirectedFor || m.confirmed.Swap(true) {
		return
	}
	// If we crash here, the anchor does not have the number yet, and the node is called by it again.
	if err := later.write(r.cfg.Anchor); err != nil {
		r.stop(err)
		return
	}
	// If we crash here, the next start finds a later incarnation in the anchor, and no data of it. So it
	// begins this incarnation.
	r.stop(fmt.Errorf("%w: other nodes know it as %s, a later incarnation whose data it lacks; its clock has probably gone back", errReopen, server))
}

// laterIncarnation returns the incarnation after the one in a server id. It reports whether that one is a
// later one of this node, and can be true.
func laterIncarnation(server string, self incarnation, now time.Time) (incarnation, bool) {
	node, number, err := splitServer(server)
	if err != nil || node != self.Node || number <= self.Number || number > nextNumber(self.Number, now.Add(maxIncarnationAhead)) {
		return self, false
	}
	self.Number = nextNumber(number, now)
	return self, true
}
