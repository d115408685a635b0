package main

import (
	"cmp"
	"context"
	"slices"
	"strings"
	"sync"
	"unicode/utf8"

	"github.com/spf13/cobra"
	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// partnerNames resolves user input to the name of a partner, that is, another institution in the
// network.
type partnerNames struct {
	institutions []string                      // names of the institutions in the network
	directory    func() *risk.InstitutionCodes // aliases and codes; loaded on first use
	departures   map[string]string             // "suspended" or "exited", by institution
}

func newPartnerNames(ctx context.Context, c *client.Client) (*partnerNames, error) {
	partners, err := c.Partners(ctx)
	names := &partnerNames{departures: map[string]string{}, directory: sync.OnceValue(func() *risk.InstitutionCodes {
		directory, err := c.InstitutionCodes(ctx)
		if err != nil { // fall back to the names in the network
			return &risk.InstitutionCodes{}
		}
		return directory
	})}
	for _, p := range partners {
		names.institutions = append(names.institutions, p.Institution)
		names.departures[p.Institution] = p.Departure
	}
	return names, err
}

// find returns the canonical name of the institution that text refers to, or "" if there is none.
// The text may be the name, an alias or a code, in any letter case. It may also be a substring that
// matches only one institution.
func (n *partnerNames) find(text string) (string, error) {
	if slices.Contains(n.institutions, text) {
		return text, nil
	}
	folded := foldInstitutionName(text)
	findMatches := func(isMatch func(name string) bool) (matches []string) {
		otherNames := client.OtherInstitutionNames(n.directory(), n.institutions)
		for _, institution := range n.institutions {
			if slices.ContainsFunc(append(otherNames[institution], institution), func(name string) bool { return isMatch(foldInstitutionName(name)) }) {
				matches = append(matches, institution)
			}
		}
		return matches
	}
	matches := findMatches(func(name string) bool { return name == folded })
	if len(matches) == 0 && utf8.RuneCountInString(folded) > 1 {
		matches = findMatches(func(name string) bool { return strings.Contains(name, folded) })
	}
	switch len(matches) {
	case 0:
		return "", nil
	case 1:
		return matches[0], nil
	}
	return "", problem.Errorf("partner: %q matches %d institutions; use a full name, such as %s or %s", text, len(matches), matches[0], matches[1])
}

// warnIfPartnerLeft warns that a suspended or departed institution may never answer. It warns only
// once per institution.
func (n *partnerNames) warnIfPartnerLeft(cmd *cobra.Command, institution string) {
	if stage := n.departures[institution]; stage != "" {
		text := explain.DepartureWarning(cli.OneLine(institution), stage)
		cli.Note(cmd, "warning: %s", text)
		delete(n.departures, institution)
	}
}

// unknownError returns the error for a name that matches no institution.
func (n *partnerNames) unknownError(text string) error {
	const maxNames = 20
	if len(n.institutions) == 0 {
		return problem.Errorf("partner: no other institution here is called %q; institutions with a node: none", text)
	}
	names := strings.Join(n.institutions[:min(len(n.institutions), maxNames)], ", ")
	return problem.Errorf("partner: no other institution here is called %q; institutions with a node: %s", text, names)
}

// foldInstitutionName normalizes letter case, character width and surrounding spaces.
func foldInstitutionName(name string) string {
	return strings.ToLower(strings.TrimSpace(norm.NFKC.String(name)))
}

// findPartner returns an institution's canonical name; see [partnerNames.find]. Unmatched text is
// returned unchanged for the node to reject. findPartner warns if the institution is suspended or
// has left.
func findPartner(cmd *cobra.Command, c *client.Client, text string) (string, error) {
	names, err := newPartnerNames(cmd.Context(), c)
	if err != nil {
		return "", err
	}
	name, err := names.find(text)
	names.warnIfPartnerLeft(cmd, name)
	return cmp.Or(name, text), err
}

// resolvePartnerFilter resolves the --partner flag of a list command. An unknown name is accepted
// if hasRecords finds records for it, because the institution may have left the network.
func resolvePartnerFilter(ctx context.Context, c *client.Client, name string, hasRecords func() (bool, error)) (string, error) {
	if name == "" {
		return "", nil
	}
	names, err := newPartnerNames(ctx, c)
	if err != nil {
		return "", err
	}
	if canonical, err := names.find(name); canonical != "" || err != nil {
		return canonical, err
	}
	if exists, err := hasRecords(); exists || err != nil {
		return name, err
	}
	return "", names.unknownError(name)
}
