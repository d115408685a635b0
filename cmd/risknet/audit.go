package main

import (
	"crypto/tls"
	"encoding/hex"
	"errors"
	"fmt"
	"io"
	"os"
	"path/filepath"
	"strings"
	"time"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/audit"
	"github.com/risknet/risknet/risk"
)

func newAuditCommand() *cobra.Command {
	return newNoun("audit", "Verify the ledger without trusting a node",
		newAuditVerifyCommand(), newAuditProveCommand(), newAuditReplayCommand(), newAuditMonitorCommand(),
		newAuditEvidenceCommand(), newAuditTailCommand(), newAuditMessagesCommand())
}

// auditor is a profile with the ledger that it names.
type auditor struct {
	*audit.Session
	log *audit.Log
	tls *tls.Config // newer than the session's, if the CA was renewed since
}

func openAudit(cmd *cobra.Command) (*auditor, error) {
	profile, err := loadProfile(cmd)
	if err != nil {
		return nil, err
	}
	session, err := audit.Open(profile)
	if profile.Network == "" {
		note(cmd, "profile: has no network, so the audit cannot tell whether this ledger belongs to your network")
	}
	if err != nil {
		return nil, err
	}
	return &auditor{session, session.Log, session.TLS}, nil
}

// options returns the audit's options and a function that ends the progress display. The display counts
// applied leaves.
func (a *auditor) options(cmd *cobra.Command, bodies bool) (audit.Options, func()) {
	audit.LimitMemory()
	m := newMeter(cmd, "leaves", 0)
	return audit.Options{Network: a.Network, Bodies: bodies, Progress: func(done, total uint64) { m.update(int(done)) }}, m.finish
}

type nodeStateJSON struct {
	Name    string `json:"name"`
	Size    uint64 `json:"size"`
	Records uint64 `json:"records"`
	OK      bool   `json:"ok"`
	Error   string `json:"error,omitempty"`
}

type verifiedJSON struct {
	Size      uint64          `json:"size"`
	Root      string          `json:"root"`
	Entries   uint64          `json:"entries"`          // that were verified now
	Before    uint64          `json:"before,omitempty"` // that an earlier run with --keep has verified
	OK        bool            `json:"ok"`
	Network   string          `json:"network,omitempty"`
	SignedBy  string          `json:"signed_by,omitempty"`
	Cosigned  []string        `json:"cosigned_by,omitempty"`
	Error     string          `json:"error,omitempty"`
	BadLeaf   *uint64         `json:"bad_leaf,omitempty"`
	BadTile   string          `json:"bad_tile,omitempty"`
	BadRecord string          `json:"bad_record,omitempty"`
	BadNode   string          `json:"bad_node,omitempty"`
	Nodes     []nodeStateJSON `json:"nodes,omitempty"`
}

// recordError records an error in the output, with the leaf, tile or record that is wrong. The first error stays.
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

type verifyOptions struct {
	state     bool
	save      string
	keep      string
	fromStart bool
}

