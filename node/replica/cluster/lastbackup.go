package cluster

import (
	"context"
	"encoding/hex"
	"encoding/json"
	"errors"
	"io/fs"
	"os"
	"path/filepath"
	"slices"
	"sync"

	"github.com/risknet/risknet/api/rpcerror"
	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node/base/env"
	"github.com/risknet/risknet/node/base/wire"
	"github.com/risknet/risknet/store"
)

// lastBackupFile is the file in the data directory that lists this node's recent backups.
const lastBackupFile = "backup.json"

// backupTracker records when this node's last verified backup was made. Only the client can verify
// the saved file, so the node records each backup that it sends, and the client confirms it
// afterwards.
type backupTracker struct {
	*env.Env
	mu      sync.Mutex
	history backupHistory
}

// backupHistory is the content of lastBackupFile.
type backupHistory struct {
	Sent     []backupInfo `json:"sent,omitempty"` // awaiting confirmation, oldest first
	Verified backupInfo   `json:"verified"`       // zero if there was none
}

type backupInfo struct {
	MadeAtMs int64  `json:"made_at_ms"`
	Size     uint64 `json:"size"` // of the ledger
	Root     string `json:"root"`
}

// maxSentBackups is the maximum number of unconfirmed backups that are remembered.
const maxSentBackups = 8

func loadBackupTracker(e *env.Env) *backupTracker {
	tracker := &backupTracker{Env: e}
	data, err := os.ReadFile(filepath.Join(e.Config.Data, lastBackupFile))
	if err == nil {
		err = json.Unmarshal(data, &tracker.history)
	}
	if err != nil && !errors.Is(err, fs.ErrNotExist) {
		e.Log.Warn("cannot read the backup history, so the time of the last backup is unknown; make a new backup with risknet node backup", "error", err)
		tracker.history = backupHistory{}
	}
	return tracker
}

// BackupVerifiedAt returns the creation time of the last verified backup in Unix seconds, or zero
// if there is none.
func (s *Service) BackupVerifiedAt() float64 {
	s.backups.mu.Lock()
	defer s.backups.mu.Unlock()
	return float64(s.backups.history.Verified.MadeAtMs) / 1000
}

// recordSent records a backup as awaiting confirmation.
func (tracker *backupTracker) recordSent(madeAtMs int64, info *store.ArchiveInfo) {
	tracker.mu.Lock()
	defer tracker.mu.Unlock()
	tracker.history.Sent = append(tracker.history.Sent, backupInfo{MadeAtMs: madeAtMs, Size: info.Size, Root: info.Root.String()})
	tracker.history.Sent = tracker.history.Sent[max(0, len(tracker.history.Sent)-maxSentBackups):]
	if err := tracker.save(); err != nil {
		tracker.Log.Warn("cannot save the backup history; if this node restarts before the backup is verified, the backup will not be recorded", "error", err)
	}
}

// confirm marks the backup with the given ledger size and root hash as verified.
func (tracker *backupTracker) confirm(size uint64, root string) (backupInfo, error) {
	tracker.mu.Lock()
	defer tracker.mu.Unlock()
	for i, sent := range slices.Backward(tracker.history.Sent) {
		if sent.Size != size || sent.Root != root {
			continue
		}
		tracker.history.Sent = slices.Delete(tracker.history.Sent, i, i+1)
		if sent.MadeAtMs > tracker.history.Verified.MadeAtMs {
			tracker.history.Verified = sent
		}
		if err := tracker.save(); err != nil {
			return sent, env.InternalError(err)
		}
		return sent, nil
	}
	return backupInfo{}, rpcerror.Errorf(problem.WrongState, "root: this node has no record of a backup with ledger size %d and this root hash; make a new backup with risknet node backup", size)
}

func (tracker *backupTracker) save() error {
	data, err := json.Marshal(tracker.history)
	if err != nil {
		return err
	}
	return env.WriteFile(filepath.Join(tracker.Config.Data, lastBackupFile), append(data, '\n'))
}

// ConfirmBackup records that the client has saved and verified a backup.
func (s *Service) ConfirmBackup(_ context.Context, req *apiv1.ConfirmBackupRequest) (*apiv1.ConfirmBackupResponse, error) {
	if err := wire.KnownFieldsOnly(req); err != nil {
		return nil, rpcerror.From(err, problem.Invalid)
	}
	backup, err := s.backups.confirm(req.Size, hex.EncodeToString(req.Root))
	if err != nil {
		return nil, err
	}
	return &apiv1.ConfirmBackupResponse{MadeAtMs: backup.MadeAtMs}, nil
}
