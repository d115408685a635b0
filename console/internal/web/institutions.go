package web

import (
	"cmp"
	"context"
	"net/url"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/admin"
)

// NamesByReporter maps pseudonymous reporter ids to display names.
type NamesByReporter map[string]string

// LoadNames returns a display name for every institution. The hub and auditors get real names from
// openings.txt. That file maps reporter ids to names. Members see other institutions only under
// fixed pseudonyms, such as "institution B".
func (s *Session) LoadNames(pc *Page) (NamesByReporter, error) {
	institutions, err := s.Node.Institutions(pc.Context())
	if err != nil {
		return nil, err
	}
	var openings []client.NamedCommitmentOpening
	if s.InstitutionNamesPath != "" {
		if openings, err = admin.LoadOpenings(s.InstitutionNamesPath); err != nil {
			return nil, err
		}
	}
	return pc.buildNames(institutions, openings, s.Node.Profile()), nil
}

// IsAlone reports whether the user is the hub of a network without members. If in doubt, it returns false.
func (s *Session) IsAlone(ctx context.Context) bool {
	if s.Node.Profile().Role() != RoleHub {
		return false
	}
	institutions, err := s.Node.Institutions(ctx)
	return err == nil && !slices.ContainsFunc(institutions, func(i *apiv1.Institution) bool { return i.Role == RoleMember })
}

func (l Locale) buildNames(
	institutions []*apiv1.Institution, openings []client.NamedCommitmentOpening, profile *client.Profile,
) NamesByReporter {
	reporterNames := NamesByReporter{}
	letters := admin.InstitutionLetters(institutions)
	for _, institution := range institutions {
		reporterNames[institution.Reporter] = l.Translate("institution %s", letters[institution.Reporter])
		if index := slices.IndexFunc(openings, func(o client.NamedCommitmentOpening) bool {
			return o.Matches(institution)
		}); index >= 0 {
			reporterNames[institution.Reporter] = openings[index].Name
		}
		if institution.Reporter == profile.Reporter {
			reporterNames[institution.Reporter] = cmp.Or(profile.Institution, l.Translate("your institution"))
		}
	}
	return reporterNames
}

// DisplayName returns an institution's display name, or the reporter id if it is unknown.
func (n NamesByReporter) DisplayName(reporter string) string { return cmp.Or(n[reporter], reporter) }

// reporterIDPattern matches a reporter id.
var reporterIDPattern = regexp.MustCompile(`\b[0-9a-f]{32}\b`)

// ReplaceIDs replaces the reporter ids in text with institution names.
func (n NamesByReporter) ReplaceIDs(text string) string {
	return reporterIDPattern.ReplaceAllStringFunc(text, n.DisplayName)
}

// MaxNamedInstitutions limits how many institutions a note lists by name.
const MaxNamedInstitutions = 2

// maxDropdownSize is the maximum number of institutions in a drop-down list. If there are more, the
// form uses a text input with autocompletion instead.
const maxDropdownSize = 20

// InstitutionChoice is an institution that the user can select in a form.
type InstitutionChoice struct {
	Value   string // the form value: a name or a reporter id
	Name    string
	Aliases string // codes and names in other languages
}

// nameSeparator separates the aliases in InstitutionChoice.Aliases.
const nameSeparator = " · "

// AddAliases adds aliases from the directory of institution codes. It does nothing if choices fits
// in a drop-down list, because aliases matter only for typed input.
func (pc *Page) AddAliases(choices []InstitutionChoice) {
	if len(choices) <= maxDropdownSize {
		return
	}
	directory, err := pc.Session.Node.InstitutionCodes(pc.Context())
	if err != nil { // the main names still work
		return
	}
	names := make([]string, len(choices))
	for i := range choices {
		names[i] = choices[i].Name
	}
	aliasesByName := admin.OtherInstitutionNames(directory, names)
	for i := range choices {
		aliases := aliasesByName[choices[i].Name]
		if choices[i].Aliases != "" {
			aliases = append(aliases, choices[i].Aliases)
		}
		choices[i].Aliases = strings.Join(aliases, nameSeparator)
	}
}