func newAuditVerifyCommand() *cobra.Command {
	var o verifyOptions
	cmd := &cobra.Command{Use: "verify [--keep DIR] [--state] [--save FILE]", Short: "Verify the whole ledger, and optionally the data that each node stores",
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

The audit detects accidental damage to the directory. But anybody who can write to the directory can
forge the result of an audit, so protect it as well as you protect the profile. Run a full audit with
--from-start after you upgrade risknet, and before you accuse anybody.`,
		Example: "  risknet --profile auditor.yaml audit verify --state\n  risknet --profile auditor.yaml audit verify --keep /var/lib/audit\n" +
			"  risknet --profile auditor.yaml audit verify --save march.checkpoint -o json",
		Args: cobra.NoArgs}
	flags := cmd.Flags()
	flags.BoolVar(&o.state, "state", false, "also verify that the data stored on each node matches the ledger")
	flags.StringVar(&o.save, "save", "", "save a checkpoint (the ledger's signed size and hash) to this `file`, for use with \"risknet audit prove --since\"")
	flags.StringVar(&o.keep, "keep", "", "save progress in this `directory`, and continue from the progress that an earlier run saved there")
	flags.BoolVar(&o.fromStart, "from-start", false, "verify the whole ledger again, and replace the progress saved in the --keep directory")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		a, err := openAudit(cmd)
		if err != nil {
			return err
		}
		defer a.log.Close()
		return a.verify(cmd, o)
	}
	return cmd
}

func (a *auditor) verify(cmd *cobra.Command, v verifyOptions) error {
	ctx := cmd.Context()
	if v.save != "" { // check this now, not after an hour of reading
		if _, err := os.Stat(filepath.Dir(v.save)); err != nil {
			return fmt.Errorf("save: %w", err)
		}
	}
	o, end := a.options(cmd, false)
	o.Keep, o.Anew = v.keep, v.fromStart
	account, err := a.Verify(ctx, audit.Verification{Options: o, States: v.state, Passed: end})
	if account == nil {
		end()
		return err
	}
	signed, report := account.Signed, account.Report
	out := verifiedJSON{Size: signed.Size, Root: hex.EncodeToString(signed.Root[:])}
	if report == nil {
		end()
		out.recordError(err)
		return errors.Join(printVerified(cmd, out), v.addAdvice(err))
	}
	out.Entries, out.Before, out.OK, out.Network, out.SignedBy = report.Entries, report.Before, err == nil, report.Network.String(), report.SignedBy
	for _, cosigner := range report.Cosigners {
		out.Cosigned = append(out.Cosigned, cosigner.Node)
	}
	err = errors.Join(err, out.addNodes(account.Nodes))
	if v.save != "" && err == nil {
		err = os.WriteFile(v.save, signed.Note, 0o644)
	}
	return errors.Join(printVerified(cmd, out), err)
}

// addAdvice adds advice to an error that may come from damage in the directory of --keep.
func (v *verifyOptions) addAdvice(err error) error {
	_, isKeptError := errors.AsType[*audit.SavedStateError](err)
	_, isBadLeaf := errors.AsType[*audit.BadLeaf](err)
	switch {
	case isKeptError:
		return fmt.Errorf("keep: %w; verify all again with --from-start", err)
	case isBadLeaf && v.keep != "" && !v.fromStart:
		return fmt.Errorf("audit: %w; verify all with --from-start before you accuse anybody, because damage in %s could look like this", err, v.keep)
	}
	return fmt.Errorf("audit: %w", err)
}

// addNodes adds the result for each node's records, and returns the errors of the nodes whose records are
// wrong.
func (v *verifiedJSON) addNodes(nodes []audit.NodeReport) (err error) {
	for _, n := range nodes {
		row := nodeStateJSON{Name: n.Name, Size: n.Size, Records: n.Records, OK: n.Err == nil}
		if n.Err != nil {
			row.Error = n.Err.Error()
			if v.OK {
				v.BadNode = n.Name
			}
			v.recordError(n.Err)
			err = errors.Join(err, fmt.Errorf("audit: node %s: %w", n.Name, n.Err))
		}
		v.Nodes = append(v.Nodes, row)
	}
	return err
}

func printVerified(cmd *cobra.Command, out verifiedJSON) error {
	return emit(cmd, out, func(w io.Writer) {
		if out.Entries+out.Before > 0 {
			if out.Before > 0 {
				fmt.Fprintf(w, "the ledger begins with the %s entries that were verified before\n", formatCount(int(out.Before)))
			}
			fmt.Fprintf(w, "verified %s ledger entries: signatures, results and state digests match\nroot %s, signed by %s", formatCount(int(out.Entries)), out.Root, out.SignedBy)
			if len(out.Cosigned) > 0 {
				fmt.Fprintf(w, ", cosigned by %s", strings.Join(out.Cosigned, ", "))
			}
			fmt.Fprintln(w)
		}
		lines := []table.Row{}
		for _, n := range out.Nodes {
			verdict := "matches the ledger"
			if !n.OK {
				verdict = n.Error
			}
			lines = append(lines, table.Row{n.Name, n.Size, n.Records, verdict})
		}
		if len(lines) > 0 {
			printTable(w, table.Row{"node", "size", "records", "state"}, lines)
		}
	})
}

type leafJSON struct {
	Leaf     uint64         `json:"leaf"`
	At       string         `json:"at"`
	Kind     string         `json:"kind"`
	Author   string         `json:"author"`
	Command  string         `json:"command"`
	Result   string         `json:"result"`
	Items    int            `json:"items"`
	Outcomes map[string]int `json:"outcomes,omitempty"`
	Proposer string         `json:"proposer"`
	About    string         `json:"about,omitempty"` // an institution with its stage, a node, or names
	Why      string         `json:"why,omitempty"`
	Sealed   bool           `json:"sealed,omitempty"` // the profile has no key for the text of the complaint
}

func newAuditTailCommand() *cobra.Command {
	var filter audit.Filter
	var author string
	var from, last uint64
	var follow bool
	cmd := &cobra.Command{Use: "tail [--follow]", Short: "Print the entries of the ledger, oldest first",
		Example: "  risknet --profile auditor.yaml audit tail --last 20\n  risknet --profile auditor.yaml audit tail --follow --kind listings --refused -o ndjson",
		Args:    cobra.NoArgs}
	flags := cmd.Flags()
	flags.Uint64Var(&from, "from", 0, "start at the ledger entry (`leaf`) with this number")
	flags.Uint64Var(&last, "last", 0, "start this many entries before the end of the ledger")
	flags.BoolVarP(&follow, "follow", "f", false, "keep printing new entries until interrupted")
	flags.StringVar(&author, "author", "", "show only commands sent by the institution with this reporting `id`")
	flags.StringVar(&filter.Kind, "kind", "", "show only commands of this kind, such as listings or add_key")
	flags.BoolVar(&filter.Refused, "refused", false, "show only commands that the network refused in whole or in part")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if author != "" {
			id, err := risk.ParseID(author)
			if err != nil {
				return usagef("author: %v", err)
			}
			filter.Author = id
		}
		a, err := openAudit(cmd)
		if err != nil {
			return err
		}
		defer a.log.Close()
		if last > 0 {
			signed, err := a.log.Checkpoint(cmd.Context())
			if err != nil {
				return err
			}
			from = signed.Size - min(last, signed.Size)
		}
		return tailLedger(cmd, a, from, follow, filter)
	}
	return cmd
}

func tailLedger(cmd *cobra.Command, a *auditor, from uint64, follow bool, filter audit.Filter) error {
	format, _ := formatOf(cmd)
	out := newRowWriter(cmd)
	err := audit.Tail(cmd.Context(), a.log, from, follow, filter, func(l *audit.Line) error {
		result := "accepted"
		if l.Refusal != "" {
			result = l.Refusal
		}
		row := leafJSON{l.Leaf, l.At.UTC().Format(time.RFC3339Nano), l.Kind, l.Author.String(), l.Command.String(), result, l.Items, l.Outcomes, l.Proposer.String(), l.About, l.Why, l.Sealed}
		if format != "human" {
			return errors.Join(out.write(row), out.flush(follow))
		}
		_, err := fmt.Fprintf(cmd.OutOrStdout(), "%8d  %s  %-14s %s  %s%s\n", l.Leaf, l.At.UTC().Format("2006-01-02 15:04:05.000"), l.Kind, l.Author, result, leafDetails(l))
		return err
	})
	if format == "human" {
		return err
	}
	return errors.Join(err, out.finish(err))
}

// leafDetails returns the subject of a command, the number of items by outcome, and the reason.
func leafDetails(l *audit.Line) string {
	var parts []string
	if l.About != "" {
		parts = append(parts, oneLine(l.About))
	}
	for _, c := range l.Counts() {
		parts = append(parts, fmt.Sprintf("%d %s", c.Items, strings.ReplaceAll(c.Status, "_", " ")))
	}
	text := ""
	if len(parts) > 0 {
		text = ": " + strings.Join(parts, ", ")
	}
	reason := oneLine(l.Why)
	if l.Sealed {
		reason = strings.TrimPrefix(reason+"; "+inLocale("sealed", "已加密"), "; ")
	}
	if reason != "" {
		text += " (" + reason + ")"
	}
	return text
}
