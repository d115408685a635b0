package institution

import (
	"encoding/csv"
	"fmt"
	"io"
	"os"
	"strings"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/sys/wallclock"
	"github.com/risknet/risknet/risk"
)

func newInstitutionCodeCommand() *cobra.Command {
	return cli.NewCommandGroup("code", "Manage the directory of bank and acquirer codes that are used in identifiers",
		cli.WithDraftFlag(newCodeAddCommand()),
		cli.WithDraftFlag(newCodeRetireCommand()),
		newCodeListCommand(),
		cli.WithDraftFlag(newCodeCloseCommand()),
	)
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
		out.Names = append(out.Names, institutionNameJSON{name.Name, cli.TimeText(name.RetiredAt)})
	}
	return out
}

func printNoInstitutionCodes(w io.Writer) {
	cli.Printf(w, "there are no codes yet; the hub can add them with \"risknet institution code add\"\n")
}

func emitInstitutionCodes(cmd *cobra.Command, out institutionCodesJSON) error {
	var rows []table.Row
	for _, institution := range out.Institutions {
		var otherNames []string
		for _, name := range institution.Names[1:] {
			otherNames = append(otherNames, name.Name+retiredText(name))
		}
		rows = append(rows, table.Row{
			institution.Code + retiredText(institution.Names[0]),
			strings.Join(otherNames, ", "),
			strings.Join(institution.Kinds, ", "),
		})
	}
	return cli.Emit(cmd, out, func(w io.Writer) {
		if len(rows) > 0 {
			cli.PrintTable(w, table.Row{
				cli.Tr("{institution column}code"),
				cli.Tr("{institution column}other names"),
				cli.Tr("{institution column}kinds"),
			}, rows)
		}
		switch {
		case out.Version == 0:
			printNoInstitutionCodes(w)
		case out.Closed:
			fmt.Fprintln(w, cli.Tr("the directory is closed: imports reject unknown codes"))
		default:
			fmt.Fprintln(w, cli.Tr("the directory is open: imports warn about unknown codes"))
		}
	})
}

func retiredText(name institutionNameJSON) string {
	if name.RetiredAt == "" {
		return ""
	}
	return cli.Tr("{institution code} (retired)")
}

func newCodeListCommand() *cobra.Command {
	return &cobra.Command{
		Use:   "list",
		Short: "List the codes and names of institutions",
		Long: `Lists the network's directory of institution codes. The directory records which codes and names
mean the same acquirer, bank or wallet operator.

Identifiers of merchants, terminals, stores, accounts and wallets begin with such a code or name,
for example 48021000 in the merchant 48021000/880000. You can use any of an institution's codes or
names in a check, and get the same listings. These codes are unrelated to reporter ids.

JSON: {"version","closed","institutions":[{"code","kinds","names":[{"name","retired_at"}]}]}.`,
		Example: "  risknet institution code list",
		Args:    cobra.NoArgs,
		RunE: func(cmd *cobra.Command, _ []string) error {
			return cli.WithNode(cmd, func(c *client.Client) error {
				directory, err := c.InstitutionCodes(cmd.Context())
				if err != nil {
					return err
				}
				out := institutionCodesJSON{
					Version:      directory.Version,
					Closed:       directory.Closed,
					Institutions: []institutionCodeJSON{},
				}
				for i := range directory.List {
					out.Institutions = append(out.Institutions, newInstitutionCodeJSON(&directory.List[i]))
				}
				if len(directory.List) == 0 && !directory.Closed {
					return cli.Emit(cmd, out, printNoInstitutionCodes)
				}
				return emitInstitutionCodes(cmd, out)
			})
		},
	}
}

// changeInstitutionCodes applies edit to the directory of institution codes, sends the change, and
// prints the entries that edit returns.
func changeInstitutionCodes(cmd *cobra.Command, edit func(*admin.CodesChange) ([]institutionCodeJSON, error)) error {
	return cli.WithAuthor(cmd, func(c *client.Client, signer *client.Author) error {
		directory, err := c.InstitutionCodes(cmd.Context())
		if err != nil {
			return err
		}
		network, err := c.Network(cmd.Context())
		if err != nil {
			return err
		}
		change := admin.NewCodesChange(directory)
		change.OmitsMarks = network.Protocol < risk.FirstProtocolWithFormerTokens
		changedEntries, err := edit(change)
		if err != nil {
			return problem.Usage.Wrap(err)
		}
		receipt, err := change.Send(cmd.Context(), signer)
		if err != nil {
			return err
		}
		out := institutionCodesJSON{
			Version:      change.After.Version,
			Closed:       change.After.Closed,
			Institutions: changedEntries,
		}
		if receipt != nil {
			out.Size = receipt.Leaf + 1
		}
		return emitInstitutionCodes(cmd, out)
	})
}

const codeAddHelp = `Adds an institution to the network's directory of institution codes, or adds more names to an
existing entry. CODE is the institution's main code. Each NAME is another code or name for the same
institution, and may be in any language. A check then treats all of them alike: for example, a
check of the merchant jialian/880000 also finds a listing of 48021000/880000.

Only the hub can change the directory. A change must be signed with the required number of hub keys
(usually two).

You do not need to add a bank's branches. A three-digit bank code such as 102 covers all Chinese
branch numbers (CNAPS numbers) that begin with it. An eight-character BIC covers all its branch
BICs, including the form that ends in XXX. The command rejects a code that many banks share, such as
313 for all city commercial banks. For such a bank, add its BIC and the full CNAPS numbers of its
branches.

To add many institutions, pass a CSV file with --file. Each line has one institution: first its
code, then its other names. The file must not have a header line.`

