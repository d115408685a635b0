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

// maxListed is the largest number of institutions that a form shows as a list. If there are more, a
// person types a part of a name, and the browser suggests institutions.
const maxListed = 20

// institutionChoice is an institution that a person can choose in a form.
type institutionChoice struct {
	Value string // value of the field: the name or the reporting id
	Name  string
	Other string // codes of the institution, and its names in other languages
}

// nameSeparator separates the other names of an institution.
const nameSeparator = " · "

// IsTyped reports whether the field is for typing, because there are too many institutions for a
// list.
func (f field) IsTyped() bool { return len(f.Institutions) > maxListed }

// Typed is the name of the chosen institution, or else the text that a person has typed.
func (f field) Typed() string {
	if index := slices.IndexFunc(f.Institutions, func(i institutionChoice) bool { return i.Value == f.Value }); index >= 0 {
		return f.Institutions[index].Name
	}
	return f.Value
}

// addOtherNames adds to each institution its other names in the directory of institution codes. It
// does nothing for a short list, because a person then chooses from the list and types no name.
func (v *visit) addOtherNames(list []institutionChoice) {
	if len(list) <= maxListed {
		return
	}
	directory, err := v.console.node.InstitutionCodes(v.Context())
	if err != nil { // without the directory, a person can still choose by name
		return
	}
	names := make([]string, len(list))
	for i := range list {
		names[i] = list[i].Name
	}
	otherNames := client.OtherInstitutionNames(directory, names)
	for i := range list {
		institutionNames := otherNames[list[i].Name]
		if list[i].Other != "" {
			institutionNames = append(institutionNames, list[i].Other)
		}
		list[i].Other = strings.Join(institutionNames, nameSeparator)
	}
}

// findChosen returns the value of the institution that a person has chosen or typed. A part of a
// name is enough, if no other institution has this part in a name. The error begins with the name
// of the field.
func findChosen(fieldName string, list []institutionChoice, typed string) (string, error) {
	if len(list) <= maxListed { // it was chosen from a list
		return typed, nil
	}
	if typed = strings.TrimSpace(typed); typed == "" {
		return "", nil
	}
	normalize := func(text string) string { return strings.ToLower(norm.NFKC.String(text)) } // input methods can type full-width letters
	var fullMatches, partialMatches []institutionChoice
	for _, institution := range list {
		names := append(strings.Split(normalize(institution.Other), nameSeparator), normalize(institution.Name))
		switch {
		case institution.Value == typed:
			return typed, nil
		case slices.Contains(names, normalize(typed)):
			fullMatches = append(fullMatches, institution)
		case slices.ContainsFunc(names, func(n string) bool { return strings.Contains(n, normalize(typed)) }):
			partialMatches = append(partialMatches, institution)
		}
	}
	matches := fullMatches
	if len(matches) == 0 {
		matches = partialMatches
	}
	switch len(matches) {
	case 0:
		return "", newPageError("没有名称包含“%[2]s”的机构，请重新输入，并从提示中选择", "%s: no institution has %q in its name; type another part of the name, and choose one that is suggested", fieldName, typed)
	case 1:
		return matches[0].Value, nil
	}
	return "", newPageError("有 %[2]d 家机构的名称包含“%[3]s”，请写明是哪一家，例如“%[4]s”或“%[5]s”", "%s: %d institutions have %q in their name; say which one, such as %q or %q", fieldName, len(matches), typed, matches[0].Name, matches[1].Name)
}

// partners returns the partners of this institution. The node has to count all holds and warnings
// for this list, so partners reads it only once for a page.
func (v *visit) partners() (list []*apiv1.Partner, err error) {
	if v.partnersRead == nil {
		v.partnersRead, err = v.console.node.Partners(v.Context())
	}
	return v.partnersRead, err
}

// departureText returns a warning if a partner is suspended or has left, and otherwise an empty text.
func (v *visit) departureText(name string) (string, error) {
	partners, err := v.partners()
	for _, p := range partners {
		if p.Institution == name && p.Departure != "" {
			return v.format(explain.Departure(name, p.Departure)), nil
		}
	}
	return "", err
}

// partnerChoices returns the partners that a form offers. A short list also has the partner that is
// already chosen, even if it has left the network.
func (v *visit) partnerChoices(chosen string) ([]institutionChoice, error) {
	partners, err := v.partners()
	var list []institutionChoice
	for _, p := range partners {
		list = append(list, institutionChoice{Value: p.Institution, Name: p.Institution})
	}
	if chosen != "" && len(list) <= maxListed && !slices.ContainsFunc(list, func(c institutionChoice) bool { return c.Value == chosen }) {
		list = append(list, institutionChoice{Value: chosen, Name: chosen})
	}
	v.addOtherNames(list)
	return list, err
}

// readPartner finds the partner for the text that a person has typed, and puts its name into the
// form.
func (v *visit) readPartner(form url.Values) error {
	if form.Get("partner") == "" {
		return nil
	}
	list, err := v.partnerChoices("")
	if err != nil {
		return err
	}
	value, err := findChosen("partner", list, form.Get("partner"))
	if err == nil {
		form.Set("partner", value)
	}
	return err
}

// reporterChoices returns the institutions with their reporting ids. An institution whose name
// differs on pages in the other language also has that name.
func (v *visit) reporterChoices(reporterNames names) ([]institutionChoice, error) {
	namesInOther, err := v.console.namesOf(&visit{Request: v.Request, console: v.console, locale: v.other()})
	var list []institutionChoice
	for reporter, name := range reporterNames {
		institution := institutionChoice{Value: reporter, Name: name}
		if otherName := namesInOther.nameOf(reporter); otherName != name {
			institution.Other = otherName
		}
		list = append(list, institution)
	}
	slices.SortFunc(list, func(a, b institutionChoice) int { return strings.Compare(a.Name+a.Value, b.Name+b.Value) })
	v.addOtherNames(list)
	return list, err
}
