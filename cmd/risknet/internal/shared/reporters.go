package shared

import (
	"cmp"
	"path/filepath"
	"regexp"
	"slices"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/internal/access/identity"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/risk"
)

// findReporterIDs returns the reporter ids of the institutions that applied to join under the
// given name. A reporter id is an institution's pseudonym in the ledger. The names come from the
// file openings.txt next to the profile. isKnown reports whether that file contains the name.
func findReporterIDs(cmd *cobra.Command, c *client.Client, name string) (ids []string, isKnown bool, err error) {
	profile, _ := cmd.Flags().GetString("profile")
	institutionNames, err := admin.LoadOpenings(filepath.Join(filepath.Dir(profile), "openings.txt"))
	if err != nil {
		return nil, false, err
	}
	institutionNames = slices.DeleteFunc(institutionNames, func(o client.NamedCommitmentOpening) bool { return o.Name != name })
	if len(institutionNames) == 0 {
		return nil, false, nil
	}
	institutions, err := c.Institutions(cmd.Context())
	for _, institution := range institutions {
		if slices.ContainsFunc(institutionNames, func(o client.NamedCommitmentOpening) bool { return o.Matches(institution) }) {
			ids = append(ids, institution.Reporter)
		}
	}
	return ids, true, err
}

// ReporterIfKnown returns an institution's reporter id, or "" if it is unknown or ambiguous.
// Callers treat the id as optional.
func ReporterIfKnown(cmd *cobra.Command, c *client.Client, institution string) (string, error) {
	if p := c.Profile(); institution == p.Institution {
		return p.Reporter, nil
	}
	ids, _, err := findReporterIDs(cmd, c, institution)
	if len(ids) != 1 {
		return "", err
	}
	return ids[0], err
}

// IsKnownInstitution reports whether a name is the profile's own institution, or one that is both in
// openings.txt and in the ledger.
func IsKnownInstitution(cmd *cobra.Command, c *client.Client, name string) (bool, error) {
	if name == c.Profile().Institution {
		return true, nil
	}
	ids, _, err := findReporterIDs(cmd, c, name)
	return len(ids) > 0, err
}

// ReporterOfNode returns the reporter id of the institution that runs the client's node, or "" if
// it is unknown.
func ReporterOfNode(cmd *cobra.Command, c *client.Client) (string, error) {
	network, err := c.Network(cmd.Context())
	if err != nil {
		return "", err
	}
	for _, n := range network.Nodes {
		if n.Api == c.Endpoint() {
			return ReporterIfKnown(cmd, c, n.Institution)
		}
	}
	return "", nil
}

// MissingReporterWarnings returns a warning for each node whose configuration lacks its
// institution's reporter id.
func MissingReporterWarnings(nodes []*apiv1.StatusRow) (warnings []string) {
	for _, r := range nodes {
		if r.ReporterMissing {
			warnings = append(warnings, cli.Tr("warning: %s (%s) does not know its institution's reporter id: its decisions are marked as binding, even if the institution is not live yet or is suspended; set `reporter` in node.yaml and restart the node",
				r.Name, r.Institution))
		}
	}
	return warnings
}

// NamesByReporterID maps reporter ids, the pseudonyms of institutions, to their real names. Only the hub
// and the auditor know the names; see [client.NamedCommitmentOpening]. Members see
// labels such as "institution C" instead.
type NamesByReporterID map[string]string

// Labels maps each reporter id to the label shown in tables. As in the console, that is the name
// if known, and otherwise a placeholder such as "institution C".
func (n NamesByReporterID) Labels(institutions []*apiv1.Institution, profile *client.Profile) map[string]string {
	labels := map[string]string{}
	for reporter, letters := range admin.InstitutionLetters(institutions) {
		labels[reporter] = cmp.Or(n[reporter], cli.Tr("{label}institution %s", letters))
	}
	labels[profile.Reporter] = cmp.Or(profile.Institution, labels[profile.Reporter])
	return labels
}

