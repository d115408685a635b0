package main

import (
	"encoding/csv"
	"errors"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/wallclock"
	"github.com/risknet/risknet/risk"
)

func newInstitutionCodeCommand() *cobra.Command {
	return newNoun("code", "Manage the codes and names of institutions",
		withDraft(newCodeAddCommand()), withDraft(newCodeRetireCommand()), newCodeListCommand(), withDraft(newCodeCloseCommand()))
}

type institutionCodesJSON struct {
	Version      uint32                `json:"version"`
	Closed       bool                  `json:"closed"`
	Institutions []institutionCodeJSON `json:"institutions"`
	Size         uint64                `json:"size,omitempty"` // ledger size after the change
}

type institutionCodeJSON struct {
	Code  string                `json:"code"`
	Kinds []string              `json:"kinds"`
	Names []institutionNameJSON `json:"names"`
}

type institutionNameJSON struct {
	Name      string `json:"name"`
	RetiredAt string `json:"retired_at,omitempty"`
}

func newInstitutionCodeJSON(institution *risk.InstitutionCodeEntry) institutionCodeJSON {
	out := institutionCodeJSON{Code: institution.Code(), Kinds: []string{}}
	for _, kind := range risk.AllKinds() {
		if institution.Kinds.Has(kind) {
			out.Kinds = append(out.Kinds, kind.String())
		}
	}
	for _, name := range institution.Names {
		out.Names = append(out.Names, institutionNameJSON{name.Name, timeText(name.RetiredAt)})
	}
	return out
}

const noCodesMessage = "there are no codes yet; the hub adds them with institution code add"

func emitInstitutionCodes(cmd *cobra.Command, out institutionCodesJSON) error {
	var rows []table.Row
	for _, institution := range out.Institutions {
		var otherNames []string
		for _, name := range institution.Names[1:] {
			otherNames = append(otherNames, name.Name+retiredText(name))
		}
		rows = append(rows, table.Row{institution.Code + retiredText(institution.Names[0]), strings.Join(otherNames, ", "), strings.Join(institution.Kinds, ", ")})
	}
	return emit(cmd, out, func(w io.Writer) {
		if len(rows) > 0 {
			printTable(w, table.Row{"code", "other names", "kinds"}, rows)
		}
		switch {
		case out.Version == 0:
			fmt.Fprintln(w, noCodesMessage)
		case out.Closed:
			fmt.Fprintln(w, "the directory is closed: imports refuse other codes")
		default:
			fmt.Fprintln(w, "the directory is open: imports warn of other codes")
		}
	})
}

func retiredText(name institutionNameJSON) string {
	if name.RetiredAt == "" {
		return ""
	}
	return " (retired)"
}

func newCodeListCommand() *cobra.Command {
	return &cobra.Command{Use: "list", Short: "List the codes and names of institutions",
		Long: `Lists the directory of codes and names of institutions. In an identifier, they are the part before
the slash of a merchant, terminal or store, the bank of an account, or the operator of a wallet.
Checks find an identifier by each name of its institution. Reporting ids are not in the directory.

JSON: {"version","closed","institutions":[{"code","kinds","names":[{"name","retired_at"}]}]}.`,
		Example: "  risknet institution code list", Args: cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return withNode(cmd, func(c *client.Client) error {
				directory, err := c.InstitutionCodes(cmd.Context())
				if err != nil {
					return err
				}
				out := institutionCodesJSON{Version: directory.Version, Closed: directory.Closed, Institutions: []institutionCodeJSON{}}
				for i := range directory.List {
					out.Institutions = append(out.Institutions, newInstitutionCodeJSON(&directory.List[i]))
				}
				if len(directory.List) == 0 && !directory.Closed {
					return emit(cmd, out, func(w io.Writer) { fmt.Fprintln(w, noCodesMessage) })
				}
				return emitInstitutionCodes(cmd, out)
			})
		}}
}

// changeInstitutionCodes applies edit to the directory of institution codes, sends the change, and
// prints the entries that edit returns.
func changeInstitutionCodes(cmd *cobra.Command, edit func(*client.CodesChange) ([]institutionCodeJSON, error)) error {
	return withAuthor(cmd, func(c *client.Client, signer *client.Author) error {
		directory, err := c.InstitutionCodes(cmd.Context())
		if err != nil {
			return err
		}
		change := client.NewCodesChange(directory)
		changedEntries, err := edit(change)
		if err != nil {
			return usageError{err}
		}
		receipt, err := change.Send(cmd.Context(), signer)
		if err != nil {
			return err
		}
		out := institutionCodesJSON{Version: change.After.Version, Closed: change.After.Closed, Institutions: changedEntries}
		if receipt != nil {
			out.Size = receipt.Leaf + 1
		}
		return emitInstitutionCodes(cmd, out)
	})
}

func newCodeAddCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "add CODE [NAME …]", Short: "Add an institution's code, or more names of it",
		Long: `Adds an institution's code with its other codes and names, in any script, or more names
of an institution that is in the directory. If a merchant is listed with one of these
names, checks then find it by each of them. Only the hub can do this, and it needs the same
signatures as for activating a rule set.

A bank's clearing number also stands for the CNAPS numbers of all its branches, and a
BIC for those of its branches, with or without XXX. Numbers such as 313 are refused,
because they stand for all city commercial banks. Add such a bank by its BIC and its
full CNAPS numbers.

A file has one institution on each line, without a title line: its code and its other
names, separated by commas.`,
		Example: "  risknet --profile hub.yaml institution code add 48021000 jialian 嘉联 --kind merchant,terminal,store\n" +
			"  risknet --profile hub.yaml institution code add 102 ICBKCNBJ 工商银行 --kind account\n" +
			"  risknet --profile hub.yaml institution code add 48021000 --replaces 48020000\n" +
			"  risknet --profile hub.yaml institution code add --file banks.csv --kind account"}
	kindNames := cmd.Flags().StringSlice("kind", nil, "identifiers with this code: merchant, terminal, store, account (also for wallets); needed for a new institution")
	file := cmd.Flags().String("file", "", "add the institutions in this `file`")
	replaces := cmd.Flags().String("replaces", "", "take over all names of the institution with this `code`, which has merged into this one or has a new code")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		var kinds risk.KindSet
		for _, name := range *kindNames {
			kind, err := risk.ParseKind(name)
			if kind == risk.KindWallet {
				kind = risk.KindAccount // a wallet is an account at its operator
			}
			if err != nil || !risk.KindsWithCodes.Has(kind) {
				return usagef("kind: identifiers of the kind %q contain no institution code; use merchant, terminal, store or account", name)
			}
			kinds |= 1 << kind
		}
		records := [][]string{args}
		if *file != "" {
			var err error
			if records, err = readInstitutionCodes(*file); err != nil {
				return err
			}
		}
		if len(records) == 0 || len(records[0]) == 0 || *file != "" && (len(args) > 0 || *replaces != "") {
			return usagef("code: is missing, or given together with --file; give an institution's code and its other names, or a file of them")
		}
		return changeInstitutionCodes(cmd, func(change *client.CodesChange) (changedEntries []institutionCodeJSON, err error) {
			for _, names := range records {
				if *replaces != "" {
					if err := change.MoveToSuccessor(*replaces, names[0]); err != nil {
						return nil, err
					}
				}
				institution, err := change.Add(kinds, names...)
				if err != nil {
					return nil, err
				}
				changedEntries = append(changedEntries, newInstitutionCodeJSON(institution))
			}
			return changedEntries, nil
		})
	}
	return cmd
}

func readInstitutionCodes(path string) ([][]string, error) {
	file, err := os.Open(path)
	if err != nil {
		return nil, fmt.Errorf("file: %w", err)
	}
	defer file.Close()
	reader := csv.NewReader(file)
	reader.FieldsPerRecord, reader.TrimLeadingSpace = -1, true
	records, err := reader.ReadAll()
	if err != nil {
		return nil, fmt.Errorf("file: %s: %w; write one institution a line, with commas between its names", path, err)
	}
	for i, names := range records {
		for len(names) > 1 && names[len(names)-1] == "" { // spreadsheets pad short lines with empty cells
			names = names[:len(names)-1]
		}
		records[i] = names
	}
	return records, nil
}

func newCodeRetireCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "retire NAME …", Short: "End the use of codes or names",
		Long: `Ends the use of names. Imports then warn of them, and file the listings under the institution's code
instead. If you retire the code itself, the whole institution is retired, and imports refuse all its
names once the directory is closed. Checks still ask for retired names, as long as there may be
listings with them. institution code add brings a name back.

If a name never belonged to its institution, remove it with --wrong. Checks then no longer
treat the two names as one institution. Listings that were reported with this name
meanwhile keep the institution's code, until their reporter lifts them.`,
		Example: "  risknet --profile hub.yaml institution code retire 嘉联支付\n" +
			"  risknet --profile hub.yaml institution code retire --wrong jialan --yes", Args: cobra.MinimumNArgs(1)}
	isWrong := cmd.Flags().Bool("wrong", false, "the name was added by mistake: remove it")
	yes := cmd.Flags().Bool("yes", false, "do not ask before names are removed")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *isWrong {
			if err := confirm(cmd, *yes, "Checks then no longer find listings with %s by the other names, nor the other way round. Remove it?", strings.Join(args, ", ")); err != nil {
				return err
			}
		}
		now := wallclock.Now().UnixMilli()
		return changeInstitutionCodes(cmd, func(change *client.CodesChange) (changedEntries []institutionCodeJSON, err error) {
			for _, name := range args {
				institution := (*risk.InstitutionCodeEntry)(nil)
				if *isWrong {
					institution, err = change.Remove(name)
				} else {
					institution, err = change.Retire(name, now)
				}
				if err != nil {
					return nil, err
				}
				changedEntries = append(changedEntries, newInstitutionCodeJSON(institution))
			}
			return changedEntries, nil
		})
	}
	return cmd
}

func newCodeCloseCommand() *cobra.Command {
	cmd := &cobra.Command{Use: "close", Short: "Make imports refuse codes that are not in the directory",
		Long: `Declares that all codes in use are in the directory. From then on imports refuse records
with other codes, and suggest the nearest code. Until then they only warn. Checks are
answered in both cases. --undo opens the directory again.`,
		Example: "  risknet --profile hub.yaml institution code close --yes", Args: cobra.NoArgs}
	undo := cmd.Flags().Bool("undo", false, "open it again")
	yes := cmd.Flags().Bool("yes", false, "do not ask")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if !*undo {
			if err := confirm(cmd, *yes, "Imports of all institutions then refuse records with other codes. Close the directory?"); err != nil {
				return err
			}
		}
		return changeInstitutionCodes(cmd, func(change *client.CodesChange) ([]institutionCodeJSON, error) {
			if len(change.After.List) == 0 && !*undo {
				return nil, errors.New("code: the directory is empty; add the codes in use first")
			}
			change.After.Closed = !*undo
			return []institutionCodeJSON{}, nil
		})
	}
	return cmd
}
