package listfile

import (
	"encoding/xml"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/risk"
)

// unitedNationsReader reads the consolidated sanctions list of the UN Security Council. The schema is at
// https://www.un.org/sc/resources/sc-sanctions.xsd. The list is a sequence of INDIVIDUAL and ENTITY
// elements. The reader keeps only one element in memory at a time.
type unitedNationsReader struct {
	in        *boundedReader
	xml       *xml.Decoder
	createdAt string // when the list was generated
}

// maxPartyBytes is the maximum size of the record for one person or company. The longest real
// records are about 10 KiB.
const maxPartyBytes = 1 << 20

// boundedReader returns an error once it has read the permitted number of bytes.
type boundedReader struct {
	in        io.Reader
	remaining int
}

func (b *boundedReader) Read(p []byte) (int, error) {
	if b.remaining <= 0 {
		return 0, problem.Errorf("a record is longer than %d bytes", maxPartyBytes)
	}
	n, err := b.in.Read(p[:min(len(p), b.remaining)])
	b.remaining -= n
	return n, err
}

type unitedNationsParty struct {
	DataID               string                  `xml:"DATAID"`
	First                string                  `xml:"FIRST_NAME"`
	Second               string                  `xml:"SECOND_NAME"`
	Third                string                  `xml:"THIRD_NAME"`
	Fourth               string                  `xml:"FOURTH_NAME"`
	NameInOriginalScript string                  `xml:"NAME_ORIGINAL_SCRIPT"`
	Reference            string                  `xml:"REFERENCE_NUMBER"`
	Listed               string                  `xml:"LISTED_ON"`
	Delisted             string                  `xml:"DELISTED_ON"`
	Nationality          []string                `xml:"NATIONALITY>VALUE"`
	BirthCountries       []string                `xml:"INDIVIDUAL_PLACE_OF_BIRTH>COUNTRY"`
	AddressCountries     []string                `xml:"INDIVIDUAL_ADDRESS>COUNTRY"`
	Aliases              []unitedNationsAlias    `xml:"INDIVIDUAL_ALIAS"`
	EntityAliases        []unitedNationsAlias    `xml:"ENTITY_ALIAS"`
	Documents            []unitedNationsDocument `xml:"INDIVIDUAL_DOCUMENT"`
	Comments             string                  `xml:"COMMENTS1"`
}

// The schema has no elements for a company's SWIFT code or IMO number. These patterns find them in
// the comments.
var (
	swiftCodeInComment = regexp.MustCompile(`\bSWIFT(?:/BIC)?:? ([A-Z]{6}[A-Z0-9]{2}(?:[A-Z0-9]{3})?)\b`)
	imoNumberInComment = regexp.MustCompile(`\bIMO\)? [Nn]umber:? (\d{7})\b|\b[Nn]umber:? IMO (\d{7})\b`)
)

type unitedNationsAlias struct {
	Quality string `xml:"QUALITY"` // "Good" or "Low"; for companies "a.k.a." or "f.k.a."
	Name    string `xml:"ALIAS_NAME"`
}

type unitedNationsDocument struct {
	Type           string `xml:"TYPE_OF_DOCUMENT"`
	DetailedType   string `xml:"TYPE_OF_DOCUMENT2"`
	Number         string `xml:"NUMBER"`
	Issuer         string `xml:"ISSUING_COUNTRY"`
	CountryOfIssue string `xml:"COUNTRY_OF_ISSUE"`
}

// newUnitedNationsReader returns a reader that has consumed the start tag of the root element.
func newUnitedNationsReader(in io.Reader) (*unitedNationsReader, error) {
	r := &unitedNationsReader{in: &boundedReader{in, maxPartyBytes}}
	r.xml = xml.NewDecoder(r.in)
	for {
		token, err := r.xml.Token()
		if isEOF(err) {
			return nil, problem.Errorf("file: the file is empty; the un-xml format requires the UN consolidated list in XML")
		}
		if err != nil {
			return nil, problem.Errorf("file: the file is not XML: %w", err)
		}
		start, ok := token.(xml.StartElement)
		if !ok {
			continue
		}
		if start.Name.Local != "CONSOLIDATED_LIST" {
			return nil, problem.Errorf("file: the file begins with <%s>, but the un-xml format requires <CONSOLIDATED_LIST>", start.Name.Local)
		}
		for _, a := range start.Attr {
			if a.Name.Local == "dateGenerated" {
				r.createdAt = a.Value
			}
		}
		return r, nil
	}
}

