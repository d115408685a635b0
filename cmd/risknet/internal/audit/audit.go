// Package audit has the commands of "risknet audit".
package audit

import (
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"io/fs"
	"os"
	"path/filepath"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/cmd/risknet/internal/shared"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/jobs/audit"
	"github.com/risknet/risknet/risk"
)

func NewAuditCommand() *cobra.Command {
	return cli.NewCommandGroup("audit", "Verify the ledger without trusting a node",
		newAuditVerifyCommand(),
		newAuditProveCommand(),
		newAuditReplayCommand(),
		newAuditMonitorCommand(),
		newAuditEvidenceCommand(),
		newAuditTailCommand(),
		newAuditMessagesCommand(),
	)
}

// auditor audits the ledger, which is the signed history of all commands in the network. It reads
// the ledger from the node in the user's profile.
type auditor struct {
	*audit.Session
	log *audit.Log
	tls *tls.Config // replaces Session.TLS after the CA is renewed
}

func openAudit(cmd *cobra.Command) (*auditor, error) {
	session, err := shared.OpenAuditSession(cmd)
	if err != nil {
		return nil, err
	}
	return &auditor{session, session.Log, session.TLS}, nil
}

// options returns the options for an audit, and a function that ends the progress display. The
// display counts the ledger entries (leaves) that were applied. If withBodies is true, the audit
// also fetches the contents of listings, which it needs to answer payment checks.
func (a *auditor) options(cmd *cobra.Command, withBodies bool) (audit.Options, func()) {
	options, endProgress := auditOptions(cmd, a.Network)
	options.Bodies = withBodies
	return options, endProgress
}

// auditOptions is like [auditor.options], but needs no node.
func auditOptions(cmd *cobra.Command, network risk.Hash) (audit.Options, func()) {
	audit.LimitMemory()
	progress := cli.NewMeter(cmd, "leaves", 0)
	return audit.Options{Network: network, Progress: func(done, total uint64) { progress.Update(int(done)) }}, progress.Finish
}

// nodeStateJSON is the result of comparing one node's stored records with the ledger.
type nodeStateJSON struct {
	Name    string `json:"name"`
	Size    uint64 `json:"size"`
	Records uint64 `json:"records"`
	OK      bool   `json:"ok"`
	Error   string `json:"error,omitempty"`

	cause error
}

// verifiedJSON is the output of "audit verify".
type verifiedJSON struct {
	Size           uint64          `json:"size"`
	Root           string          `json:"root"`
	Entries        uint64          `json:"entries"`          // number of entries verified in this run
	EarlierEntries uint64          `json:"before,omitempty"` // number verified by earlier runs with --keep
	OK             bool            `json:"ok"`
	Network        string          `json:"network,omitempty"`
	SignedBy       string          `json:"signed_by,omitempty"`
	Cosigned       []string        `json:"cosigned_by,omitempty"`
	Error          string          `json:"error,omitempty"`
	BadLeaf        *uint64         `json:"bad_leaf,omitempty"`
	BadTile        string          `json:"bad_tile,omitempty"`
	BadRecord      string          `json:"bad_record,omitempty"`
	BadNode        string          `json:"bad_node,omitempty"`
	Nodes          []nodeStateJSON `json:"nodes,omitempty"`
}

// recordError marks the audit as failed. If err is the first error, recordError also stores its
// text and identifies the faulty ledger entry, tile (block of hashes) or record.
func (v *verifiedJSON) recordError(err error) {
	v.OK = false
	if v.Error != "" || err == nil {
		return
	}
	v.Error = err.Error()
	if bad, ok := errors.AsType[*audit.BadLeaf](err); ok {
		v.BadLeaf = &bad.Leaf
	}
	if bad, ok := errors.AsType[*audit.BadTile](err); ok {
		v.BadTile = bad.Tile.Path()
	}
	if bad, ok := errors.AsType[*audit.BadRecord](err); ok {
		v.BadRecord = hex.EncodeToString(bad.Key)
	}
}

// verifyOptions holds the flags of "audit verify".
type verifyOptions struct {
	verifyNodeData bool   // also verify each node's stored records
	checkpointFile string // file for the verified checkpoint
	stateDir       string // directory for the saved progress
	fromStart      bool   // discard the saved progress
}

