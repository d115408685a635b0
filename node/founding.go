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

	"github.com/risknet/risknet/consensus"
	"github.com/risknet/risknet/internal/durable"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/risk"
)

// FormatFounding returns the content of a founding file: each signed command after its length, a
// big-endian u32.
func FormatFounding(commands []*risk.Signed) []byte {
	var file []byte
	for _, c := range commands {
		encoded := c.Encode()
		file = binary.BigEndian.AppendUint32(file, uint32(len(encoded)))
		file = append(file, encoded...)
	}
	return file
}

// loadFounding reads a founding file. The first command must found the network
// that the configuration names.
func loadFounding(path string, network risk.Hash) ([]*risk.Signed, error) {
	file, err := os.ReadFile(path)
	if err != nil {
		return nil, fmt.Errorf("founding: %w", err)
	}
	var commands []*risk.Signed
	for len(file) > 0 {
		if len(file) < 4 || uint64(len(file)-4) < uint64(binary.BigEndian.Uint32(file)) {
			return nil, fmt.Errorf("founding: %s is incomplete; create it again", path)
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
		return nil, errors.New("founding: the file has no command")
	}
	if commands[0].ID() != network {
		return nil, fmt.Errorf("founding: %s founds network %s, but the configuration names network %s", path, commands[0].ID(), network)
	}
	return commands, nil
}

// founding has the state of an empty node that founds or joins its network.
type founding struct {
	commands   []*risk.Signed        // none if this node has no founding file
	done       atomic.Bool           // all commands are in the ledger, or there are none
	waitReason atomic.Pointer[error] // why there is nothing here yet
}

// founderFile is in the anchor while this node may found its network. This is so from the very first
// start until the network exists. A node that begins another incarnation must not found a second network.
const founderFile = "founder"

func (r *recovery) setMayCreateNetwork(may bool) error {
	path := filepath.Join(r.cfg.Anchor, founderFile)
	if may {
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

// foundedFile is a file beside the founding file. It exists once the network was founded. So a founder
// that has lost data and anchor knows that this is not its first start, even if there is no other node
// that it could ask.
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

// foundNetwork founds the network if this node is the founder, and brings the founding commands into the
// ledger.
func (r *recovery) foundNetwork(ctx context.Context, raft foundingRaft) error {
	if err := r.bootstrap(ctx, raft); err != nil {
		return err
	}
	if err := raft.proposeFounding(ctx, r.founding.commands); err != nil {
		return err
	}
	if ctx.Err() != nil {
		return nil
	}
	// If we crash here, the next start writes the note. This node was not ready before.
	r.saveFounded()
	r.founding.done.Store(true)
	return r.setMayCreateNetwork(false)
}

// foundingRaft has the methods of raft that founding needs.
type foundingRaft interface {
	// isEmpty reports whether no network has ever reached this incarnation.
	isEmpty() bool
	bootstrap() error
	// proposeFounding returns when all commands are in the ledger.
	proposeFounding(ctx context.Context, commands []*risk.Signed) error
}

// bootstrap founds the network if this node is the founder and nothing was founded before. First, each
// other founding node must answer that it has nothing, because a silent one may have the network that
// this node has forgotten. If one of them has the network, its leader adds this node, and the wait ends.
func (r *recovery) bootstrap(ctx context.Context, raft foundingRaft) error {
	if len(r.founding.commands) == 0 {
		return nil
	}
	if !r.isFounder() {
		if raft.isEmpty() {
			r.setWaitReason(fmt.Errorf("this network was founded before, but this node has no data of it. It waits until the other nodes add it. If no node has the network any more, restore a backup and recover it (`risknet node restore --help`, `risknet cluster recover --help`). If the network was never used, remove %s, %s and %s, and it is founded again", r.foundedFile(), r.cfg.Data, r.cfg.Anchor))
		}
		return nil
	}
	for raft.isEmpty() {
		err := r.verifyNoNetworkExists(ctx)
		if err == nil {
			r.founding.waitReason.Store(nil)
			err = raft.bootstrap()
			if errors.Is(err, consensus.ErrNotEmpty) {
				return nil // the others were quicker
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

// setWaitReason logs what an empty node waits for. It logs each reason once.
func (r *recovery) setWaitReason(reason error) {
	if before := r.founding.waitReason.Swap(&reason); before == nil || (*before).Error() != reason.Error() {
		r.log.Warn(noNetwork + reason.Error())
	}
}

const noNetwork = "this node has no network yet: "

// verifyNoNetworkExists asks all nodes that the founding file names. Everything that a network has
// acknowledged is on a majority of its voters. The founder cannot know any more who they were. But if no
// node has anything, there was no network.
func (r *recovery) verifyNoNetworkExists(ctx context.Context) error {
	others := foundingPeers(r.founding.commands, r.id)
	evidence, _ := gatherEvidence(ctx, r.peers, r.id, uniqueAddresses(others))
	var silent []string
	for _, p := range others {
		seen, ok := evidence[p.identity(r.creds.Identity.Network)]
		if ok && !seen.isEmpty() {
			return fmt.Errorf("%s is part of this network already, so the network is not founded again; this node waits until the other nodes add it", p.Name)
		}
		if !ok {
			silent = append(silent, p.Name)
		}
	}
	if len(silent) > 0 {
		return fmt.Errorf("waiting for %s: all founding nodes must be up before a new network is created; start them", strings.Join(silent, ", "))
	}
	return nil
}
