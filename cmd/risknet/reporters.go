package main

import (
	"path/filepath"
	"slices"

	"github.com/spf13/cobra"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

// findReporterIDs returns the reporting ids of the institutions that applied to join under the
// given name. A reporting id is an institution's pseudonym in the ledger. The names come from the
// file openings.txt next to the profile. isKnown reports whether that file contains the name.
func findReporterIDs(cmd *cobra.Command, c *client.Client, name string) (ids []string, isKnown bool, err error) {
	profile, _ := cmd.Flags().GetString("profile")
	institutionNames, err := client.LoadOpenings(filepath.Join(filepath.Dir(profile), "openings.txt"))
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

// reporterIfKnown returns an institution's reporting id, or "" if it is unknown or ambiguous.
// Callers treat the id as optional.
func reporterIfKnown(cmd *cobra.Command, c *client.Client, institution string) (string, error) {
	if p := c.Profile(); institution == p.Institution {
		return p.Reporter, nil
	}
	ids, _, err := findReporterIDs(cmd, c, institution)
	if len(ids) != 1 {
		return "", err
	}
	return ids[0], err
}

// reporterOfNode returns the reporting id of the institution that runs the client's node, or "" if
// it is unknown.
func reporterOfNode(cmd *cobra.Command, c *client.Client) (string, error) {
	network, err := c.Network(cmd.Context())
	if err != nil {
		return "", err
	}
	for _, n := range network.Nodes {
		if n.Api == c.Endpoint() {
			return reporterIfKnown(cmd, c, n.Institution)
		}
	}
	return "", nil
}

// missingReporterWarnings returns a warning for each node whose configuration lacks its
// institution's reporting id.
func missingReporterWarnings(nodes []*apiv1.StatusRow) (warnings []string) {
	for _, r := range nodes {
		if r.ReporterMissing {
			warnings = append(warnings, tr("warning: %s (%s) does not know its institution's reporting id: its answers are marked as binding, even if the institution is not live yet or is suspended; set `reporter` in node.yaml and restart the node", r.Name, r.Institution))
		}
	}
	return warnings
}
