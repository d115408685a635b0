package listfile

import (
	"slices"
	"strings"
)

// Sanctions lists do not always say which country issued a document. The number is then listed once
// for each plausible country. There are only a few candidates, so a collision with another person's
// number is unlikely.

// maxIssuers limits the number of countries that one document is listed for.
const maxIssuers = 4

// issuers returns the codes of the countries that may have issued the document. The words, number
// and brackets arguments are the parts returned by splitNumber.
func (d *document) issuers(words, number, brackets string, reg register) []string {
	code, isNamed := d.issuer(words, number, brackets, reg)
	if code != "" {
		return []string{code}
	}
	if isNamed {
		return nil // an issuer is named, but we do not recognise it
	}
	var codes []string
	for _, names := range [][]string{d.nationalities, d.nearCountries} {
		for _, name := range names {
			if code := countryOf(name); code != "" && !slices.Contains(codes, code) && len(codes) < maxIssuers {
				codes = append(codes, code)
			}
		}
		if len(codes) > 0 {
			break
		}
	}
	return codes
}

// programmes maps the name prefix of a US sanctions programme to its target countries.
var programmes = map[string][]string{
	"BELARUS": {"Belarus"}, "BURMA": {"Burma"}, "BURUNDI": {"Burundi"}, "CAR": {"Central African Republic"}, "CUBA": {"Cuba"}, "DARFUR": {"Sudan"},
	"DPRK": {"Korea, North"}, "DRCONGO": {"Congo, Democratic Republic of the"}, "HK": {"Hong Kong"}, "HRIT-IR": {"Iran"}, "IFSR": {"Iran"}, "IRAN": {"Iran"},
	"IRAQ": {"Iraq"}, "IRGC": {"Iran"}, "LEBANON": {"Lebanon"}, "LIBYA": {"Libya"}, "MALI": {"Mali"}, "NICARAGUA": {"Nicaragua"}, "RUSSIA": {"Russia"},
	"SOMALIA": {"Somalia"}, "SOUTH SUDAN": {"South Sudan"}, "SUDAN": {"Sudan"}, "SYRIA": {"Syria"}, "UKRAINE": {"Russia", "Ukraine"},
	"VENEZUELA": {"Venezuela"}, "YEMEN": {"Yemen"}, "ZIMBABWE": {"Zimbabwe"},
}

// programmeCountries returns the target countries of the programmes in a field such as "IRAN]
// [IRGC". The US list separates programmes with brackets, but omits the outermost pair.
func programmeCountries(programme string) (countries []string) {
	for _, tag := range strings.Split(programme, "] [") {
		for prefix, names := range programmes {
			if strings.HasPrefix(strings.Trim(tag, "[] "), prefix) {
				countries = append(countries, names...)
			}
		}
	}
	slices.Sort(countries)
	return slices.Compact(countries)
}
