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
	"strings"
	"time"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/node/base/config"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/replica/peerledger"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store"
	"github.com/risknet/risknet/store/ledger"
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
	// IsIncomplete is true if the network may lack more commands, which this node can no longer read.
	IsIncomplete bool
}

// CompareWithNetwork is a dry run of Rejoin. If the node has not started since the last Rejoin, it
// returns the result of that Rejoin.
func CompareWithNetwork(ctx context.Context, cfg config.Config) (RejoinInfo, error) {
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
		return RejoinInfo{}, problem.Errorf("yes: an earlier `risknet node rejoin --yes` was interrupted; run it again with --yes to list the commands that your institution must resubmit")
	}
	if info, err := lastRejoinResult(&cfg, lastRecord); info != nil || err != nil {
		return *cmp.Or(info, &RejoinInfo{}), err
	}
	return compareWhileStopped(ctx, &cfg)
}

// Rejoin moves the replicated data of a stopped node aside, so that the node joins the network
// without data at its next start. The institution's local data, such as its overrides, stays in
// place. If Rejoin is interrupted, the next call completes it.
func Rejoin(ctx context.Context, cfg config.Config) (RejoinInfo, error) {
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
func lastRejoinResult(cfg *config.Config, lastRecord *rejoinRecord) (*RejoinInfo, error) {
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
func commitRejoin(cfg *config.Config, info *RejoinInfo) (*rejoinRecord, error) {
	self, err := nextIncarnation(cfg)
	if err != nil {
		return nil, err
	}
	if err := removeUncommittedRejoins(cfg.Data); err != nil {
		return nil, err
	}
	record := &rejoinRecord{Number: self.Number, Commands: info.Commands, Others: info.OtherInstitutions, IsIncomplete: info.IsIncomplete}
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
func compareWhileStopped(ctx context.Context, cfg *config.Config) (info RejoinInfo, err error) {
	reporter, err := risk.ParseID(cfg.Reporter)
	if err != nil {
		return info, problem.Errorf("reporter: is missing in node.yaml, so your institution's commands cannot be identified; set reporter to your reporter id (see `risknet institution list`): %w", err)
	}
	creds, err := LoadCredentials(cfg.TLS.CA, cfg.TLS.Certificate, cfg.TLS.Key)
	if err != nil {
		return info, err
	}
	self, err := incarnationFromConfig(cfg)
	if err != nil {
		return info, err
	}
	r := &recovery{self: self, peerDirectory: newKnownPeers(cfg, self.Node, nil),
		base: &base{cfg: *cfg, id: self.Node, network: self.Network, creds: creds, now: time.Now, log: slog.New(slog.DiscardHandler),
			peers: newPeers(creds, Environment{}.withDefaults().Dial)}}
	defer r.peers.closeAll()
	compare := func(s *store.Store, _ *RecoverInfo) error {
		r.store, r.peerDirectory.store = s, s
		return info.compare(ctx, r, reporter)
	}
	// A comparison can fail on damaged data without recognizing the damage, so the state is verified then.
	if _, err = withState(cfg, compare); err == nil || !errors.Is(verifyState(ctx, cfg), store.ErrDamaged) {
		return info, err
	}
	if readAnchoredPosition(cfg).Size > 0 {
		err = withReplayedState(ctx, cfg, func(dir string) error {
			_, err := withStateIn(cfg, dir, compare)
			return err
		})
		if !errors.Is(err, errCannotReplay) {
			return info, err
		}
	}
	err = compare(nil, nil)
	return info, err
}

// compare fills in the missing commands. r.store is nil if the state cannot be read.
func (info *RejoinInfo) compare(ctx context.Context, r *recovery, reporter risk.ID) error {
	remotes, err := r.awaitReadyLedgers(ctx)
	if err != nil {
		return problem.Errorf("cannot compare the local data with the network: %w; start the other nodes first", err)
	}
	longest := slices.MaxFunc(remotes, func(a, b *peerledger.KnownLedger) int { return cmp.Compare(a.Head.Size, b.Head.Size) })
	// Any node may serve that ledger, because it is verified against its root. The node that reported it
	// may still be fetching its older entries.
	for _, remote := range remotes {
		var found RejoinInfo
		err = found.compareWith(ctx, r, remote.LedgerWithHead(longest.Head), reporter)
		remote.Close()
		if err == nil {
			*info = found
			return nil
		}
	}
	return err
}

func (info *RejoinInfo) compareWith(ctx context.Context, r *recovery, longest *peerledger.KnownLedger, reporter risk.ID) error {
	if anchored := readAnchoredPosition(&r.cfg); r.store == nil || r.store.Head().Size < anchored.Size {
		isContained, err := containsAnchoredLedger(ctx, longest, &anchored)
		if err != nil {
			return err
		}
		info.IsIncomplete = !isContained
	}
	if r.store == nil {
		return nil
	}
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

// containsAnchoredLedger reports whether remote begins with the ledger that the anchor recorded. An
// empty anchor proves nothing.
func containsAnchoredLedger(ctx context.Context, remote *peerledger.KnownLedger, anchored *ledger.Anchor) (bool, error) {
	if anchored.Size == 0 || remote.Head.Size < anchored.Size {
		return false, nil
	}
	root, err := remote.RootAt(ctx, anchored.Size)
	return root == anchored.Root, err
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

// awaitReadyLedgers returns the ledgers of the ready peers, once there is one.
func (r *recovery) awaitReadyLedgers(ctx context.Context) ([]*peerledger.KnownLedger, error) {
	ctx, cancel := context.WithTimeout(ctx, maxLeaderWait)
	defer cancel()
	ledgers, err := r.readyLedgers(ctx, r.peerDirectory.addresses())
	for err != nil && env.Pause(ctx, 500*time.Millisecond) {
		ledgers, err = r.readyLedgers(ctx, r.peerDirectory.addresses())
	}
	return ledgers, err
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
			return nil, problem.Errorf("%s: command %d: %w; specify the file that `risknet node rejoin` wrote", path, len(commands)+1, err)
		}
		commands = append(commands, command)
	}
}

// Each time a node's data is reset, the node begins a new, numbered incarnation. The number is
// stored both in the data directory and in the anchor. The anchor is a separate directory that also
// records the node's last log position.

// rejoinRecord stores the decision to make a node join the network again with empty data. Writing
// the record is the commit point: after a crash, the next node start or the next Rejoin completes
// the remaining steps.
type rejoinRecord struct {
	Number   uint64         `json:"number"`           // number of the new incarnation
	Done     bool           `json:"done"`             // no steps remain
	Commands int            `json:"commands"`         // number of commands that the network lacks
	Others   []MissingCount `json:"others,omitempty"` // the missing commands of other institutions

	IsIncomplete bool `json:"incomplete,omitempty"` // see RejoinInfo
}

const (
	rejoinFile          = "rejoin.json"
	keptPrefix          = "kept-" // directories with old data; kept indefinitely
	missingCommandsFile = "unreported.ndjson"
)

// readRejoin reads the last record, or returns nil if there is none. A damaged record counts as none,
// because the incarnation files reveal an interrupted rejoin too.
func readRejoin(cfg *config.Config) (*rejoinRecord, error) {
	path := filepath.Join(cfg.Data, rejoinFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	if err != nil {
		return nil, fmt.Errorf("data: %s: %w", path, err)
	}
	var record rejoinRecord
	if json.Unmarshal(text, &record) != nil {
		return nil, nil //nolint:nilerr // a damaged record counts as none
	}
	return &record, nil
}

func (record *rejoinRecord) write(cfg *config.Config) error {
	text, err := json.Marshal(record)
	if err != nil {
		return err
	}
	return env.WriteFile(filepath.Join(cfg.Data, rejoinFile), append(text, '\n'))
}

// savedDir returns the directory to which the old data is moved.
func (record *rejoinRecord) savedDir(cfg *config.Config) string {
	return filepath.Join(cfg.Data, fmt.Sprintf("%s%013d", keptPrefix, record.Number))
}

// missingCommandsPath returns the path of the file that lists the commands to submit again.
func (record *rejoinRecord) missingCommandsPath(cfg *config.Config) string {
	return filepath.Join(cfg.Data, fmt.Sprintf("unreported-%013d.ndjson", record.Number))
}

// isPending reports whether steps remain. The record may be nil.
func (record *rejoinRecord) isPending(cfg *config.Config) bool {
	if record == nil || record.Done {
		return false
	}
	current, err := readIncarnation(cfg.Data)
	return err != nil || current == nil || current.Number < record.Number
}

// finish runs all steps.
func (record *rejoinRecord) finish(cfg *config.Config) error {
	for _, step := range record.steps(cfg) {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// steps returns the steps of a rejoin. They are idempotent, because finish repeats them after a
// crash.
func (record *rejoinRecord) steps(cfg *config.Config) []func() error {
	r := &recovery{base: &base{cfg: *cfg}}
	move := func(from, to string) func() error {
		return func() error {
			if err := os.Rename(from, to); err != nil && !errors.Is(err, os.ErrNotExist) {
				return err
			}
			return errors.Join(durable.SyncDir(filepath.Dir(to)), durable.SyncDir(filepath.Dir(from)))
		}
	}
	writeNumber := func(dir string) func() error {
		return func() error {
			self, err := incarnationFromConfig(cfg)
			if err != nil {
				return err
			}
			self.Number = record.Number
			return self.write(dir)
		}
	}
	steps := []func() error{
		func() error { return r.setMayCreateNetwork(false) },
		writeNumber(cfg.Anchor),
		func() error { return removeSavedPosition(cfg.Anchor) },
		func() error { return os.MkdirAll(record.savedDir(cfg), 0o700) },
	}
	for _, dirName := range incarnationDirs {
		steps = append(steps, move(filepath.Join(cfg.Data, dirName), filepath.Join(record.savedDir(cfg), dirName)))
	}
	return append(steps,
		move(filepath.Join(record.savedDir(cfg), missingCommandsFile), record.missingCommandsPath(cfg)),
		// These two files hold alarms about the old data.
		func() error {
			return errors.Join(removeIfExists(r.untrustedFile()), removeIfExists(r.aheadOfNetworkFile()))
		},
		writeNumber(cfg.Data),
		func() error { record.Done = true; return record.write(cfg) })
}

// info reads the result of Rejoin from disk.
func (record *rejoinRecord) info(cfg *config.Config) (info RejoinInfo, err error) {
	self, err := incarnationFromConfig(cfg)
	if err != nil {
		return info, err
	}
	self.Number = record.Number
	earlierFiles, err := filepath.Glob(filepath.Join(cfg.Data, "unreported-*.ndjson"))
	if err != nil {
		return info, err
	}
	earlierFiles = slices.DeleteFunc(earlierFiles, func(path string) bool { return path == record.missingCommandsPath(cfg) })
	info = RejoinInfo{EarlierFiles: earlierFiles, Commands: record.Commands, OtherInstitutions: record.Others, Server: self.raftServerID(), SavedDir: record.savedDir(cfg)}
	info.IsIncomplete = record.IsIncomplete
	info.OwnCommands, err = ReadMissingCommands(record.missingCommandsPath(cfg))
	if errors.Is(err, os.ErrNotExist) {
		return info, nil
	}
	info.File = record.missingCommandsPath(cfg)
	return info, err
}

// finishRejoin completes an interrupted Rejoin. It is called at startup.
func finishRejoin(cfg *config.Config, log *slog.Logger) error {
	record, err := readRejoin(cfg)
	if err != nil || !record.isPending(cfg) {
		return err
	}
	if err := record.finish(cfg); err != nil {
		return err
	}
	info, err := record.info(cfg)
	if err != nil {
		return err
	}
	log.Warn("completed an interrupted `risknet node rejoin`", "data", info.SavedDir)
	if info.File != "" {
		log.Warn("your institution must resubmit some commands; use `risknet list republish`", "file", info.File)
	}
	return nil
}

// removeUncommittedRejoins cleans up after a Rejoin that was interrupted before its commit point,
// the writing of the rejoinRecord.
func removeUncommittedRejoins(dataPath string) error {
	entries, err := os.ReadDir(dataPath)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if !strings.HasPrefix(e.Name(), keptPrefix) {
			continue
		}
		hasData, err := dirHasData(filepath.Join(dataPath, e.Name()))
		if err == nil && !hasData {
			err = os.RemoveAll(filepath.Join(dataPath, e.Name()))
		}
		if err != nil {
			return err
		}
	}
	return nil
}