// ResolveInstitution resolves the user's input to the Value of one institution. An unambiguous part
// of a name is enough. Errors start with FieldName.
func ResolveInstitution(fieldName string, choices []InstitutionChoice, input string) (string, error) {
	if len(choices) <= maxDropdownSize { // a drop-down list submits the exact value
		return input, nil
	}
	input = strings.TrimSpace(input)
	if input == "" {
		return "", nil
	}
	// Chinese input methods produce full-width letters.
	normalize := func(text string) string { return strings.ToLower(norm.NFKC.String(text)) }
	var fullMatches, partialMatches []InstitutionChoice
	for _, institution := range choices {
		names := append(strings.Split(normalize(institution.Aliases), nameSeparator), normalize(institution.Name))
		switch {
		case institution.Value == input:
			return input, nil
		case slices.Contains(names, normalize(input)):
			fullMatches = append(fullMatches, institution)
		case slices.ContainsFunc(names, func(n string) bool { return strings.Contains(n, normalize(input)) }):
			partialMatches = append(partialMatches, institution)
		}
	}
	matches := fullMatches
	if len(matches) == 0 {
		matches = partialMatches
	}
	switch len(matches) {
	case 0:
		return "", Errorf("%s: no institution has %q in its name; type another part of the name and choose from the suggestions", fieldName, input)
	case 1:
		return matches[0].Value, nil
	}
	return "", Errorf("%s: %d institutions have %q in their name; enter a full name, such as %q or %q", fieldName,
		len(matches), input, matches[0].Name, matches[1].Name)
}

// Partners returns the institutions with which this one can exchange holds and warnings. The list
// is expensive for the node to compute, so it is cached for the request.
func (pc *Page) Partners() (partners []*apiv1.Partner, err error) {
	if pc.cachedPartners == nil {
		pc.cachedPartners, err = pc.Session.Node.Partners(pc.Context())
	}
	return pc.cachedPartners, err
}

// PartnerChoices returns the partners to offer in a form. A drop-down list always includes the
// currently selected partner, even if it has left the network.
func (pc *Page) PartnerChoices(selected string) ([]InstitutionChoice, error) {
	partners, err := pc.Partners()
	var choices []InstitutionChoice
	for _, p := range partners {
		choices = append(choices, InstitutionChoice{Value: p.Institution, Name: p.Institution})
	}
	if selected != "" && len(choices) <= maxDropdownSize &&
		!slices.ContainsFunc(choices, func(c InstitutionChoice) bool { return c.Value == selected }) {
		choices = append(choices, InstitutionChoice{Value: selected, Name: selected})
	}
	pc.AddAliases(choices)
	return choices, err
}

// ResolvePartner replaces the typed "partner" value in form with the partner's exact name.
func (pc *Page) ResolvePartner(form url.Values) error {
	if form.Get("partner") == "" {
		return nil
	}
	choices, err := pc.PartnerChoices("")
	if err != nil {
		return err
	}
	value, err := ResolveInstitution("partner", choices, form.Get("partner"))
	if err == nil {
		form.Set("partner", value)
	}
	return err
}

// ReporterChoices returns a choice for each reporter id. A reporter id is an institution's
// pseudonym. The institution's name in the other language becomes an alias, if it differs.
func (pc *Page) ReporterChoices(reporterNames NamesByReporter) ([]InstitutionChoice, error) {
	otherLanguageNames, err := pc.Session.LoadNames(&Page{
		Request: pc.Request,
		Session: pc.Session,
		Locale:  pc.OtherLanguage(),
	})
	var choices []InstitutionChoice
	for reporter, name := range reporterNames {
		institution := InstitutionChoice{Value: reporter, Name: name}
		if otherName := otherLanguageNames.DisplayName(reporter); otherName != name {
			institution.Aliases = otherName
		}
		choices = append(choices, institution)
	}
	slices.SortFunc(choices, func(a, b InstitutionChoice) int { return strings.Compare(a.Name+a.Value, b.Name+b.Value) })
	pc.AddAliases(choices)
	return choices, err
}
