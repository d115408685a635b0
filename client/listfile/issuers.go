package listfile

import (
	"slices"
	"strings"
)

// Sanctions lists do not always say which country issued an identity document. The document number
// is then blacklisted once for each plausible country. There are only a few such countries, so the
// number is unlikely to match another person's.

// maxIssuers limits the number of countries that one document is listed for.
const maxIssuers = 4

// issuers returns the codes of the countries that may have issued the document. words, number and
// brackets are the text before the document number, the number itself and the note after it.
// reg is the type of the document, such as a passport.
func (d *document) issuers(words, number, brackets string, reg register) []string {
	code, isNamed := d.issuer(words, number, brackets, reg)
	if code != "" {
		return []string{code}
	}
	if isNamed {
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

// programmes maps the name prefix of a US sanctions programme to its target countries.
var programmes = map[string][]string{
	"BELARUS": {"Belarus"}, "BURMA": {"Burma"}, "BURUNDI": {"Burundi"}, "CAR": {"Central African Republic"}, "CUBA": {"Cuba"}, "DARFUR": {"Sudan"},
	"DPRK": {"Korea, North"}, "DRCONGO": {"Congo, Democratic Republic of the"}, "HK": {"Hong Kong"}, "HRIT-IR": {"Iran"}, "IFSR": {"Iran"}, "IRAN": {"Iran"},
	"IRAQ": {"Iraq"}, "IRGC": {"Iran"}, "LEBANON": {"Lebanon"}, "LIBYA": {"Libya"}, "MALI": {"Mali"}, "NICARAGUA": {"Nicaragua"}, "RUSSIA": {"Russia"},
	"SOMALIA": {"Somalia"}, "SOUTH SUDAN": {"South Sudan"}, "SUDAN": {"Sudan"}, "SYRIA": {"Syria"}, "UKRAINE": {"Russia", "Ukraine"},
	"VENEZUELA": {"Venezuela"}, "YEMEN": {"Yemen"}, "ZIMBABWE": {"Zimbabwe"},
}

// programmeTargets returns the target countries of the sanctions programmes in a field of the US
// list. The field puts each programme in brackets, but omits the first and last bracket:
//
//	IRAN] [IRGC
func programmeTargets(programme string) (countries []string) {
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
