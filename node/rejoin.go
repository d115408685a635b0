package node

import (
	"bufio"
	"cmp"
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"io"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"time"

	"github.com/risknet/risknet/internal/durable"
	"github.com/risknet/risknet/node/env"
	"github.com/risknet/risknet/node/peerledger"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
)

// If the network was restored from a backup that lacks some of a node's commands, an operator can
// make the node join again with `risknet node rejoin`. The code in this file sets the node's data
// aside, and lists the commands that must be submitted again.

// MissingCommand is an accepted command of this node's institution that is missing from the network.
type MissingCommand struct {
	Leaf   uint64    `json:"leaf"` // index in the old ledger
	At     time.Time `json:"at"`
	Signed []byte    `json:"signed"` // the signed command; see risk.DecodeSigned
}

// MissingCount counts another institution's commands that are missing from the network.
type MissingCount struct {
	Reporter string    `json:"reporter"` // the institution's pseudonymous id
	Commands int       `json:"commands"`
	Since    time.Time `json:"since"` // time of the first missing command
}

// RejoinInfo describes the commands that are missing from the network, and where the node's old
// data was saved.
type RejoinInfo struct {
	Commands          int              // total for all institutions
	OwnCommands       []MissingCommand // commands of this node's institution
	OtherInstitutions []MissingCount   // other institutions, ordered by first missing command
	Server            string           // raft id for the next start; empty if nothing changed
	SavedDir          string           // where the old data was moved
	File              string           // file with OwnCommands, or ""; see ReadMissingCommands
	EarlierFiles      []string         // such files from earlier calls to Rejoin
}

// CompareWithNetwork is a dry run of Rejoin. If the node has not started since the last Rejoin, it
// returns the result of that Rejoin.
func CompareWithNetwork(ctx context.Context, cfg Config) (RejoinInfo, error) {
	lock, err := lockData(cfg.Data)
	if err != nil {
		return RejoinInfo{}, err
	}
	defer lock.Close()
	lastRecord, err := readRejoin(&cfg)
	if err != nil {
		return RejoinInfo{}, err
	}
	if lastRecord.isPending(&cfg) {
		// The text begins with the name of the missing flag, --yes.
		return RejoinInfo{}, errors.New("yes: an earlier `risknet node rejoin --yes` was interrupted; run it again with --yes to list the commands that your institution must resubmit")
	}
	if info, err := lastRejoinResult(&cfg, lastRecord); info != nil || err != nil {
		return *cmp.Or(info, &RejoinInfo{}), err
	}
	return compareWhileStopped(ctx, &cfg)
}

// Rejoin moves the replicated data of a stopped node aside, so that the node joins the network
// without data at its next start. The institution's local data, such as its overrides, stays in
// place. If Rejoin is interrupted, the next call completes it.
func Rejoin(ctx context.Context, cfg Config) (RejoinInfo, error) {
	lock, err := lockData(cfg.Data)
	if err != nil {
		return RejoinInfo{}, err
	}
	defer lock.Close()
	lastRecord, err := readRejoin(&cfg)
	if err != nil {
		return RejoinInfo{}, err
	}
	if lastRecord.isPending(&cfg) {
		if err := lastRecord.finish(&cfg); err != nil {
			return RejoinInfo{}, err
		}
	}
	if info, err := lastRejoinResult(&cfg, lastRecord); info != nil || err != nil {
		return *cmp.Or(info, &RejoinInfo{}), err
	}
	info, err := compareWhileStopped(ctx, &cfg)
	if err != nil {
		return info, err
	}
	record, err := commitRejoin(&cfg, &info)
	if err != nil {
		return info, err
	}
	// After a crash from here on, the next node start or the next Rejoin completes the remaining
	// steps.
	if err := record.finish(&cfg); err != nil {
		return info, err
	}
	return record.info(&cfg)
}

// lastRejoinResult returns the result of the last Rejoin if the node has not started since.
// Otherwise it returns nil.
func lastRejoinResult(cfg *Config, lastRecord *rejoinRecord) (*RejoinInfo, error) {
	hasData, err := dirHasData(cfg.Data)
	if err != nil || hasData || lastRecord == nil {
		return nil, err
	}
	current, err := readIncarnation(cfg.Data)
	if err != nil || current == nil || current.Number != lastRecord.Number {
		return nil, err
	}
	info, err := lastRecord.info(cfg)
	return &info, err
}

// commitRejoin saves the commands that must be submitted again, and then commits to the rejoin by
// writing a rejoinRecord.
func commitRejoin(cfg *Config, info *RejoinInfo) (*rejoinRecord, error) {
	self, err := nextIncarnation(cfg)
	if err != nil {
		return nil, err
	}
	if err := removeUncommittedRejoins(cfg.Data); err != nil {
		return nil, err
	}
	record := &rejoinRecord{Number: self.Number, Commands: info.Commands, Others: info.OtherInstitutions}
	if err := os.Mkdir(record.savedDir(cfg), 0o700); err != nil {
		return nil, err
	}
	if len(info.OwnCommands) > 0 {
		if err := writeMissingCommands(filepath.Join(record.savedDir(cfg), missingCommandsFile), info.OwnCommands); err != nil {
			return nil, err
		}
	}
	if err := durable.SyncDir(record.savedDir(cfg)); err != nil {
		return nil, err
	}
	return record, record.write(cfg)
}

