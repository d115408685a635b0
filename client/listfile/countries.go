package listfile

import (
	"cmp"
	"strings"
	"sync"

	"golang.org/x/text/language"
	"golang.org/x/text/language/display"
)

// extraCountryNames are country names that appear in public sanctions lists but not in the Unicode
// locale data (CLDR). The keys are normalised by foldCountry.
var extraCountryNames = map[string]string{
	"bahamas, the": "BS", "bolivia (plurinational state of)": "BO", "brunei darussalam": "BN", "burma": "MM",
	"cabo verde": "CV", "congo": "CG", "congo, democratic republic of the": "CD", "congo, republic of the": "CG",
	"cote d'ivoire": "CI", "czech republic": "CZ", "democratic people's republic of korea": "KP",
	"democratic republic of the congo": "CD", "gambia, the": "GM", "hong kong": "HK",
	"iran (islamic republic of)": "IR", "korea, north": "KP", "korea, south": "KR",
	"lao people's democratic republic": "LA", "macau": "MO", "macedonia, the former yugoslav republic of": "MK",
	"micronesia, federated states of": "FM", "palestinian": "PS", "palestine": "PS", "state of palestine": "PS",
	"republic of korea": "KR", "republic of moldova": "MD", "russian federation": "RU", "sao tome and principe": "ST",
	"swaziland": "SZ", "syrian arab republic": "SY", "the gambia": "GM", "türkiye": "TR", "uk": "GB",
	"united kingdom of great britain and northern ireland": "GB", "united republic of tanzania": "TZ",
	"united states of america": "US", "us": "US", "venezuela (bolivarian republic of)": "VE", "viet nam": "VN", "virgin islands, british": "VG", "virgin islands, u.s.": "VI",
}

// countryCodes maps English names, normalised by foldCountry, to ISO 3166-1 codes.
var countryCodes = sync.OnceValue(func() map[string]string {
	codes := map[string]string{}
	names := display.English.Regions()
	for first := 'A'; first <= 'Z'; first++ {
		for second := 'A'; second <= 'Z'; second++ {
			code := string([]rune{first, second})
			region, err := language.ParseRegion(code)
			if err == nil && region.IsCountry() && region.String() == code && region.Canonicalize() == region {
				codes[foldCountry(names.Name(region))] = code
			}
		}
	}
	for name, code := range extraCountryNames {
		codes[name] = code
	}
	return codes
})

// chineseCountries maps the Chinese names of countries and regions to their codes.
var chineseCountries = sync.OnceValue(func() map[string]string {
	codes := map[string]string{"香港": "HK", "澳门": "MO", "台湾": "TW", "中国大陆": "CN", "中国内地": "CN", "境内": "CN"}
	names := display.Chinese.Regions()
	for _, code := range countryCodes() {
		codes[names.Name(language.MustParseRegion(code))] = code
	}
	return codes
})

// normaliseCountry converts a country name or code, such as 泰国, THA or 764, to a two-letter code.
// It returns any other text unchanged.
func normaliseCountry(text string) string {
	if len(text) <= 2 {
		return text
	}
	if region, err := language.ParseRegion(text); err == nil && len(text) == 3 && region.IsCountry() {
		return region.String()
	}
	return cmp.Or(chineseCountries()[text], lookupCountry(text), text)
}

var countrySpelling = strings.NewReplacer("’", "'", "&", "and", "st. ", "saint ")

func foldCountry(name string) string {
	return countrySpelling.Replace(strings.ToLower(strings.Join(strings.Fields(name), " ")))
}

// lookupCountry returns the two-letter code for an English country name, or "" if the name is
// unknown.
func lookupCountry(name string) string {
	if name = foldCountry(name); name == "" {
		return ""
	}
	return countryCodes()[name]
}