// AddLabels sets the reporter's label on each listing.
func (n NamesByReporterID) AddLabels(cmd *cobra.Command, c *client.Client, lists ...[]ListingJSON) {
	if format, _ := cli.FormatOf(cmd); format != "human" {
		return
	}
	institutions, err := c.Institutions(cmd.Context())
	if err != nil {
		cli.Note(cmd, "failed to load reporter names: %v", err)
	}
	labels := n.Labels(institutions, c.Profile())
	for _, list := range lists {
		for i := range list {
			list[i].Label = labels[list[i].Reporter]
		}
	}
}

// ToListingJSON converts l to its output form, with the reporter's name if that is known.
func (n NamesByReporterID) ToListingJSON(l *apiv1.Listing) ListingJSON {
	out := listingOf(l)
	out.Name = n[l.Reporter]
	return out
}

func ReporterNames(cmd *cobra.Command, c *client.Client) (NamesByReporterID, error) {
	if role := c.Profile().Role(); role != identity.RoleHub && role != identity.RoleAuditor {
		return nil, nil
	}
	institutionNames, err := admin.LoadOpenings(cli.InstitutionNamesFile(cmd)) // real names and their salts
	if err != nil || len(institutionNames) == 0 {
		return nil, err
	}
	institutions, err := c.Institutions(cmd.Context())
	names := NamesByReporterID{}
	for _, institution := range institutions {
		if name := admin.InstitutionName(institutionNames, institution); name != "" {
			names[institution.Reporter] = name
		}
	}
	return names, err
}

// reporterLabelPattern matches a placeholder label such as "institution C".
var reporterLabelPattern = regexp.MustCompile(`^(?:institution|机构) *([A-Z]+)$`)

// findReporterByLetters returns the reporter id behind the letters of a placeholder label.
func findReporterByLetters(cmd *cobra.Command, c *client.Client, wantLetters string) (string, error) {
	institutions, err := c.Institutions(cmd.Context())
	if err != nil {
		return "", err
	}
	for reporter, letters := range admin.InstitutionLetters(institutions) {
		if letters == wantLetters {
			return reporter, nil
		}
	}
	return "", cli.Usagef("reporter: institution %s was not found; see risknet institution list", wantLetters)
}

// AddReporterNames adds the name of the reporter to the text of each reason, if the name is known.
func AddReporterNames(cmd *cobra.Command, c *client.Client, reasons []*apiv1.Reason) {
	names, err := ReporterNames(cmd, c)
	if err != nil {
		cli.Note(cmd, "failed to load reporter names: %v", err)
	}
	for _, r := range reasons {
		if name := names[r.Reporter]; name != "" {
			withReporter := func(text string) i18n.Text { return i18n.Textf("%s (reported by %s)", text, textform.OneLine(name)) }
			r.Text = withReporter(r.Text).String()
			r.TextZh = withReporter(r.TextZh).Chinese()
		}
	}
}

// ResolveReporterID returns an institution's reporter id. name may be that id, the
// institution's name, or an alias such as "institution C". Names are looked up in the file
// openings.txt and verified against the ledger.
func ResolveReporterID(cmd *cobra.Command, c *client.Client, name string) (string, error) {
	if _, err := risk.ParseID(name); err == nil || name == "" {
		return name, nil
	}
	if p := c.Profile(); name == p.Institution && p.Reporter != "" {
		return p.Reporter, nil
	}
	ids, isKnown, err := findReporterIDs(cmd, c, name)
	switch letters := reporterLabelPattern.FindStringSubmatch(name); {
	case err != nil:
		return "", err
	case !isKnown && letters != nil:
		return findReporterByLetters(cmd, c, letters[1])
	case !isKnown:
		return "", cli.Usagef("reporter: no reporter id was found for %q; use an id from \"risknet institution list\", or, as an auditor, put the hub's openings.txt next to your profile", name)
	case len(ids) != 1:
		return "", problem.Errorf("reporter: %d institutions have the name %q in openings.txt; use a reporter id instead", len(ids), name)
	}
	return ids[0], nil
}
