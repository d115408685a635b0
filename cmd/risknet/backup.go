package main

import (
	"context"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/backup"
	"github.com/risknet/risknet/internal/durable"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node"
)

func newNodeBackupCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "backup FILE",
		Short: "Back up a running node, and verify the backup",
		Long: `Back up the node specified in your profile, without stopping it. The backup has the network's shared
state and your institution's own data, such as exceptions, escrows, the inbox and stored answers. The
command reads what it has written back, and verifies it. An existing file is never overwritten.

If FILE is a folder, or ends with a slash, the command adds a backup to that folder. It then stores
only the own data that are new since the folder's last backup.

Keys are not in a backup. Protect it as carefully as the node's disk, and give another institution
only a backup that was made with --shared-only.`,
		Example: `  risknet node backup --profile hub.yaml /backup/n1/
  risknet node backup --profile hub.yaml --shared-only for-member-1.risknet`,
		Args: cobra.ExactArgs(1),
	}
	sharedOnly := cmd.Flags().Bool("shared-only", false, "leave out your own data, for a backup that others may have")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		path := args[0]
		info, statErr := os.Stat(path)
		isFolder := statErr == nil && info.IsDir() || path != "" && os.IsPathSeparator(path[len(path)-1])
		switch {
		case path == "-" || path == "":
			return cli.Usagef("FILE: a backup cannot go to standard output, because it must be read back for verification; specify a file")
		case isFolder && *sharedOnly:
			return cli.Usagef("shared-only: such a backup is one file, but %s is a folder; specify a file", path)
		case !isFolder && statErr == nil:
			return problem.Errorf("FILE: %s already exists; choose another file name", path)
		}
		c, err := cli.Dial(cmd)
		if err != nil {
			return err
		}
		defer c.Close()
		var out backupJSON
		if isFolder {
			out, err = backUpToFolder(cmd, c, path)
		} else {
			out, err = backUpToFile(cmd, c, path, *sharedOnly)
		}
		if err != nil {
			return err
		}
		if err := c.ConfirmBackup(cmd.Context(), out.Size, out.root[:]); err != nil {
			cli.Note(cmd, "the backup is valid, but the node failed to record the backup time for monitoring: %v", err)
		}
		out.LockAway = filesToLockAway
		return out.emit(cmd, "saved")
	}
	return cmd
}

func backupSource(ctx context.Context, c *client.Client) backup.Source {
	return backup.Source{
		State: func(w io.Writer) error {
			_, err := c.Backup(ctx, w)
			return err
		},
		OwnData: func(req *apiv1.BackupOwnDataRequest, receive func(*apiv1.OwnDataPart) error) error {
			err := c.BackupOwnData(ctx, req, receive)
			if err == errors.ErrUnsupported { //nolint:errorlint // a file system may wrap the same error
				return errOlderNode
			}
			return err
		},
	}
}

var errOlderNode = problem.Errorf(
	"FILE: the node runs v0.3.0 or before, and cannot send its own data; upgrade the node, or back it up to a file instead of a folder")

func backUpToFolder(cmd *cobra.Command, c *client.Client, dir string) (out backupJSON, err error) {
	folder, err := backup.LockFolder(dir)
	if err != nil {
		return out, fmt.Errorf("FILE: %w", err)
	}
	defer folder.Close()
	verifyState := func(path string) (err error) {
		out, err = verifyBackup(cmd, path, dir)
		return err
	}
	added, err := folder.Add(cmd.Context(), backupSource(cmd.Context(), c), backup.AddOptions{VerifyState: verifyState})
	if err != nil {
		return out, err
	}
	out.File = added.Path
	out.setOwnData(added.Manifest)
	out.OwnData.Added = &addedJSON{Bytes: added.OwnBytes, Seconds: added.OwnDuration.Seconds()}
	return out, nil
}

// backUpToFile downloads a backup into a temporary file, verifies it, and then renames it to file. It
// does not replace an existing file.
func backUpToFile(cmd *cobra.Command, c *client.Client, file string, sharedOnly bool) (out backupJSON, err error) {
	f, err := os.CreateTemp(filepath.Dir(file), filepath.Base(file)+".part-*")
	if err != nil {
		return out, problem.Errorf("FILE: %w; choose a writable directory", err)
	}
	defer func() {
		if err = errors.Join(err, f.Close()); err != nil {
			_ = os.Remove(f.Name()) // the file may have been renamed already
		}
	}()
	source := backupSource(cmd.Context(), c)
	if !sharedOnly {
		err = backup.WriteFile(f, source)
	}
	if errors.Is(err, errOlderNode) { // nothing is written yet
		cli.Note(cmd, "the node runs v0.3.0 or before, and cannot send its own data; back it up again after its upgrade")
		sharedOnly = true
	}
	if sharedOnly {
		err = source.State(f)
	}
	if err != nil {
		return out, err
	}
	if err := f.Sync(); err != nil {
		return out, err
	}
	if out, err = verifyBackup(cmd, f.Name(), filepath.Dir(file)); err != nil {
		return out, problem.Errorf("verify the backup: %w", err)
	}
	out.File = file
	return out, renameBackup(os.Link, f.Name(), file)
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
		return problem.Errorf("FILE: %w; choose another file name", err)
	}
	// If the power fails here, the file may be missing. That is acceptable, because the command has
	// not reported success yet.
	return durable.SyncDir(filepath.Dir(file))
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
		return newBackupJSON(cfg.Data, &info).emit(cmd, "rewrote")
	}
	return cmd
}
