package console

import (
	"cmp"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

// namesByReporter maps pseudonymous reporter ids to display names.
type namesByReporter map[string]string

// loadNames returns a display name for every institution. The hub and auditors get real names from
// openings.txt. That file maps reporter ids to names. Members see other institutions only under
// fixed pseudonyms, such as "institution B".
func (c *Console) loadNames(pc *pageContext) (namesByReporter, error) {
	institutions, err := c.node.Institutions(pc.Context())
	if err != nil {
		return nil, err
	}
	var openings []client.NamedCommitmentOpening
	if c.institutionNamesPath != "" {
		if openings, err = client.LoadOpenings(c.institutionNamesPath); err != nil {
			return nil, err
		}
	}
	return pc.buildNames(institutions, openings, c.node.Profile()), nil
}

func (l locale) buildNames(institutions []*apiv1.Institution, openings []client.NamedCommitmentOpening, profile *client.Profile) namesByReporter {
	reporterNames, letters := namesByReporter{}, client.InstitutionLetters(institutions)
	for _, institution := range institutions {
		reporterNames[institution.Reporter] = l.translate("institution %s", letters[institution.Reporter])
		if index := slices.IndexFunc(openings, func(o client.NamedCommitmentOpening) bool { return o.Matches(institution) }); index >= 0 {
			reporterNames[institution.Reporter] = openings[index].Name
		}
		if institution.Reporter == profile.Reporter {
			reporterNames[institution.Reporter] = cmp.Or(profile.Institution, l.translate("your institution"))
		}
	}
	return reporterNames
}

// displayName returns an institution's display name, or the reporter id if it is unknown.
func (n namesByReporter) displayName(reporter string) string { return cmp.Or(n[reporter], reporter) }
