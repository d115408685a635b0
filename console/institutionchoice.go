package console

import (
	"net/url"
	"slices"
	"strings"

	"golang.org/x/text/unicode/norm"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/explain"
)

// maxDropdownSize is the maximum number of institutions in a drop-down list. If there are more, the
// form uses a text input with autocompletion instead.
const maxDropdownSize = 20

// institutionChoice is an institution that the user can select in a form.
type institutionChoice struct {
	Value   string // the form value: a name or a reporter id
	Name    string
	Aliases string // codes and names in other languages
}

// nameSeparator separates the aliases in institutionChoice.Aliases.
const nameSeparator = " · "

// IsTextInput reports whether the field is a text input rather than a drop-down list.
func (f field) IsTextInput() bool { return len(f.Institutions) > maxDropdownSize }

// InputText returns the text for the input: the name of the selected institution. If none is
// selected, it returns the text that the user typed.
func (f field) InputText() string {
	if index := slices.IndexFunc(f.Institutions, func(i institutionChoice) bool { return i.Value == f.Value }); index >= 0 {
		return f.Institutions[index].Name
	}
	return f.Value
}

// addAliases adds aliases from the directory of institution codes. It does nothing if choices fits
// in a drop-down list, because aliases matter only for typed input.
func (pc *pageContext) addAliases(choices []institutionChoice) {
	if len(choices) <= maxDropdownSize {
		return
	}
	directory, err := pc.console.node.InstitutionCodes(pc.Context())
	if err != nil { // the main names still work
		return
	}
	names := make([]string, len(choices))
	for i := range choices {
		names[i] = choices[i].Name
	}
	aliasesByName := client.OtherInstitutionNames(directory, names)
	for i := range choices {
		aliases := aliasesByName[choices[i].Name]
		if choices[i].Aliases != "" {
			aliases = append(aliases, choices[i].Aliases)
		}
		choices[i].Aliases = strings.Join(aliases, nameSeparator)
	}
}

// resolveInstitution resolves the user's input to the Value of one institution. An unambiguous part
// of a name is enough. Errors start with fieldName.
func resolveInstitution(fieldName string, choices []institutionChoice, input string) (string, error) {
	if len(choices) <= maxDropdownSize { // a drop-down list submits the exact value
		return input, nil
	}
	if input = strings.TrimSpace(input); input == "" {
		return "", nil
	}
	normalize := func(text string) string { return strings.ToLower(norm.NFKC.String(text)) } // Chinese input methods produce full-width letters
	var fullMatches, partialMatches []institutionChoice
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
		return "", newPageError("%s: no institution has %q in its name; type another part of the name and choose from the suggestions", fieldName, input)
	case 1:
		return matches[0].Value, nil
	}
	return "", newPageError("%s: %d institutions have %q in their name; enter a full name, such as %q or %q", fieldName, len(matches), input, matches[0].Name, matches[1].Name)
}

// partners returns the institutions with which this one can exchange holds and warnings. The list
// is expensive for the node to compute, so it is cached for the request.
func (pc *pageContext) partners() (partners []*apiv1.Partner, err error) {
	if pc.cachedPartners == nil {
		pc.cachedPartners, err = pc.console.node.Partners(pc.Context())
	}
	return pc.cachedPartners, err
}

// unavailablePartnerText returns a warning if the named partner is suspended or has left the
// network, and "" otherwise.
func (pc *pageContext) unavailablePartnerText(name string) (string, error) {
	partners, err := pc.partners()
	for _, p := range partners {
		if p.Institution == name && p.Departure != "" {
			return pc.format(explain.DepartureWarning(name, p.Departure)), nil
		}
	}
	return "", err
}

// partnerChoices returns the partners to offer in a form. A drop-down list always includes the
// currently selected partner, even if it has left the network.
func (pc *pageContext) partnerChoices(selected string) ([]institutionChoice, error) {
	partners, err := pc.partners()
	var choices []institutionChoice
	for _, p := range partners {
		choices = append(choices, institutionChoice{Value: p.Institution, Name: p.Institution})
	}
	if selected != "" && len(choices) <= maxDropdownSize && !slices.ContainsFunc(choices, func(c institutionChoice) bool { return c.Value == selected }) {
		choices = append(choices, institutionChoice{Value: selected, Name: selected})
	}
	pc.addAliases(choices)
	return choices, err
}

// resolvePartner replaces the typed "partner" value in form with the partner's exact name.
func (pc *pageContext) resolvePartner(form url.Values) error {
	if form.Get("partner") == "" {
		return nil
	}
	choices, err := pc.partnerChoices("")
	if err != nil {
		return err
	}
	value, err := resolveInstitution("partner", choices, form.Get("partner"))
	if err == nil {
		form.Set("partner", value)
	}
	return err
}

// reporterChoices returns a choice for each reporter id. A reporter id is an institution's
// pseudonym. The institution's name in the other language becomes an alias, if it differs.
func (pc *pageContext) reporterChoices(reporterNames namesByReporter) ([]institutionChoice, error) {
	otherLanguageNames, err := pc.console.loadNames(&pageContext{Request: pc.Request, console: pc.console, locale: pc.otherLanguage()})
	var choices []institutionChoice
	for reporter, name := range reporterNames {
		institution := institutionChoice{Value: reporter, Name: name}
		if otherName := otherLanguageNames.displayName(reporter); otherName != name {
			institution.Aliases = otherName
		}
		choices = append(choices, institution)
	}
	slices.SortFunc(choices, func(a, b institutionChoice) int { return strings.Compare(a.Name+a.Value, b.Name+b.Value) })
	pc.addAliases(choices)
	return choices, err
}
