package main

import (
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/internal/durable"
	"github.com/risknet/risknet/node"
)

// backupJSON is the output of "node backup", "node restore" and "node clean".
type backupJSON struct {
	File       string `json:"file"`
	Network    string `json:"network"`
	Size       uint64 `json:"size"`        // number of ledger entries (leaves)
	Root       string `json:"root"`        // hash of the ledger
	Index      uint64 `json:"index"`       // position in the Raft log
	LedgerFrom uint64 `json:"ledger_from"` // first ledger entry in the backup
	Listings   uint64 `json:"listings"`
	Bytes      int64  `json:"bytes"`
}

// emitBackup prints the summary of a backup. verb is the start of the line, such as "saved".
func emitBackup(cmd *cobra.Command, verb, file string, info *node.BackupInfo) error {
	out := backupJSON{File: file, Network: info.Network.String(), Size: info.Size, Root: info.Root.String(), Index: info.Index,
		LedgerFrom: info.LedgerFrom, Listings: info.Listings, Bytes: info.Bytes}
	return emit(cmd, out, func(w io.Writer) {
		fmt.Fprintf(w, "%s %s: %s listings, ledger size %d, root %s…, first stored leaf %d, %s bytes\n",
			verb, file, formatCount(out.Listings), out.Size, out.Root[:16], out.LedgerFrom, formatCount(uint64(out.Bytes)))
	})
}

func newNodeBackupCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "backup FILE",
		Short: "Back up a running node, and verify the backup",
		Long: `Back up the node specified in your profile, without stopping it. The command saves the node's
ledger and its copy of the network's data to FILE. It then reads FILE back, and verifies every record
and every ledger entry. An existing file is never overwritten.

Like the node, the backup contains identifiers only in hashed form. Even so, protect the backup as
carefully as the node's disk.`,
		Example: "  risknet node backup --profile hub.yaml /backup/n1-2026-11-23.risknet",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if args[0] == "-" {
				return usagef("FILE: a backup cannot go to standard output, because it must be read back for verification; specify a file")
			}
			if _, err := os.Stat(args[0]); err == nil {
				return fmt.Errorf("FILE: %s already exists; choose another file name", args[0])
			}
			info, err := backUp(cmd, args[0])
			if err != nil {
				return err
			}
			return emitBackup(cmd, "saved", args[0], &info)
		},
	}
}

// backUp downloads a backup into a temporary file, verifies it, and then renames it to file. It
// does not replace an existing file.
func backUp(cmd *cobra.Command, file string) (info node.BackupInfo, err error) {
	f, err := os.CreateTemp(filepath.Dir(file), filepath.Base(file)+".part-*")
	if err != nil {
		return info, fmt.Errorf("FILE: %w; choose a writable directory", err)
	}
	defer func() {
		if err = errors.Join(err, f.Close()); err != nil {
			_ = os.Remove(f.Name()) // the file may have been renamed already
		}
	}()
	c, err := dial(cmd)
	if err != nil {
		return info, err
	}
	defer c.Close()
	if _, err := c.Backup(cmd.Context(), f); err != nil {
		return info, err
	}
	if err := f.Sync(); err != nil {
		return info, err
	}
	if info, err = verifyBackup(cmd, f.Name(), filepath.Dir(file)); err != nil {
		return info, fmt.Errorf("verify the backup: %w", err)
	}
	if err := renameBackup(os.Link, f.Name(), file); err != nil {
		return info, err
	}
	if err := c.ConfirmBackup(cmd.Context(), info.Size, info.Root[:]); err != nil {
		note(cmd, "the backup is valid, but the node failed to record the backup time for monitoring: %v", err)
	}
	return info, nil
}