func newAuditVerifyCommand() *cobra.Command {
	var o verifyOptions
	cmd := &cobra.Command{
		Use:   "verify [--keep DIR] [--state] [--save FILE] | verify BACKUP [--checkpoint FILE]",
		Short: "Verify the whole ledger, and optionally the data that each node stores",
		Long: `Verify the ledger, which is the signed history of all commands in the network. The audit downloads
the ledger from the node in your profile, and runs every command again on this machine. It verifies
the signatures, the result of each command, and all hashes. With --state, it also downloads the data
that each node stores, and verifies that the data matches the ledger.

The audit does not trust the node. It trusts only the settings "network" and "log_key" in your
profile. If anything is wrong, the exit code is 1, and the output names the first wrong leaf (ledger
entry), tile (block of hashes) or stored record.

With --keep, the audit saves its progress in a directory. The next run with that directory verifies
that the old entries are unchanged, and then verifies only the new entries. This is faster, and finds
the same errors as a full run. The directory takes less than 100 bytes per listing, and contains
neither identifiers nor their hashes.

The audit detects accidental damage to the directory. But anyone with write access can forge the
result of an audit, so protect the directory as carefully as the profile. Run a full audit with
--from-start after you upgrade risknet, and before you report any tampering.

With BACKUP, the audit contacts no node. It replays the ledger in a file from "risknet node backup
--shared-only", and compares the result with the records in that file. The backup must belong to the
network in your profile, and its ledger must begin with the entries that the --checkpoint file
covers. Later entries are unconfirmed: their signatures are verified, but some could have been
removed or reordered. The backup is unpacked and replayed in the temporary directory ($TMPDIR).`,
		Example: "  risknet --profile auditor.yaml audit verify --state\n  risknet --profile auditor.yaml audit verify --keep /var/lib/audit\n" +
			"  risknet --profile auditor.yaml audit verify --save march.checkpoint -o json\n" +
			"  risknet --profile auditor.yaml audit verify april.backup --checkpoint march.checkpoint",
		Args: cobra.MaximumNArgs(1),
	}
	flags := cmd.Flags()
	flags.BoolVar(&o.verifyNodeData, "state", false, "also verify that the data stored on each node matches the ledger")
	flags.StringVar(&o.checkpointFile, "save", "", "save a checkpoint (the ledger's signed size and hash) to this `file`, for use with \"risknet audit prove --since\"")
	flags.StringVar(&o.stateDir, "keep", "",
		"save progress in this `directory`, and continue from the progress that an earlier run saved there")
	flags.BoolVar(&o.fromStart, "from-start", false,
		"verify the whole ledger again, and replace the progress saved in the --keep directory")
	trusted := flags.String("checkpoint", "", "with BACKUP: a checkpoint `file` from --save, which the backup must match")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if len(args) > 0 {
			return verifyBackup(cmd, args[0], *trusted)
		}
		if flags.Changed("checkpoint") {
			return cli.Usagef("checkpoint: requires BACKUP; to compare a running network with a checkpoint, use risknet audit prove --since")
		}
		a, err := openAudit(cmd)
		if err != nil {
			return err
		}
		defer a.log.Close()
		return a.verify(cmd, o)
	}
	return cmd
}

func (a *auditor) verify(cmd *cobra.Command, flags verifyOptions) error {
	ctx := cmd.Context()
	err := errors.Join(validateOutputFile("save", flags.checkpointFile), validateDirectory("keep", flags.stateDir))
	if err != nil {
		return err
	}
	options, endProgress := a.options(cmd, false /* withBodies */)
	options.Keep = flags.stateDir
	options.Anew = flags.fromStart // Anew discards the saved progress
	// The Passed callback ends the progress display once the ledger has been verified.
	result, err := a.Verify(ctx, audit.Verification{Options: options, States: flags.verifyNodeData, Passed: endProgress})
	if result == nil {
		endProgress()
		return err
	}
	checkpoint, report := result.Signed, result.Report
	out := verifiedJSON{Size: checkpoint.Size, Root: hex.EncodeToString(checkpoint.Root[:])}
	if report == nil {
		endProgress()
		out.recordError(err)
		return errors.Join(printVerified(cmd, out), flags.addFromStartHint(err))
	}
	out.Entries = report.Entries
	out.EarlierEntries = report.Before
	out.OK = err == nil
	out.Network = report.Network.String()
	out.SignedBy = report.SignedBy
	for _, cosigner := range report.Cosigners {
		out.Cosigned = append(out.Cosigned, cosigner.Node)
	}
	err = errors.Join(err, out.addNodes(result.Nodes))
	if flags.checkpointFile != "" && err == nil {
		if err = os.WriteFile(flags.checkpointFile, checkpoint.Note, 0o644); err != nil {
			err = fmt.Errorf("save: %w", err)
		}
	}
	return errors.Join(printVerified(cmd, out), err)
}

