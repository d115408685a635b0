package console

import (
	"cmp"
	"slices"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

// names has the names of institutions by their reporting ids.
type names map[string]string

// namesOf returns the institutions' names, as far as openings.txt proves them. The hub and the
// auditor have that file. Members see other institutions as letters, and an institution's letter
// never changes.
func (c *Console) namesOf(v *visit) (names, error) {
	list, err := c.node.Institutions(v.Context())
	if err != nil {
		return nil, err
	}
	var openings []client.NamedOpening
	if c.openings != "" {
		if openings, err = client.LoadOpenings(c.openings); err != nil {
			return nil, err
		}
	}
	return v.nameAll(list, openings, c.node.Profile()), nil
}

func (l locale) nameAll(list []*apiv1.Institution, openings []client.NamedOpening, profile *client.Profile) names {
	reporterNames, letters := names{}, client.InstitutionLetters(list)
	for _, institution := range list {
		reporterNames[institution.Reporter] = l.translate("institution %s", letters[institution.Reporter])
		if index := slices.IndexFunc(openings, func(o client.NamedOpening) bool { return o.Opens(institution) }); index >= 0 {
			reporterNames[institution.Reporter] = openings[index].Name
		}
		if institution.Reporter == profile.Reporter {
			reporterNames[institution.Reporter] = cmp.Or(profile.Institution, l.translate("your institution"))
		}
	}
	return reporterNames
}

// nameOf returns the name of an institution, or its reporting id if the name is not known.
func (n names) nameOf(reporter string) string { return cmp.Or(n[reporter], reporter) }