func (r *unitedNationsReader) next() (party, error) {
	r.in.remaining = maxPartyBytes
	for {
		line, _ := r.xml.InputPos()
		token, err := r.xml.Token()
		if err != nil {
			return party{line: line}, err
		}
		start, ok := token.(xml.StartElement)
		if !ok || start.Name.Local != "INDIVIDUAL" && start.Name.Local != "ENTITY" {
			continue
		}
		var un unitedNationsParty
		if err := r.xml.DecodeElement(&un, &start); err != nil {
			return party{line: line}, err
		}
		return un.party(line, start.Name.Local == "INDIVIDUAL"), nil
	}
}

// trimToDate returns the date at the start of text. Some dates in the list are followed by a time zone,
// which trimToDate removes.
func trimToDate(text string) string {
	text = textform.OneLine(text)
	return text[:min(len(text), len("2026-01-31"))]
}

// committeeCountries maps each country-specific sanctions committee to its country. The first two
// letters of a record's reference number identify the committee.
var committeeCountries = map[string]string{
	"CD": "Congo, Democratic Republic of the", "CF": "Central African Republic", "HT": "Haiti", "IQ": "Iraq", "IR": "Iran", "KP": "Korea, North",
	"LY": "Libya", "ML": "Mali", "SD": "Sudan", "SO": "Somalia", "SS": "South Sudan", "TA": "Afghanistan", "YE": "Yemen",
}

// relatedCountries returns the countries of a person's addresses, followed by the country of the
// sanctions committee.
func (un *unitedNationsParty) relatedCountries() []string {
	reference := textform.OneLine(un.Reference)
	return append(slices.Clone(un.AddressCountries), committeeCountries[reference[:min(2, len(reference))]])
}

func (un *unitedNationsParty) party(line int, isPerson bool) party {
	p := party{
		line:      line,
		reference: textform.OneLine(un.Reference),
		listed:    trimToDate(un.Listed),
		delisted:  trimToDate(un.Delisted),
	}
	if p.reference == "" {
		p.reference = textform.OneLine(un.DataID)
	}
	kind := risk.KindCompany
	if isPerson {
		kind = risk.KindPerson
	}
	p.addNames(kind, strings.Join([]string{un.First, un.Second, un.Third, un.Fourth}, " "), primaryName)
	p.addNames(kind, un.NameInOriginalScript, primaryName)
	for _, alias := range append(un.Aliases, un.EntityAliases...) {
		if strings.EqualFold(textform.OneLine(alias.Quality), "low") {
			p.addNames(kind, alias.Name, weakAlias)
		} else {
			p.addNames(kind, alias.Name, strongAlias)
		}
	}
	likelyIssuers := slices.DeleteFunc(un.Nationality, func(name string) bool { return lookupCountry(name) == "" })
	if len(likelyIssuers) == 0 {
		likelyIssuers = slices.DeleteFunc(slices.Compact(un.BirthCountries), func(name string) bool {
			return lookupCountry(name) == ""
		})
	}
	for _, d := range un.Documents {
		if number := textform.OneLine(d.Number); number == "" || strings.EqualFold(number, "na") {
			continue // a person without documents has an empty element
		}
		country := d.Issuer
		if textform.OneLine(country) == "" {
			country = d.CountryOfIssue
		}
		p.addNumber(kind, document{
			descriptions:      []string{d.DetailedType, d.Type},
			number:            d.Number,
			country:           country,
			likelyIssuers:     likelyIssuers,
			fallbackCountries: un.relatedCountries(),
		})
	}
	if isPerson {
		return p
	}
	for _, match := range swiftCodeInComment.FindAllStringSubmatch(un.Comments, -1) {
		p.addBank(match[1])
	}
	for _, match := range imoNumberInComment.FindAllStringSubmatch(un.Comments, -1) {
		p.addNumber(kind, document{descriptions: []string{"Company Number IMO"}, number: match[1] + match[2]})
	}
	return p
}
