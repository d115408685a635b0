package node

import (
	"os"
	"slices"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/api/backup"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/node/base/config"
)

func newNodeRestoreCommand() *cobra.Command {
	var configFile, scratchDir string
	var verifyOnly bool
	var options node.RestoreOptions
	cmd := &cobra.Command{
		Use:   "restore --config FILE BACKUP",
		Short: "Restore a backup into the data directory of a stopped node",
		Long: `Verify a backup, and restore it into the data directory of a stopped node. BACKUP is a file, a
directory of backups, or one of the .json files in such a directory. From a directory, the command
uses the newest backup from before the node lost its data. Run it as the user that runs the node.

With --own-only, it restores only your institution's own data. That is the usual case, because the
node fetches the shared state from the network. When the node starts, it merges the restored data
with its existing data and that of your other nodes. It raises an alarm until you close its inbox
entry.

Without --own-only, the node must have no state. The backup may be out of date, so the restored node
cannot vote at first. If the network is still running, start the node, and it catches up with the other
nodes. If the majority of the voting nodes is lost for good, run "risknet cluster recover" next.

Stored decisions make up most of a large backup. With --without-answers, the node can start without
them. Add them at a later stop with --answers-only. Until then, the node keeps that backup.

With --verify, the command verifies the backup and lists its contents, without restoring it. It
unpacks the shared state in the --scratch directory, and removes the unpacked files afterward. This
needs about twice as much free disk space as the size of the state.

--verify checks only integrity: it detects damage, but not a forged backup. To verify the signatures
and the history, use "risknet audit verify BACKUP".`,
		Example: `  risknet node restore --config /etc/risknet/node.yaml --own-only /backup/n1/
  risknet node restore --verify /backup/n1/`,
		Args: cobra.ExactArgs(1),
		RunE: func(cmd *cobra.Command, args []string) error {
			switch {
			case verifyOnly && options.OwnOnly:
				return cli.Usagef("own-only: --verify always verifies the whole backup; omit one of the two flags")
			case verifyOnly && options != node.RestoreOptions{}:
				return cli.Usagef("verify: this flag always verifies the whole backup; omit --answers-only and --without-answers")
			case options.WithoutAnswers && options.AnswersOnly:
				return cli.Usagef("answers-only: cannot be combined with --without-answers; omit one of the two flags")
			case verifyOnly:
				out, err := verifyBackup(cmd, args[0], scratchDir)
				if err != nil {
					return err
				}
				out.LockAway = filesToLockAway
				if err := out.emit(cmd, "verified"); err != nil {
					return err
				}
				cli.Note(cmd, "only the backup's integrity was checked; to verify its signatures and history, run: risknet audit verify %s", out.File)
				return nil
			case configFile == "":
				return cli.Usagef("config: required; add --config with the configuration file of the node to restore")
			}
			return restoreBackup(cmd, configFile, args[0], options)
		},
	}
	flags := cmd.Flags()
	flags.StringVar(&configFile, "config", "", "the node's configuration file (required without --verify)")
	flags.BoolVar(&options.OwnOnly, "own-only", false, "restore only your own data, and leave the shared state as it is")
	flags.BoolVar(&options.WithoutAnswers, "without-answers", false, "skip the stored decisions and their outcomes, so that the node can start sooner")
	flags.BoolVar(&options.AnswersOnly, "answers-only", false, "restore only the stored decisions and their outcomes")
	flags.BoolVar(&verifyOnly, "verify", false, "verify the backup without restoring it")
	flags.StringVar(&scratchDir, "scratch", os.TempDir(), "with --verify: directory in which to unpack the backup temporarily")
	return cmd
}

// verifyBackup verifies a backup. It unpacks the state into a temporary directory inside scratchDir.
func verifyBackup(cmd *cobra.Command, path, scratchDir string) (backupJSON, error) {
	file, err := backup.OpenChosen(path, 0)
	if err != nil {
		return backupJSON{}, err
	}
	defer file.Close()
	info, err := node.VerifyBackup(cmd.Context(), file, scratchDir)
	if err != nil {
		return backupJSON{}, err
	}
	noteNewerBackups(cmd, path, file.Name())
	out := newBackupJSON(file.Name(), &info)
	manifest, err := readManifest(file.Name())
	out.setOwnData(manifest)
	return out, err
}

// noteNewerBackups says so if the command has passed over the newest backups of a folder.
func noteNewerBackups(cmd *cobra.Command, folder, chosen string) {
	if newer := backup.ListNewer(folder, chosen); len(newer) > 0 {
		cli.Note(cmd, "skipped %s made after the node lost its data; to recover the changes made since then, also restore %s with --own-only",
			i18n.Count(len(newer), "newer backup"), newer[len(newer)-1])
	}
}

// readManifest returns nil for a backup that has only the shared state.
func readManifest(path string) (*backup.Manifest, error) {
	file, err := backup.OpenChosen(path, 0)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	b, err := backup.Open(file)
	return b.Manifest, err
}

func restoreBackup(cmd *cobra.Command, configFile, path string, options node.RestoreOptions) error {
	cfg, err := config.Load(configFile)
	if err != nil {
		return err
	}
	result, err := node.RestoreFrom(cmd.Context(), cfg, path, options)
	if err != nil {
		return err
	}
	manifest, err := readManifest(result.Path)
	if err != nil {
		return err
	}
	if !options.AnswersOnly {
		noteNewerBackups(cmd, path, result.Path)
	}
	out := newBackupJSON(result.Path, &result.State)
	if options.OwnOnly || options.AnswersOnly {
		out = backupJSON{File: result.Path, Network: manifest.Network}
	}
	switch {
	case manifest == nil:
		out.setOwnData(nil)
	case len(result.Kinds) == 0:
		out.setLacks(i18n.Textf("own data: the backup's data belongs to %s, and was not restored", manifest.Institution))
	default:
		manifest.Kinds = slices.DeleteFunc(manifest.Kinds, func(kind backup.Kind) bool {
			return !slices.Contains(result.Kinds, kind.Name)
		})
		out.setOwnData(manifest)
		if manifest.Node != cfg.Name {
			out.setLacks(i18n.Textf("alerts, habits and payers: only a node named %s can restore them", manifest.Node))
		}
	}
	if err := out.emit(cmd, "restored"); err != nil {
		return err
	}
	if result.LeftOutBytes > 0 {
		cli.Note(cmd, "skipped %s bytes of stored decisions and outcomes; to restore them later, stop the node and run: risknet node restore --config %s --answers-only %s",
			cli.FormatCount(result.LeftOutBytes), configFile, result.Path)
	}
	if backup.IsKept(result.Path) {
		cli.Note(cmd, "the node keeps this backup until you restore its decisions; to give them up, delete %s", result.Path+backup.KeepSuffix)
	}
	if !options.OwnOnly && !options.AnswersOnly {
		cli.Note(cmd, "if this is the network's only voter, or most voters are lost, first run: risknet cluster recover --config %s", configFile)
	}
	switch {
	case options.AnswersOnly:
		cli.Note(cmd, "start the node: it will merge the stored decisions")
	case out.OwnData != nil:
		cli.Note(cmd, "start the node: it will merge your own data, and create an inbox entry that you must close")
	}
	return nil
}
