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
	"github.com/risknet/risknet/explain"
	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/risk"
)

// partnerNames finds a partner (another institution of the network) by the names that people use.
type partnerNames struct {
	institutions []string                      // names of the institutions in the network
	directory    func() *risk.InstitutionCodes // codes and other names of institutions; read once, when it is needed
	departures   map[string]string             // suspended or exited, by the name of such an institution
}

func newPartnerNames(ctx context.Context, c *client.Client) (*partnerNames, error) {
	partners, err := c.Partners(ctx)
	names := &partnerNames{departures: map[string]string{}, directory: sync.OnceValue(func() *risk.InstitutionCodes {
		directory, err := c.InstitutionCodes(ctx)
		if err != nil { // institutions can still be found by their names in the network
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

// find returns the name of an institution as the network writes it. The text can be this name in small or capital
// letters, a name or code of the institution in the directory of institution codes, or a part of a name that no other
// institution has. If no institution fits, find returns an empty text.
func (n *partnerNames) find(text string) (string, error) {
	if slices.Contains(n.institutions, text) {
		return text, nil
	}
	wanted := foldInstitutionName(text)
	findMatches := func(isMatch func(name string) bool) (found []string) {
		otherNames := client.OtherInstitutionNames(n.directory(), n.institutions)
		for _, institution := range n.institutions {
			if slices.ContainsFunc(append(otherNames[institution], institution), func(name string) bool { return isMatch(foldInstitutionName(name)) }) {
				found = append(found, institution)
			}
		}
		return found
	}
	found := findMatches(func(name string) bool { return name == wanted })
	if len(found) == 0 && utf8.RuneCountInString(wanted) > 1 {
		found = findMatches(func(name string) bool { return strings.Contains(name, wanted) })
	}
	switch len(found) {
	case 0:
		return "", nil
	case 1:
		return found[0], nil
	}
	return "", bilingual.Errorf("有 %[2]d 家机构的名称包含 %[1]q，请写明是哪一家，例如 %[3]s 或 %[4]s", "partner: %q is in the names of %d institutions; name one of them, such as %s or %s", text, len(found), found[0], found[1])
}

// noteDeparture warns if an institution is suspended or has left, so that nobody waits for its answer in vain. It warns
// only once of each institution.
func (n *partnerNames) noteDeparture(cmd *cobra.Command, institution string) {
	if stage := n.departures[institution]; stage != "" {
		text := explain.Departure(oneLine(institution), stage)
		note(cmd, "%s", inLocale("warning: "+text.String(), "注意："+text.Chinese()))
		delete(n.departures, institution)
	}
}

// unknownError returns the error for a text that fits no institution.
func (n *partnerNames) unknownError(text string) error {
	const maxNames = 20
	return bilingual.Errorf("没有名为 %q 的其他机构；可选择的机构：%s", "partner: no other institution here is called %q; these have a node: %s", text, cmp.Or(strings.Join(n.institutions[:min(len(n.institutions), maxNames)], ", "), "none"))
}

// foldInstitutionName returns a name without differences of capital letters, width and outer spaces.
func foldInstitutionName(name string) string {
	return strings.ToLower(strings.TrimSpace(norm.NFKC.String(name)))
}

// findPartner returns the name of an institution as the network writes it; see [partnerNames.find]. If the text fits no
// institution, findPartner returns the text unchanged, and the node will return an error. findPartner warns if the
// institution is suspended or has left.
func findPartner(cmd *cobra.Command, c *client.Client, text string) (string, error) {
	names, err := newPartnerNames(cmd.Context(), c)
	if err != nil {
		return "", err
	}
	name, err := names.find(text)
	names.noteDeparture(cmd, name)
	return cmp.Or(name, text), err
}

// findListedPartner returns the name of the institution whose holds or order warnings the user wants to
// list. If the network has no institution with this name, but there are holds or warnings with it,
// the institution has left the network, and findListedPartner still returns the name. Without such
// holds or warnings, findListedPartner returns an error.
func findListedPartner(ctx context.Context, c *client.Client, name string, hasAny func() (bool, error)) (string, error) {
	if name == "" {
		return "", nil
	}
	names, err := newPartnerNames(ctx, c)
	if err != nil {
		return "", err
	}
	if found, err := names.find(name); found != "" || err != nil {
		return found, err
	}
	if exists, err := hasAny(); exists || err != nil {
		return name, err
	}
	return "", names.unknownError(name)
}
