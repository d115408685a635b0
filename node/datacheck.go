package node

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"log/slog"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/problem/alarmkind"
	"github.com/risknet/risknet/internal/sys/durable"
	"github.com/risknet/risknet/internal/sys/fault"
	"github.com/risknet/risknet/node/base/config"
)

// A node that starts from outdated data could contradict its earlier votes and acknowledgements.
// This file detects outdated data.
//
// Each time a node starts with empty data, it begins a new, numbered incarnation. The number is
// stored both in the data directory and in the anchor. The anchor is a separate directory that also
// records the node's last log position.
//
// At startup, the node compares the two numbers. It then compares its log position with the one in
// the anchor, and with the one that its peers last saw. If any comparison fails, the data is
// untrusted.

// untrustedError explains why a node must not use its data. Unless rebuildFromLog can repair the data,
// the node discards it and begins a new incarnation, but only once its peers have everything that it had.
type untrustedError struct {
	reason                 string
	requiredLedgerSize     uint64 // ledger size that the peers must have
	laterIncarnationNumber uint64 // number of a later incarnation, if one is known
}

func (e *untrustedError) Error() string { return "the data directory cannot be trusted: " + e.reason }

func (e *untrustedError) AlarmKind() alarmkind.Kind { return alarmkind.DataInDoubt }

// startPlan is the result of decideStart.
type startPlan struct {
	number     uint64 // number of the incarnation that starts
	startEmpty bool   // start without data, and move old data away
	reason     string
}

// decideStart decides how to start, given the incarnations recorded in the anchor and in the data
// directory. A nil incarnation means that its file does not exist. decideStart calls next to
// allocate a new incarnation number.
func decideStart(inAnchor, inData *incarnation, hasData, anchorHasNoPosition bool, next func(after uint64) uint64) (startPlan, error) {
	switch {
	case inAnchor == nil && inData == nil && !hasData:
		return startPlan{number: next(0), startEmpty: true}, nil
	case inAnchor == nil && !hasData:
		return startPlan{number: next(inData.Number), startEmpty: true, reason: "the anchor is missing"}, nil
	case inAnchor == nil:
		return startPlan{number: next(0)}, &untrustedError{reason: "the anchor is missing, so the data may be a copy or a backup"}
	case !hasData && anchorHasNoPosition:
		return startPlan{number: inAnchor.Number, startEmpty: true}, nil
	case !hasData:
		return startPlan{number: next(inAnchor.Number), startEmpty: true, reason: "the data is missing, although the anchor shows that this node had data"}, nil
	case inData == nil:
		return startPlan{number: inAnchor.Number}, &untrustedError{reason: "the directory does not record which node it belongs to"}
	case inData.Number < inAnchor.Number && anchorHasNoPosition:
		return startPlan{number: inAnchor.Number, startEmpty: true, reason: "the data is from before this node's last rebuild"}, nil
	case inData.Number < inAnchor.Number:
		return startPlan{number: next(inAnchor.Number), startEmpty: true, reason: "the data is from before this node's last rebuild"}, nil
	case inData.Number > inAnchor.Number:
		return startPlan{number: inData.Number}, &untrustedError{reason: "the anchor is older than the data", laterIncarnationNumber: inData.Number}
	}
	return startPlan{number: inData.Number}, nil
}

// openIncarnation reads the anchor and the incarnation files. It begins a new incarnation if the node
// must start with empty data.
func (r *recovery) openIncarnation() error {
	if err := finishRejoin(&r.cfg, r.log); err != nil {
		return err
	}
	inAnchor, inData, err := r.readIdentityFiles()
	if err != nil {
		return err
	}
	if text, err := os.ReadFile(r.untrustedFile()); err == nil {
		return &untrustedError{reason: strings.TrimSpace(string(text)), requiredLedgerSize: r.anchor.load().Size}
	}
	hasData, err := dirHasData(r.cfg.Data)
	if err != nil {
		return err
	}
	plan, err := decideStart(inAnchor, inData, hasData, r.anchor.isEmpty(), func(after uint64) uint64 { return nextIncarnationNumber(after, r.now()) })
	if err != nil {
		return err
	}
	if r.self.Number = plan.number; !plan.startEmpty {
		if isStateMissing(&r.cfg) {
			return r.untrustedIfDamaged(errStateMissing)
		}
		return nil
	}
	r.anchor.reset(r.self)
	// On its very first start, a node with founding commands may create the network. These commands
	// become the first entries of the ledger.
	if inAnchor == nil && inData == nil && len(r.founding.commands) > 0 {
		if err := r.setMayCreateNetwork(!r.wasFounded()); err != nil {
			return err
		}
		return newIncarnation(&r.cfg, r.self)
	}
	if plan.reason != "" {
		alarmkind.NewLife.Log(r.log, slog.LevelWarn, "this node is rebuilt from the other nodes", "because", plan.reason, "server", r.self.raftServerID())
		if err := r.setMayCreateNetwork(false); err != nil {
			return err
		}
	}
	return newIncarnation(&r.cfg, r.self)
}

