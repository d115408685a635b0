package node

import (
	"context"
	"encoding/binary"
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"sync/atomic"
	"time"

	"log/slog"

	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/risk"
)

// FormatFounding encodes the commands that create a network as a founding file. Each command is
// prefixed with its length as a big-endian uint32.
func FormatFounding(commands []*risk.Signed) []byte {
	var file []byte
	for _, c := range commands {
		encoded := c.Encode()
		file = binary.BigEndian.AppendUint32(file, uint32(len(encoded)))
		file = append(file, encoded...)
	}
	return file
}

// loadFounding reads a founding file. The id of its first command must equal network.
func loadFounding(path string, network risk.Hash) ([]*risk.Signed, error) {
	file, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("founding: %w", err)
	}
	var commands []*risk.Signed
	for len(file) > 0 {
		if len(file) < 4 || uint64(len(file)-4) < uint64(binary.BigEndian.Uint32(file)) {
			return nil, problem.Errorf("founding: %s is incomplete; create it again", path)
		}
		size := binary.BigEndian.Uint32(file)
		signed, err := risk.DecodeSigned(file[4 : 4+size])
		if err != nil {
			return nil, fmt.Errorf("founding: %s: %w", path, err)
		}
		commands = append(commands, signed)
		file = file[4+size:]
	}
	if len(commands) == 0 {
		return nil, problem.Errorf("founding: the file contains no commands")
	}
	if commands[0].ID() != network {
		return nil, problem.Errorf("founding: %s creates network %s, but the configuration specifies network %s", path, commands[0].ID(), network)
	}
	return commands, nil
}

// founding tracks the progress of an empty node that is creating or joining a network.
type founding struct {
	commands   []*risk.Signed        // empty if this node has no founding file
	done       atomic.Bool           // all commands are in the ledger, or there are none
	waitReason atomic.Pointer[error] // why this node has no network yet
}

// founderFile is a marker file in the anchor directory that allows this node to create the network.
// It exists from the very first start until the network is created. A rebuild removes it, so that the
// node cannot create a second network.
const founderFile = "founder"

func (r *recovery) setMayCreateNetwork(allowed bool) error {
	path := filepath.Join(r.cfg.Anchor, founderFile)
	if allowed {
		return env.WriteFile(path, []byte(r.network.String()+"\n"))
	}
	if err := os.Remove(path); err != nil {
		if errors.Is(err, os.ErrNotExist) {
			return nil
		}
		return err
	}
	return durable.SyncDir(r.cfg.Anchor)
}

func (r *recovery) isFounder() bool {
	_, err := os.Stat(filepath.Join(r.cfg.Anchor, founderFile))
	return err == nil && len(r.founding.commands) > 0
}

// foundedFile returns the path of a marker file that is written next to the founding file once the
// network exists. If the founder loses its data and anchor directories, the marker shows that this is
// not its first start, even without any peers to ask.
func (r *recovery) foundedFile() string { return r.cfg.Founding + ".done" }

func (r *recovery) wasFounded() bool {
	_, err := os.Stat(r.foundedFile())
	return err == nil
}

func (r *recovery) saveFounded() {
	if len(r.founding.commands) == 0 || r.wasFounded() {
		return
	}
	if err := env.WriteFile(r.foundedFile(), []byte(r.network.String()+"\n")); err != nil {
		r.log.Warn("cannot record that the network was founded; if this node loses its data and anchor directories, it will not know that the network exists", "error", err)
	}
}

// createNetworkIfFounder creates the network if this node is the founder, and adds the founding
// commands to the ledger.
func (r *recovery) createNetworkIfFounder(ctx context.Context, raft foundingRaft) error {
	if err := r.bootstrap(ctx, raft); err != nil {
		return err
	}
	if err := raft.proposeFounding(ctx, r.founding.commands); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return nil
	}
	// If we crash here, the next start writes the marker file. The node is not ready until then.
	r.saveFounded()
	r.founding.done.Store(true)
	return r.setMayCreateNetwork(false)
}

// foundingRaft is the subset of raft needed to create a network.
type foundingRaft interface {
	// isEmpty reports whether this incarnation has never been part of a network.
	isEmpty() bool
	bootstrap() error
	// proposeFounding returns when all commands are in the ledger.
	proposeFounding(ctx context.Context, commands []*risk.Signed) error
}

// bootstrap creates the network if this node is the founder and the network does not exist yet. It
// first waits until all other founding nodes confirm that they are empty, because an unreachable node
// might already belong to the network. If the network does exist, the wait ends when its leader adds
// this node.
func (r *recovery) bootstrap(ctx context.Context, raft foundingRaft) error {
	if len(r.founding.commands) == 0 {
		return nil
	}
	if !r.isFounder() {
		if raft.isEmpty() {
			r.setWaitReason(fmt.Errorf("this network was founded before, but this node has no data and is waiting for the other nodes to add it. If all nodes have lost their data, restore a backup and recover the network (`risknet node restore --help`, `risknet cluster recover --help`). If the network was never used, remove %s, %s and %s to create it again", r.foundedFile(), r.cfg.Data, r.cfg.Anchor))
		}
		return nil
	}
	for raft.isEmpty() {
		err := r.verifyNoNetworkExists(ctx)
		if err == nil {
			r.founding.waitReason.Store(nil)
			err = raft.bootstrap()
			if errors.Is(err, consensus.ErrNotEmpty) {
				return nil // another node has already added this node
			}
			return err
		}
		r.setWaitReason(err)
		if !env.Pause(ctx, 100*time.Millisecond) {
			return nil
		}
	}
	return nil
}

// setWaitReason records why an empty node is waiting, and logs the reason if it has changed.
func (r *recovery) setWaitReason(reason error) {
	if before := r.founding.waitReason.Swap(&reason); before == nil || (*before).Error() != reason.Error() {
		alarmkind.NoNetwork.Log(r.log, slog.LevelWarn, noNetworkPrefix+reason.Error())
	}
}

const noNetworkPrefix = "this node has no network yet: "

// verifyNoNetworkExists returns an error unless all other nodes in the founding file confirm that
// they are empty. A majority is not enough, because a founder without data cannot know which nodes
// were voters.
func (r *recovery) verifyNoNetworkExists(ctx context.Context) error {
	others := foundingPeers(r.founding.commands, r.id)
	evidence, _ := gatherWitnessReplies(ctx, r.peers, r.id, uniqueAddresses(others))
	var unreachable []string
	for _, p := range others {
		seen, ok := evidence[p.identity(r.creds.Identity.Network)]
		if ok && !seen.isEmpty() {
			return fmt.Errorf("%s is part of this network already, so this node will not create the network again; waiting for the other nodes to add this node", p.Name)
		}
		if !ok {
			unreachable = append(unreachable, p.Name)
		}
	}
	if len(unreachable) > 0 {
		return fmt.Errorf("waiting for %s: all founding nodes must be up before a new network is created; start them", strings.Join(unreachable, ", "))
	}
	return nil
}
