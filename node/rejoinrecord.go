package node

import (
	"encoding/json"
	"errors"
	"fmt"
	"log/slog"
	"os"
	"path/filepath"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/durable"
	"github.com/risknet/risknet/node/env"
)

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
}

const (
	rejoinFile          = "rejoin.json"
	keptPrefix          = "kept-" // directories with old data; kept indefinitely
	missingCommandsFile = "unreported.ndjson"
)

// readRejoin reads the last record, or returns nil if there is none.
func readRejoin(cfg *Config) (*rejoinRecord, error) {
	path := filepath.Join(cfg.Data, rejoinFile)
	text, err := os.ReadFile(path)
	if errors.Is(err, os.ErrNotExist) {
		return nil, nil
	}
	var record rejoinRecord
	if err == nil {
		err = json.Unmarshal(text, &record)
	}
	if err != nil {
		return nil, fmt.Errorf("data: %s: %w", path, err)
	}
	return &record, nil
}

func (record *rejoinRecord) write(cfg *Config) error {
	text, err := json.Marshal(record)
	if err != nil {
		return err
	}
	return env.WriteFile(filepath.Join(cfg.Data, rejoinFile), append(text, '\n'))
}

// savedDir returns the directory to which the old data is moved.
func (record *rejoinRecord) savedDir(cfg *Config) string {
	return filepath.Join(cfg.Data, fmt.Sprintf("%s%013d", keptPrefix, record.Number))
}

// missingCommandsPath returns the path of the file that lists the commands to submit again.
func (record *rejoinRecord) missingCommandsPath(cfg *Config) string {
	return filepath.Join(cfg.Data, fmt.Sprintf("unreported-%013d.ndjson", record.Number))
}

// isPending reports whether steps remain. The record may be nil.
func (record *rejoinRecord) isPending(cfg *Config) bool {
	if record == nil || record.Done {
		return false
	}
	current, err := readIncarnation(cfg.Data)
	return err != nil || current == nil || current.Number < record.Number
}

// finish runs all steps.
func (record *rejoinRecord) finish(cfg *Config) error {
	for _, step := range record.steps(cfg) {
		if err := step(); err != nil {
			return err
		}
	}
	return nil
}

// steps returns the steps of a rejoin. They are idempotent, because finish repeats them after a
// crash.
func (record *rejoinRecord) steps(cfg *Config) []func() error {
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
func (record *rejoinRecord) info(cfg *Config) (info RejoinInfo, err error) {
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
	info.OwnCommands, err = ReadMissingCommands(record.missingCommandsPath(cfg))
	if errors.Is(err, os.ErrNotExist) {
		return info, nil
	}
	info.File = record.missingCommandsPath(cfg)
	return info, err
}

// finishRejoin completes an interrupted Rejoin. It is called at startup.
func finishRejoin(cfg *Config, log *slog.Logger) error {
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