// readIdentityFiles reads both incarnation files and the anchor's position. If a file is damaged, it
// still reads the others, because they limit what a rebuild may discard.
func (r *recovery) readIdentityFiles() (inAnchor, inData *incarnation, err error) {
	inAnchor, anchorErr := r.readOwnIncarnation("anchor", r.cfg.Anchor)
	inData, dataErr := r.readOwnIncarnation("data", r.cfg.Data)
	if inAnchor != nil {
		r.self.Number = inAnchor.Number
	}
	saved, positionErr := openAnchor(r.cfg.Anchor, r.self)
	if positionErr == nil {
		r.anchor = saved
	}
	var reasons []string
	for _, err := range []error{anchorErr, dataErr, untrustedUnlessUnavailable(positionErr)} {
		if untrusted, ok := asUntrusted(err); ok {
			reasons = append(reasons, untrusted.reason)
		} else if err != nil {
			return nil, nil, err // a rebuild would not cure this
		}
	}
	if len(reasons) > 0 {
		return nil, nil, &untrustedError{reason: strings.Join(reasons, "; "), requiredLedgerSize: r.anchor.load().Size}
	}
	return inAnchor, inData, nil
}

// untrustedUnlessUnavailable converts an error from reading a file into an untrustedError, unless
// the file may be intact.
func untrustedUnlessUnavailable(err error) error {
	if err == nil || durable.IsUnavailable(err) {
		return err
	}
	return &untrustedError{reason: err.Error()}
}

// readOwnIncarnation reads the incarnation file in dir. It returns an untrustedError if the file is
// damaged. A file from another node or network means that an operator has mixed up the directories,
// so that case returns a plain error and does not trigger a rebuild.
func (r *recovery) readOwnIncarnation(configKey, dir string) (*incarnation, error) {
	inc, err := readIncarnation(dir)
	if err != nil {
		return nil, untrustedUnlessUnavailable(err)
	}
	if inc == nil {
		return nil, nil
	}
	if inc.Network != r.network {
		return nil, problem.Errorf("%s: %s belongs to network %s, but this node belongs to %s; use a directory that belongs to this network", configKey, dir, inc.Network, r.network)
	}
	if inc.Node != r.id {
		return nil, problem.Errorf("%s: %s belongs to node %s, but this is node %s; two nodes' directories may have been swapped; return each directory to its own node", configKey, dir, inc.Node, r.id)
	}
	return inc, nil
}

// incarnationDirs lists the subdirectories that a new incarnation replaces. The rest of the data
// directory is kept.
var incarnationDirs = []string{"state", "raft"}

func dirHasData(dataPath string) (bool, error) { return hasFilesIn(dataPath, incarnationDirs) }

func hasFilesIn(dataPath string, subdirs []string) (bool, error) {
	for _, name := range subdirs {
		entries, err := os.ReadDir(filepath.Join(dataPath, name))
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return false, fmt.Errorf("data: %w", err)
		}
		if len(entries) > 0 {
			return true, nil
		}
	}
	return false, nil
}

func (r *recovery) untrustedFile() string { return untrustedPath(&r.cfg) }

func untrustedPath(cfg *config.Config) string { return filepath.Join(cfg.Data, "doubt") }

// isMarkedDiverged reports whether the node has recorded that its ledger differs from the network's.
func isMarkedDiverged(cfg *config.Config) bool {
	text, err := os.ReadFile(untrustedPath(cfg))
	marked := untrustedError{reason: string(text)}
	return err == nil && marked.hasDiverged()
}

const (
	asidePrefix  = "aside-"
	maxSavedDirs = 2
)

// newIncarnation begins a new incarnation. It writes the number to the anchor, moves the old data
// aside, and finally writes the number to the data directory.
func newIncarnation(cfg *config.Config, self incarnation) error {
	if err := self.write(cfg.Anchor); err != nil {
		return err
	}
	// After a crash here, the next start sees that the data is older than the anchor, and moves it
	// aside.
	fault.Point("node: new life anchored")
	if err := removeSavedPosition(cfg.Anchor); err != nil {
		return err
	}
	if err := putAside(cfg.Data, self.Number, incarnationDirs...); err != nil {
		return err
	}
	// After a crash here, there is no data and the anchor records no log position, so the next
	// start begins the same incarnation again.
	fault.Point("node: old life put aside")
	if err := removeIfExists(untrustedPath(cfg)); err != nil {
		return err
	}
	return self.write(cfg.Data)
}

// putAside moves subdirectories into a separate directory for later inspection. It keeps at most
// maxSavedDirs such directories, and deletes the oldest.
func putAside(dataPath string, number uint64, subdirs ...string) error {
	hasData, err := hasFilesIn(dataPath, subdirs)
	if err != nil || !hasData {
		return err
	}
	var oldDirs []string
	entries, err := os.ReadDir(dataPath)
	if err != nil {
		return err
	}
	for _, e := range entries {
		if strings.HasPrefix(e.Name(), asidePrefix) {
			oldDirs = append(oldDirs, e.Name())
		}
	}
	slices.Sort(oldDirs) // numeric order, because the numbers are zero-padded
	for len(oldDirs) >= maxSavedDirs {
		if err := os.RemoveAll(filepath.Join(dataPath, oldDirs[0])); err != nil {
			return err
		}
		oldDirs = oldDirs[1:]
	}
	savedDir := filepath.Join(dataPath, fmt.Sprintf("%s%013d", asidePrefix, number))
	for exists, _ := dirHasData(savedDir); exists; exists, _ = dirHasData(savedDir) {
		savedDir += "-again"
	}
	if err := os.MkdirAll(savedDir, 0o700); err != nil {
		return err
	}
	for _, name := range subdirs {
		err := os.Rename(filepath.Join(dataPath, name), filepath.Join(savedDir, name))
		if err != nil && !errors.Is(err, os.ErrNotExist) {
			return err
		}
		fault.Point("node: a directory was put aside")
	}
	return durable.SyncDir(dataPath)
}