// renameBackup renames temp to file, and syncs the directory. It uses a hard link, because linking
// fails if another process has created file in the meantime. The parameter link is os.Link, except
// in tests.
//
// Backups are often stored on file systems without hard links. In that case, renameBackup can only
// test that the name is free just before it renames the file.
func renameBackup(link func(from, to string) error, temp, file string) error {
	err := link(temp, file)
	if err == nil {
		err = os.Remove(temp)
	} else if _, statErr := os.Lstat(file); errors.Is(statErr, os.ErrNotExist) {
		err = os.Rename(temp, file)
	}
	if err != nil {
		return fmt.Errorf("FILE: %w; choose another file name", err)
	}
	// If the power fails here, the file may be missing. That is acceptable, because the command has
	// not reported success yet.
	return durable.SyncDir(filepath.Dir(file))
}

// verifyBackup verifies a backup file by unpacking it into a temporary directory inside scratchDir.
func verifyBackup(cmd *cobra.Command, file, scratchDir string) (node.BackupInfo, error) {
	f, err := os.Open(file)
	if err != nil {
		return node.BackupInfo{}, fmt.Errorf("BACKUP: %w; specify a file created by `risknet node backup`", err)
	}
	defer f.Close()
	return node.VerifyBackup(cmd.Context(), f, scratchDir)
}

func newNodeCleanCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "clean --config FILE", Short: "Remove all traces of erased data from the files of a stopped node", Args: cobra.NoArgs,
		Long: `After "risknet complaint erase", traces of the erased data can remain in a node's files. This command
removes the traces by rewriting the files. Stop the node first. While the command runs, it needs about
three times as much disk space as the node's database.

When you start the node again, it catches up with the network. If the node was a voter, it can vote
again only after it has caught up, so clean only one node at a time. If the command is interrupted,
run it again.`,
		Example: "  risknet node clean --config /etc/risknet/node.yaml"}
	config := cmd.Flags().String("config", "", "the node's configuration `file` (required)")
	_ = cmd.MarkFlagRequired("config")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		cfg, err := node.LoadConfig(*config)
		if err != nil {
			return err
		}
		info, err := node.Clean(cmd.Context(), cfg)
		if err != nil {
			return err
		}
		return emitBackup(cmd, "rewrote", cfg.Data, &info)
	}
	return cmd
}

func newNodeRestoreCommand() *cobra.Command {
	var configFile, scratchDir string
	var verifyOnly bool
	cmd := &cobra.Command{
		Use:   "restore --config FILE BACKUP",
		Short: "Restore a backup into the empty data directory of a stopped node",
		Long: `Verify a backup, and restore it into the empty data directory of a stopped node.

The backup may be out of date, so the restored node cannot vote at first. If the network is still
running, start the node, and it catches up with the other nodes. If the majority of the voting nodes
is lost for good, run "risknet cluster recover" next.

With --verify, the command verifies the backup without restoring it. It unpacks the backup in the
--scratch directory, and removes the unpacked files afterwards. This needs about as much free disk
space as the size of the backup.`,
		Example: "  risknet node restore --config /etc/risknet/node.yaml /backup/n1-2026-11-23.risknet",
		Args:    cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			if verifyOnly {
				info, err := verifyBackup(cmd, args[0], scratchDir)
				if err != nil {
					return err
				}
				return emitBackup(cmd, "verified", args[0], &info)
			}
			if configFile == "" {
				return usagef("config: is missing; name the configuration file of the node to restore")
			}
			cfg, err := node.LoadConfig(configFile)
			if err != nil {
				return err
			}
			f, err := os.Open(args[0])
			if err != nil {
				return fmt.Errorf("BACKUP: %w; specify a file created by `risknet node backup`", err)
			}
			defer f.Close()
			info, err := node.Restore(cmd.Context(), cfg, f)
			if err != nil {
				return err
			}
			return emitBackup(cmd, "restored", args[0], &info)
		},
	}
	cmd.Flags().StringVar(&configFile, "config", "", "the node's configuration file (required without --verify)")
	cmd.Flags().BoolVar(&verifyOnly, "verify", false, "verify the backup without restoring it")
	cmd.Flags().StringVar(&scratchDir, "scratch", os.TempDir(), "with --verify: directory in which to unpack the backup temporarily")
	return cmd
}