// compareWhileStopped finds the commands of a stopped node that are missing from the network.
func compareWhileStopped(ctx context.Context, cfg *Config) (info RejoinInfo, err error) {
	reporter, err := risk.ParseID(cfg.Reporter)
	if err != nil {
		return info, fmt.Errorf("reporter: is missing in node.yaml, so your institution's commands cannot be identified; set reporter to your reporting id (see `risknet institution list`): %w", err)
	}
	creds, err := LoadCredentials(cfg.TLS.CA, cfg.TLS.Certificate, cfg.TLS.Key)
	if err != nil {
		return info, err
	}
	self, err := incarnationFromConfig(cfg)
	if err != nil {
		return info, err
	}
	_, err = withState(cfg, func(s *store.Store, _ *RecoverInfo) error {
		r := &recovery{store: s, self: self, peerDirectory: newKnownPeers(cfg, self.Node, nil),
			base: &base{cfg: *cfg, id: self.Node, network: self.Network, creds: creds, now: time.Now, log: slog.New(slog.DiscardHandler),
				peers: newPeers(creds, Environment{}.withDefaults().Dial)}}
		r.peerDirectory.store = s
		defer r.peers.closeAll()
		return info.compare(ctx, r, reporter)
	})
	return info, err
}

func (info *RejoinInfo) compare(ctx context.Context, r *recovery, reporter risk.ID) error {
	longest, err := r.longestLedger(ctx)
	if err != nil {
		return fmt.Errorf("cannot compare the local data with the network: %w; start the other nodes first", err)
	}
	defer longest.Close()
	return visitMissingCommands(ctx, r.store, longest, func(index uint64, leaf *risk.Leaf) error {
		info.Commands++
		command, err := risk.DecodeCommand(leaf.Header)
		if err != nil {
			return err
		}
		if command.Author != reporter {
			info.addOther(command.Author.String(), time.UnixMilli(leaf.At).UTC())
			return nil
		}
		bodies, err := r.store.Bodies(index)
		if err != nil {
			return err
		}
		signed := risk.Signed{Header: leaf.Header, Signatures: leaf.Signatures, Bodies: bodies}
		info.OwnCommands = append(info.OwnCommands, MissingCommand{Leaf: index, At: time.UnixMilli(leaf.At).UTC(), Signed: signed.Encode()})
		return nil
	})
}

func (info *RejoinInfo) addOther(reporter string, at time.Time) {
	i := slices.IndexFunc(info.OtherInstitutions, func(o MissingCount) bool { return o.Reporter == reporter })
	if i < 0 {
		i = len(info.OtherInstitutions)
		info.OtherInstitutions = append(info.OtherInstitutions, MissingCount{Reporter: reporter, Since: at})
	}
	info.OtherInstitutions[i].Commands++
}

// maxLeaderWait is how long to wait for a peer to become ready. If this node was the leader, the
// peers need time to elect a new one.
const maxLeaderWait = 20 * time.Second

// longestLedger returns the longest ledger among the ready peers.
func (r *recovery) longestLedger(ctx context.Context) (*peerledger.KnownLedger, error) {
	ctx, cancel := context.WithTimeout(ctx, maxLeaderWait)
	defer cancel()
	ledgers, err := r.readyLedgers(ctx)
	for err != nil && env.Pause(ctx, 500*time.Millisecond) {
		ledgers, err = r.readyLedgers(ctx)
	}
	if err != nil {
		return nil, err
	}
	longest := ledgers[0]
	for _, other := range ledgers[1:] {
		if other.Head.Size > longest.Head.Size {
			longest, other = other, longest
		}
		other.Close()
	}
	return longest, nil
}

func writeMissingCommands(path string, commands []MissingCommand) error {
	f, err := os.OpenFile(path, os.O_CREATE|os.O_TRUNC|os.O_WRONLY, 0o600)
	if err != nil {
		return err
	}
	out := bufio.NewWriter(f)
	encoder := json.NewEncoder(out)
	for i := range commands {
		if err := encoder.Encode(&commands[i]); err != nil {
			return errors.Join(err, f.Close())
		}
	}
	return errors.Join(out.Flush(), f.Sync(), f.Close())
}

// ReadMissingCommands reads the file of missing commands that Rejoin wrote.
func ReadMissingCommands(path string) (commands []MissingCommand, err error) {
	f, err := os.Open(path)
	if err != nil {
		return nil, err
	}
	defer f.Close()
	for decoder := json.NewDecoder(bufio.NewReader(f)); ; {
		var command MissingCommand
		if err := decoder.Decode(&command); errors.Is(err, io.EOF) {
			return commands, nil
		} else if err != nil {
			return nil, fmt.Errorf("%s: command %d: %w; specify the file that `risknet node rejoin` wrote", path, len(commands)+1, err)
		}
		commands = append(commands, command)
	}
}