// addFromStartHint wraps an audit error. If damage in the --keep directory could be the cause, it adds the
// advice to run again with --from-start.
func (v *verifyOptions) addFromStartHint(err error) error {
	_, isSavedStateError := errors.AsType[*audit.SavedStateError](err)
	_, isBadLeaf := errors.AsType[*audit.BadLeaf](err)
	switch {
	case isSavedStateError:
		return problem.Errorf("keep: %w; verify the whole ledger again with --from-start", err)
	case isBadLeaf && v.stateDir != "" && !v.fromStart:
		return problem.Errorf("audit: %w; damaged files in %s could also cause this error, so run again with --from-start before you report tampering", err, v.stateDir)
	}
	return fmt.Errorf("audit: %w", err)
}

// addNodes adds each node's result to the output. It returns the joined errors of all nodes that
// failed verification.
func (v *verifiedJSON) addNodes(nodes []audit.NodeReport) (err error) {
	for _, n := range nodes {
		row := nodeStateJSON{Name: n.Name, Size: n.Size, Records: n.Records, OK: n.Err == nil}
		if n.Err != nil {
			row.Error = n.Err.Error()
			row.cause = n.Err
			if v.OK {
				v.BadNode = n.Name
			}
			v.recordError(n.Err)
			err = errors.Join(err, problem.Errorf("audit: node %s: %w", n.Name, n.Err))
		}
		v.Nodes = append(v.Nodes, row)
	}
	return err
}

func printVerified(cmd *cobra.Command, out verifiedJSON) error {
	return cli.Emit(cmd, out, func(w io.Writer) {
		if out.Entries+out.EarlierEntries > 0 {
			if out.EarlierEntries > 0 {
				cli.Printf(w, "the %s previously verified entries are unchanged\n", cli.FormatCount(int(out.EarlierEntries)))
			}
			cli.Printf(w, "verified %s ledger entries: signatures, results and state digests match\nroot %s, signed by %s",
				cli.FormatCount(int(out.Entries)), out.Root, out.SignedBy)
			if len(out.Cosigned) > 0 {
				cli.Printf(w, ", cosigned by %s", strings.Join(out.Cosigned, ", "))
			}
			fmt.Fprintln(w)
		}
		lines := []table.Row{}
		for _, n := range out.Nodes {
			verdict := cli.Tr("matches the ledger")
			if !n.OK {
				verdict = cli.Tr("%v", n.cause)
			}
			lines = append(lines, table.Row{n.Name, n.Size, n.Records, verdict})
		}
		if len(lines) > 0 {
			cli.PrintTable(w, cli.Columns("node", "size", "records", "state"), lines)
		}
	})
}

// validateOutputFile returns an error if the file that a flag names cannot be created at that path.
// An audit may take an hour, so commands call it before they start. An empty path is valid.
func validateOutputFile(flag, path string) error {
	if path == "" {
		return nil
	}
	if info, err := os.Stat(path); err == nil && info.IsDir() {
		return problem.Errorf("%s: %s is a directory; specify a file name", flag, path)
	}
	dir := filepath.Dir(path)
	switch info, err := os.Stat(dir); {
	case errors.Is(err, fs.ErrNotExist):
		return problem.Errorf("%s: the directory %s does not exist; create it, or choose another", flag, dir)
	case err != nil:
		return problem.Errorf("%s: %w; choose another directory", flag, err)
	case !info.IsDir():
		return notDirectoryError(flag, dir)
	}
	return nil
}

// validateDirectory returns an error if a file is in the way of the directory that a flag names. The
// directory need not exist yet. An empty path is valid.
func validateDirectory(flag, path string) error {
	for ; path != filepath.Dir(path); path = filepath.Dir(path) {
		if info, err := os.Stat(path); err == nil && info.IsDir() {
			return nil
		} else if err == nil {
			return notDirectoryError(flag, path)
		}
	}
	return nil
}

func notDirectoryError(flag, path string) error {
	return problem.Errorf("%s: %s is a file, not a directory; choose a directory", flag, path)
}
