package listfile

import (
	"slices"
	"strings"
)

// Sanctions lists do not always say which country issued an identity document. The document number
// is then listed once for each plausible country. Few countries are plausible, so a false match
// with another person's document is unlikely.

// maxIssuers is the maximum number of candidate countries for one document.
const maxIssuers = 4

// candidateIssuers returns the codes of the countries that may have issued the document.
// leadingWords and note are the text before and after the number. reg is the document type, such as
// a passport.
func (d *document) candidateIssuers(leadingWords, number, note string, reg numberType) []string {
	code, mentionsIssuer := d.identifyIssuer(leadingWords, number, note, reg)
	if code != "" {
		return []string{code}
	}
	if mentionsIssuer {
		return nil // an issuer is named, but we do not recognise it
	}
	var codes []string
	for _, names := range [][]string{d.likelyIssuers, d.fallbackCountries} {
		for _, name := range names {
			if code := lookupCountry(name); code != "" && !slices.Contains(codes, code) && len(codes) < maxIssuers {
				codes = append(codes, code)
			}
		}
		if len(codes) > 0 {
			break
		}
	}
	return codes
}

// countriesByProgramme maps the name prefix of a US sanctions programme to its target countries.
var countriesByProgramme = map[string][]string{
	"BELARUS": {"Belarus"}, "BURMA": {"Burma"}, "BURUNDI": {"Burundi"}, "CAR": {"Central African Republic"}, "CUBA": {"Cuba"}, "DARFUR": {"Sudan"},
	"DPRK": {"Korea, North"}, "DRCONGO": {"Congo, Democratic Republic of the"}, "HK": {"Hong Kong"}, "HRIT-IR": {"Iran"}, "IFSR": {"Iran"}, "IRAN": {"Iran"},
	"IRAQ": {"Iraq"}, "IRGC": {"Iran"}, "LEBANON": {"Lebanon"}, "LIBYA": {"Libya"}, "MALI": {"Mali"}, "NICARAGUA": {"Nicaragua"}, "RUSSIA": {"Russia"},
	"SOMALIA": {"Somalia"}, "SOUTH SUDAN": {"South Sudan"}, "SUDAN": {"Sudan"}, "SYRIA": {"Syria"}, "UKRAINE": {"Russia", "Ukraine"},
	"VENEZUELA": {"Venezuela"}, "YEMEN": {"Yemen"}, "ZIMBABWE": {"Zimbabwe"},
}

// programmeTargets returns the target countries of a record's US sanctions programmes. The US list
// separates multiple programmes with "] [", as in:
//
//	IRAN] [IRGC
func programmeTargets(programme string) (countries []string) {
	for _, tag := range strings.Split(programme, "] [") {
		for prefix, names := range countriesByProgramme {
			if strings.HasPrefix(strings.Trim(tag, "[] "), prefix) {
				countries = append(countries, names...)
			}
		}
	}
	slices.Sort(countries)
	return slices.Compact(countries)
}