func newCodeAddCommand() *cobra.Command {
	cmd := &cobra.Command{
		Use:   "add CODE [NAME …]",
		Short: "Add an institution's code to the directory, or add other names for it",
		Long:  codeAddHelp,
		Example: "  risknet --profile hub.yaml institution code add 48021000 jialian 嘉联 --kind merchant,terminal,store\n" +
			"  risknet --profile hub.yaml institution code add 102 ICBKCNBJ 工商银行 --kind account\n" +
			"  risknet --profile hub.yaml institution code add 48021000 --replaces 48020000\n" +
			"  risknet --profile hub.yaml institution code add --file banks.csv --kind account",
	}
	kindNames := cmd.Flags().StringSlice("kind", nil, "kinds of identifier that begin with this code: merchant, terminal, store, account (which includes wallets); required for a new institution")
	file := cmd.Flags().String("file", "", "read the institutions from this CSV `file`")
	replaces := cmd.Flags().String("replaces", "",
		"after a merger or a change of code: move this old `code` and all its names to CODE")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		var kinds risk.KindSet
		for _, name := range *kindNames {
			kind, err := risk.ParseKind(name)
			if kind == risk.KindWallet {
				kind = risk.KindAccount // a wallet is an account at its operator
			}
			if err != nil || !risk.KindsWithCodes.Has(kind) {
				return cli.Usagef("kind: identifiers of the kind %q contain no institution code; use merchant, terminal, store or account", name)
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
			return cli.Usagef("code: missing, or combined with --file; either pass an institution's code and names as arguments, or use --file")
		}
		return changeInstitutionCodes(cmd, func(change *admin.CodesChange) (changedEntries []institutionCodeJSON, err error) {
			for _, names := range records {
				if *replaces != "" {
					if err := change.MoveToSuccessor(*replaces, names[0]); err != nil {
						return nil, err
					}
					if change.OmitsMarks {
						cli.Note(cmd, "identifiers with the code %s get new tokens, so their velocity counters start from zero; ask the institutions to repeat risknet inbox watch and to run risknet escrow rekey for these identifiers", *replaces)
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
		return nil, problem.Errorf("file: %w", err)
	}
	defer file.Close()
	reader := csv.NewReader(file)
	reader.FieldsPerRecord, reader.TrimLeadingSpace = -1, true
	records, err := reader.ReadAll()
	if err != nil {
		return nil, problem.Errorf("file: %s: %w; write one institution per line, with commas between its names", path, err)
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
	cmd := &cobra.Command{
		Use:   "retire NAME …",
		Short: "Mark codes or names as no longer in use",
		Long: `Marks codes or names in the directory of institution codes as no longer in use. If an imported
record uses a retired name, the import prints a warning and lists the record under the
institution's main code. Checks still find older listings that use the retired name. To use a name
again, add it with "risknet institution code add".

Retiring an institution's main code retires the whole institution. If the directory is closed (see
"risknet institution code close"), imports then reject all codes and names of that institution.

If a name was added to an institution by mistake, remove it with --wrong. Checks then no longer
treat the name as meaning that institution. Listings that were already reported with the wrong name
are not corrected: they keep that institution's main code until their reporters lift them.`,
		Example: "  risknet --profile hub.yaml institution code retire 嘉联支付\n" +
			"  risknet --profile hub.yaml institution code retire --wrong jialan --yes",
		Args: cobra.MinimumNArgs(1),
	}
	isWrong := cmd.Flags().Bool("wrong", false, "remove the names instead of retiring them, because they were added by mistake")
	yes := cmd.Flags().Bool("yes", false, "with --wrong: do not ask for confirmation")
	cmd.RunE = func(cmd *cobra.Command, args []string) error {
		if *isWrong {
			err := cli.Confirm(cmd, *yes, "This removes %s from the directory. Checks will no longer match a removed name to its institution. Continue?",
				strings.Join(args, ", "))
			if err != nil {
				return err
			}
		}
		now := wallclock.Now().UnixMilli()
		return changeInstitutionCodes(cmd, func(change *admin.CodesChange) (changedEntries []institutionCodeJSON, err error) {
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
	cmd := &cobra.Command{
		Use:   "close",
		Short: "Make imports reject codes that are not in the directory",
		Long: `Closes the directory of institution codes. Do this once it contains every code in use.

While the directory is open, an import only warns about a record with an unknown code. Once the
directory is closed, the import rejects the record and suggests the most similar known code. Checks
with unknown codes are still processed. To reopen the directory, pass --undo.`,
		Example: "  risknet --profile hub.yaml institution code close --yes",
		Args:    cobra.NoArgs,
	}
	undo := cmd.Flags().Bool("undo", false, "reopen the directory")
	yes := cmd.Flags().Bool("yes", false, "do not ask for confirmation")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		if !*undo {
			err := cli.Confirm(cmd, *yes,
				"Every institution's imports will reject records with unknown codes. Close the directory?")
			if err != nil {
				return err
			}
		}
		return changeInstitutionCodes(cmd, func(change *admin.CodesChange) ([]institutionCodeJSON, error) {
			if len(change.After.List) == 0 && !*undo {
				return nil, problem.Errorf("code: the directory is empty; add the institution codes before closing it")
			}
			change.After.Closed = !*undo
			return []institutionCodeJSON{}, nil
		})
	}
	return cmd
}
