package main

import (
	"cmp"
	"fmt"
	"io"
	"slices"
	"strings"
	"time"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/backup"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/node"
	"github.com/risknet/risknet/risk"
)

// backupJSON is the output of "node backup", "node restore" and "node clean".
type backupJSON struct {
	File       string `json:"file"`
	Network    string `json:"network"`
	Size       uint64 `json:"size"`        // number of ledger entries (leaves)
	Root       string `json:"root"`        // hash of the ledger; empty if only own data were restored
	Index      uint64 `json:"index"`       // position in the Raft log
	LedgerFrom uint64 `json:"ledger_from"` // first ledger entry in the backup
	Listings   uint64 `json:"listings"`
	Bytes      int64  `json:"bytes"` // of the shared state

	OwnData  *ownDataJSON `json:"own_data,omitempty"`
	Lacks    string       `json:"lacks,omitempty"`
	LockAway []string     `json:"lock_away,omitempty"` // files that are in no backup

	root  risk.Hash
	lacks i18n.Text // the same as Lacks, for a person
}

type ownDataJSON struct {
	Institution string        `json:"institution"`
	Node        string        `json:"node"`
	MadeAt      string        `json:"made_at"`
	Bytes       int64         `json:"bytes"`
	Added       *addedJSON    `json:"added,omitempty"` // only for a new backup in a folder
	Kinds       []ownKindJSON `json:"kinds"`
}

// addedJSON is the cost of the own data that a folder did not have.
type addedJSON struct {
	Bytes   int64   `json:"bytes"`
	Seconds float64 `json:"seconds"`
}

type ownKindJSON struct {
	Kind  string `json:"kind"`
	Count *int64 `json:"count,omitempty"` // nil if the kind cannot count its records
	Bytes int64  `json:"bytes"`
}

// filesToLockAway lists what a new machine needs besides a backup.
var filesToLockAway = []string{
	"node.yaml", "token.keys", "log.key", "tls.key", "tls.pem", "ca.pem", "the file of tls.programs",
	"founding.bin and founding.bin.done of the first node", "each profile with its keys and its outbox",
	"ca.key and the hub keys at the hub",
}

func newBackupJSON(file string, info *node.BackupInfo) backupJSON {
	return backupJSON{
		File: file, Network: info.Network.String(), Size: info.Size, Root: info.Root.String(), Index: info.Index,
		LedgerFrom: info.LedgerFrom, Listings: info.Listings, Bytes: info.Bytes, root: info.Root,
	}
}

// recentLoss is how long after an acknowledged loss a folder usually still has a backup from before it.
const recentLoss = 7 * 24 * time.Hour

// setOwnData describes a backup's own data. m is nil if it has none.
func (b *backupJSON) setOwnData(m *backup.Manifest) {
	if m == nil {
		b.setLacks(i18n.Textf("all own data, such as exceptions, escrows, holds and warnings, the inbox, watched merchants, drafts, closed days, stored answers, alerts and habits"))
		return
	}
	own := &ownDataJSON{Institution: m.Institution, Node: m.Node, MadeAt: apiv1.FormatMillis(m.MadeAtMs)}
	for _, kind := range m.Kinds {
		own.Bytes += kind.Bytes()
		if kind.IsAuxiliary {
			continue
		}
		row := ownKindJSON{Kind: kind.Name, Bytes: kind.Bytes()}
		if kind.Count >= 0 {
			row.Count = &kind.Count
		}
		own.Kinds = append(own.Kinds, row)
	}
	slices.SortFunc(own.Kinds, func(a, b ownKindJSON) int { return cmp.Compare(a.Kind, b.Kind) })
	b.OwnData, b.Lacks = own, ""
	if m.LostAtMs != 0 && (m.IsLossOpen || m.MadeAtMs-m.LostAtMs < recentLoss.Milliseconds()) {
		b.setLacks(i18n.Textf("what the node had lost at %s; an older backup may have it", apiv1.FormatMillis(m.LostAtMs)))
	}
}

// emit prints the summary of a backup. verb is the start of the first line, such as "saved".
func (b backupJSON) emit(cmd *cobra.Command, verb string) error {
	return cli.Emit(cmd, b, func(w io.Writer) {
		if b.Root == "" {
			cli.Printf(w, "%s: only the own data\n", b.heading(verb))
		} else {
			cli.Printf(w, "%s: %s listings, ledger size %d, root %s…, first stored leaf %d, %s bytes\n",
				b.heading(verb), cli.FormatCount(b.Listings), b.Size, b.Root[:16], b.LedgerFrom, cli.FormatCount(b.Bytes))
		}
		if b.OwnData != nil {
			b.OwnData.print(w)
		}
		if b.Lacks != "" {
			cli.Printf(w, "it lacks %s\n", b.lacks)
		}
		if len(b.LockAway) > 0 {
			cli.Printf(w, "keys are not in it; lock away %s\n", b.lockAwayList())
		}
	})
}

func (own *ownDataJSON) print(w io.Writer) {
	cli.Printf(w, "own data of %s at node %s, as of %s: %s bytes", own.Institution, own.Node, own.MadeAt,
		cli.FormatCount(own.Bytes))
	if own.Added != nil {
		cli.Printf(w, ", of which %s are new (%.2f s)", cli.FormatCount(own.Added.Bytes), own.Added.Seconds)
	}
	fmt.Fprintln(w)
	var empty []string
	for _, kind := range own.Kinds {
		count := "–"
		if kind.Count != nil {
			count = cli.FormatCount(*kind.Count)
		}
		if kind.Bytes == 0 {
			empty = append(empty, kind.Kind)
		} else {
			cli.Printf(w, "  %-18s %11s %15s bytes\n", kind.Kind, count, cli.FormatCount(kind.Bytes))
		}
	}
	if len(empty) > 0 {
		cli.Printf(w, "  empty: %s\n", strings.Join(empty, ", "))
	}
}

// setLacks describes the data that is missing from the backup.
func (b *backupJSON) setLacks(text i18n.Text) { b.Lacks, b.lacks = text.String(), text }

// heading returns the first line of the output. The verb is saved, verified, restored or rewrote.
func (b *backupJSON) heading(verb string) string {
	switch verb {
	case "saved":
		return cli.Tr("{backup}saved %s", b.File)
	case "verified":
		return cli.Tr("{backup}verified %s", b.File)
	case "restored":
		return cli.Tr("{backup}restored %s", b.File)
	}
	return cli.Tr("{backup}rewrote %s", b.File)
}

func (b *backupJSON) lockAwayList() (list i18n.List) {
	for _, file := range b.LockAway {
		if isDescription := strings.Contains(file, " "); isDescription {
			file = cli.Tr(file)
		}
		list = append(list, file)
	}
	return list
}
