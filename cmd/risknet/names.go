package main

import (
	"cmp"
	"io"
	"os"
	"slices"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/problem"
)

type nameJSON struct {
	Reporter string `json:"reporter"`
	Name     string `json:"name"`
	Role     string `json:"role"`
	Stage    string `json:"stage"` // stage of admission, from applied to live
}

func newInstitutionNamesCommand() *cobra.Command {
	var file string
	cmd := &cobra.Command{Use: "names", Short: "Show the real name behind each reporting id (hub and auditor only)",
		Long: `Shows the real name behind each reporting id. The ledger stores only a salted hash of each name.
The hub keeps the names in a file, and shares that file only with the auditor. The file has one
line for each institution, in the form "REPORTER SALT NAME".

This command reads the file and verifies each line against the ledger. The file is not sent
anywhere. The exit status is 1 if a name does not match its hash in the ledger.

To see names in the output of other commands too, save the file as openings.txt in the same
directory as your profile.

JSON: [{"reporter","name","role","stage"}]. "name" is empty if the name is not known.`,
		Example: "  risknet --profile hub.yaml institution names\n  risknet --profile auditor.yaml institution names --openings from-the-hub.txt", Args: cobra.NoArgs}
	cmd.Flags().StringVar(&file, "openings", "", "read the names from this `file` (default: openings.txt in the profile's directory)")
	cmd.RunE = func(cmd *cobra.Command, _ []string) error {
		file := cmp.Or(file, cli.InstitutionNamesFile(cmd))
		if _, err := os.Stat(file); err != nil {
			return problem.Errorf("openings: %w; the hub maintains this file and shares it with the auditor", err)
		}
		institutionNames, err := client.LoadOpenings(file)
		if err != nil {
			return err
		}
		return cli.WithNode(cmd, func(c *client.Client) error {
			institutions, err := c.Institutions(cmd.Context())
			if err != nil {
				return err
			}
			out, rows := []nameJSON{}, []table.Row{}
			for _, institution := range institutions {
				row := nameJSON{institution.Reporter, client.InstitutionName(institutionNames, institution), institution.Role, institution.Stage}
				out, rows = append(out, row), append(rows, table.Row{row.Reporter, row.Name, cli.GlossedInstitutionRoles.InLocale(row.Role), cli.GlossedStages.InLocale(row.Stage)})
			}
			header := append(cli.Columns("reporter"), cli.Tr("{institution}name"), cli.Tr("{institution}role"), cli.Tr("{institution}stage"))
			if err := cli.Emit(cmd, out, func(w io.Writer) { cli.PrintTable(w, header, rows) }); err != nil {
				return err
			}
			for _, nameEntry := range institutionNames {
				isKnown := slices.ContainsFunc(institutions, func(institution *apiv1.Institution) bool { return institution.Reporter == nameEntry.Reporter.String() })
				if !isKnown { // the institution's admission may still await signatures
					cli.Note(cmd, "institution %s (%s, according to the file) is not in the ledger yet", nameEntry.Reporter, cli.OneLine(nameEntry.Name))
					continue
				}
				if !slices.ContainsFunc(institutions, nameEntry.Matches) {
					return problem.Errorf("openings: %s says that %s is %q, but that name does not match its hash in the ledger; ask the hub", file, nameEntry.Reporter, cli.OneLine(nameEntry.Name))
				}
			}
			return nil
		})
	}
	return cmd
}
