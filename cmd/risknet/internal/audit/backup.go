package audit

import (
	"context"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/api/backup"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/store/ledger"
)

// verifiedBackupJSON is the output of "audit verify BACKUP".
type verifiedBackupJSON struct {
	verifiedJSON
	Confirmed   uint64 `json:"confirmed"`   // entries that the checkpoint covers
	Unconfirmed uint64 `json:"unconfirmed"` // later entries
}

// verifyBackup verifies a backup without contacting a node.
func verifyBackup(cmd *cobra.Command, path, checkpointFile string) error {
	for _, flag := range []string{"state", "save", "keep", "from-start"} {
		if cmd.Flags().Changed(flag) {
			return cli.Usagef("%s: applies only to a running network; remove the flag to verify a backup", flag)
		}
	}
	profile, network, err := loadOfflineProfile(cmd)
	if err != nil {
		return err
	}
	var trusted *ledger.Checkpoint
	if cmd.Flags().Changed("checkpoint") { // an empty value must not skip the comparison
		if trusted, err = readCheckpoint(checkpointFile, profile.LogKey); err != nil {
			return err
		}
	}
	report, err := replayBackup(cmd, path, network, trusted)
	var out verifiedBackupJSON
	if err != nil {
		out.recordError(err)
		return errors.Join(cli.Emit(cmd, out, func(io.Writer) {}), err)
	}
	out.verifiedJSON = verifiedJSON{
		Size: report.Size, Root: hex.EncodeToString(report.Root[:]), Entries: report.Entries, OK: true, Network: report.Network.String(),
	}
	if trusted != nil {
		out.Confirmed = trusted.Size
	}
	out.Unconfirmed = out.Size - out.Confirmed
	return cli.Emit(cmd, out, out.print)
}

// loadOfflineProfile returns the profile and its network id. The profile's certificate is not
// needed, so it may be missing or expired.
func loadOfflineProfile(cmd *cobra.Command) (*client.Profile, risk.Hash, error) {
	path, _ := cmd.Flags().GetString("profile")
	if path == "" {
		return nil, risk.Hash{}, cli.Usagef("profile: no profile was specified; use --profile or set %s", client.ProfileEnv)
	}
	profile, err := client.LoadProfile(path)
	if err != nil {
		return nil, risk.Hash{}, err
	}
	network, err := risk.ParseHash(profile.Network)
	if err != nil || network.IsZero() {
		return nil, risk.Hash{}, problem.Errorf("profile: network: required to verify a backup; set it to the network's id")
	}
	return profile, network, nil
}

// readCheckpoint reads a saved checkpoint and verifies its signature.
func readCheckpoint(path, logKey string) (*ledger.Checkpoint, error) {
	verifier, err := ledger.ParseVerifier(logKey)
	if err != nil {
		return nil, problem.Errorf("profile: log_key: required to verify a checkpoint; set it to the log key of the node that signed the checkpoint")
	}
	note, err := os.ReadFile(path)
	if err != nil {
		return nil, problem.Errorf("checkpoint: %w; specify a file written by `risknet audit verify --save`", err)
	}
	checkpoint, _, err := ledger.OpenCheckpoint(note, verifier.Name(), verifier)
	if errors.Is(err, ledger.ErrOtherKeys) {
		return nil, problem.Errorf("checkpoint: not signed with the profile's log_key; use the profile that saved the checkpoint")
	}
	if err != nil {
		return nil, problem.Errorf("checkpoint: the file was changed or is not a checkpoint; specify a file written by `risknet audit verify --save`")
	}
	return &checkpoint, nil
}

func replayBackup(cmd *cobra.Command, path string, network risk.Hash, trusted *ledger.Checkpoint) (*audit.Report, error) {
	ctx := cmd.Context()
	file, err := backup.OpenChosen(path, 0)
	if err != nil {
		return nil, err
	}
	defer file.Close()
	opened, err := backup.Open(file)
	if err != nil {
		return nil, err
	}
	if opened.Manifest != nil {
		cli.Note(cmd, "this backup also contains an institution's own data, which an audit does not verify")
	}
	archive, _, err := opened.OpenState()
	if err != nil {
		return nil, err
	}
	defer archive.Close()
	// Unpacking takes no context, so closing its input is the way to interrupt it.
	defer context.AfterFunc(ctx, func() { _ = file.Close() })()
	options, endProgress := auditOptions(cmd, network)
	defer endProgress()
	report, err := audit.VerifyArchive(ctx, archive, trusted, options)
	if ctx.Err() != nil {
		return nil, ctx.Err()
	}
	if err != nil {
		return nil, fmt.Errorf("BACKUP: %w", err)
	}
	return report, nil
}

func (v *verifiedBackupJSON) print(w io.Writer) {
	cli.Printf(w, "verified %s ledger entries of the backup: signatures, results and stored records match\nroot %s\n",
		cli.FormatCount(v.Entries), v.Root)
	switch {
	case v.Confirmed == 0:
		cli.Printf(w, "all entries are unconfirmed: without --checkpoint, entries could have been removed or reordered\n")
	case v.Unconfirmed == 0:
		cli.Printf(w, "the checkpoint confirms all entries; the network may have added more since\n")
	default:
		cli.Printf(w, "the checkpoint confirms the first %s entries\nlater entries (%s) are unconfirmed: some could have been removed or reordered\n",
			cli.FormatCount(v.Confirmed), cli.FormatCount(v.Unconfirmed))
	}
}
