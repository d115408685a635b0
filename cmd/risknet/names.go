package main

import (
	"cmp"
	"io"
	"os"
	"regexp"
	"slices"

	"github.com/jedib0t/go-pretty/v6/table"
	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/node"
)

// namesByReporterID maps reporting ids, the pseudonyms of institutions, to their real names. Only the hub
// and the auditor know the names; see [client.NamedCommitmentOpening]. Members see
// labels such as "institution C" instead.
type namesByReporterID map[string]string

func reporterNames(cmd *cobra.Command, c *client.Client) (namesByReporterID, error) {
	if role := c.Profile().Role(); role != node.RoleHub && role != node.RoleAuditor {
		return nil, nil
	}
	institutionNames, err := client.LoadOpenings(institutionNamesFile(cmd)) // real names and their salts
	if err != nil || len(institutionNames) == 0 {
		return nil, err
	}
	institutions, err := c.Institutions(cmd.Context())
	names := namesByReporterID{}
	for _, institution := range institutions {
		if name := client.InstitutionName(institutionNames, institution); name != "" {
			names[institution.Reporter] = name
		}
	}
	return names, err
}

// labels maps each reporting id to the label shown in tables. As in the console, that is the name
// if known, and otherwise a placeholder such as "institution C".
func (n namesByReporterID) labels(institutions []*apiv1.Institution, profile *client.Profile) map[string]string {
	labels := map[string]string{}
	for reporter, letters := range client.InstitutionLetters(institutions) {
		labels[reporter] = cmp.Or(n[reporter], tr("{label}institution %s", letters))
	}
	labels[profile.Reporter] = cmp.Or(profile.Institution, labels[profile.Reporter])
	return labels
}

// addLabels sets the reporter's label on each listing.
func (n namesByReporterID) addLabels(cmd *cobra.Command, c *client.Client, lists ...[]listingJSON) {
	if format, _ := formatOf(cmd); format != "human" {
		return
	}
	institutions, err := c.Institutions(cmd.Context())
	if err != nil {
		note(cmd, "failed to load reporter names: %v", err)
	}
	labels := n.labels(institutions, c.Profile())
	for _, list := range lists {
		for i := range list {
			list[i].label = labels[list[i].Reporter]
		}
	}
}

// reporterLabelPattern matches a placeholder label such as "institution C".
var reporterLabelPattern = regexp.MustCompile(`^(?:institution|机构) *([A-Z]+)$`)

// findReporterByLetters returns the reporting id behind the letters of a placeholder label.
func findReporterByLetters(cmd *cobra.Command, c *client.Client, wantLetters string) (string, error) {
	institutions, err := c.Institutions(cmd.Context())
	if err != nil {
		return "", err
	}
	for reporter, letters := range client.InstitutionLetters(institutions) {
		if letters == wantLetters {
			return reporter, nil
		}
	}
	return "", usagef("reporter: institution %s was not found; see risknet institution list", wantLetters)
}

// toListingJSON converts l to its output form, with the reporter's name if that is known.
func (n namesByReporterID) toListingJSON(l *apiv1.Listing) listingJSON {
	out := listingOf(l)
	out.Name = n[l.Reporter]
	return out
}

// addReporterNames adds the name of the reporter to the text of each reason, if the name is known.
func addReporterNames(cmd *cobra.Command, c *client.Client, reasons []*apiv1.Reason) {
	names, err := reporterNames(cmd, c)
	if err != nil {
		note(cmd, "failed to load reporter names: %v", err)
	}
	for _, r := range reasons {
		if name := names[r.Reporter]; name != "" {
			text := i18n.Textf(" (reported by %s)", oneLine(name))
			r.Text += text.String()
			r.TextZh += text.Chinese()
		}
	}
}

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
		file := cmp.Or(file, institutionNamesFile(cmd))
		if _, err := os.Stat(file); err != nil {
			return problem.Errorf("openings: %w; the hub maintains this file and shares it with the auditor", err)
		}
		institutionNames, err := client.LoadOpenings(file)
		if err != nil {
			return err
		}
		return withNode(cmd, func(c *client.Client) error {
			institutions, err := c.Institutions(cmd.Context())
			if err != nil {
				return err
			}
			out, rows := []nameJSON{}, []table.Row{}
			for _, institution := range institutions {
				row := nameJSON{institution.Reporter, client.InstitutionName(institutionNames, institution), institution.Role, institution.Stage}
				out, rows = append(out, row), append(rows, table.Row{row.Reporter, row.Name, glossedInstitutionRoles.inLocale(row.Role), glossedStages.inLocale(row.Stage)})
			}
			header := append(columns("reporter"), tr("{institution}name"), tr("{institution}role"), tr("{institution}stage"))
			if err := emit(cmd, out, func(w io.Writer) { printTable(w, header, rows) }); err != nil {
				return err
			}
			for _, nameEntry := range institutionNames {
				isKnown := slices.ContainsFunc(institutions, func(institution *apiv1.Institution) bool { return institution.Reporter == nameEntry.Reporter.String() })
				if !isKnown { // the institution's admission may still await signatures
					note(cmd, "institution %s (%s, according to the file) is not in the ledger yet", nameEntry.Reporter, oneLine(nameEntry.Name))
					continue
				}
				if !slices.ContainsFunc(institutions, nameEntry.Matches) {
					return problem.Errorf("openings: %s says that %s is %q, but that name does not match its hash in the ledger; ask the hub", file, nameEntry.Reporter, oneLine(nameEntry.Name))
				}
			}
			return nil
		})
	}
	return cmd
}
