package listfile

import (
	"encoding/xml"
	"io"
	"regexp"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/bilingual"
	"github.com/risknet/risknet/risk"
)

// unReader reads the consolidated list of the UN Security Council, whose schema
// is at https://www.un.org/sc/resources/sc-sanctions.xsd: an INDIVIDUAL or an
// ENTITY after the other, of which one is in memory at a time.
type unReader struct {
	in        *bounded
	xml       *xml.Decoder
	createdAt string // when the list was generated
}

// maxPartyBytes bounds what is read for one record; the longest have 10 KiB.
const maxPartyBytes = 1 << 20

// bounded gives an error after so many bytes.
type bounded struct {
	in   io.Reader
	left int
}

func (b *bounded) Read(p []byte) (int, error) {
	if b.left <= 0 {
		return 0, bilingual.Errorf("有记录超过 %d 字节", "a record is longer than %d bytes", maxPartyBytes)
	}
	n, err := b.in.Read(p[:min(len(p), b.left)])
	b.left -= n
	return n, err
}

type unParty struct {
	DataID      string       `xml:"DATAID"`
	First       string       `xml:"FIRST_NAME"`
	Second      string       `xml:"SECOND_NAME"`
	Third       string       `xml:"THIRD_NAME"`
	Fourth      string       `xml:"FOURTH_NAME"`
	Script      string       `xml:"NAME_ORIGINAL_SCRIPT"`
	Reference   string       `xml:"REFERENCE_NUMBER"`
	Listed      string       `xml:"LISTED_ON"`
	Delisted    string       `xml:"DELISTED_ON"`
	Nationality []string     `xml:"NATIONALITY>VALUE"`
	Births      []string     `xml:"INDIVIDUAL_PLACE_OF_BIRTH>COUNTRY"`
	Homes       []string     `xml:"INDIVIDUAL_ADDRESS>COUNTRY"`
	Aliases     []unAlias    `xml:"INDIVIDUAL_ALIAS"`
	Others      []unAlias    `xml:"ENTITY_ALIAS"`
	Documents   []unDocument `xml:"INDIVIDUAL_DOCUMENT"`
	Comments    string       `xml:"COMMENTS1"`
}

// Numbers of companies have no element of their own.
var (
	unBank  = regexp.MustCompile(`\bSWIFT(?:/BIC)?:? ([A-Z]{6}[A-Z0-9]{2}(?:[A-Z0-9]{3})?)\b`)
	unOwner = regexp.MustCompile(`\bIMO\)? [Nn]umber:? (\d{7})\b|\b[Nn]umber:? IMO (\d{7})\b`)
)

type unAlias struct {
	Quality string `xml:"QUALITY"` // Good or Low; of companies a.k.a. or f.k.a.
	Name    string `xml:"ALIAS_NAME"`
}

type unDocument struct {
	Type   string `xml:"TYPE_OF_DOCUMENT"`
	Exact  string `xml:"TYPE_OF_DOCUMENT2"`
	Number string `xml:"NUMBER"`
	Issuer string `xml:"ISSUING_COUNTRY"`
	At     string `xml:"COUNTRY_OF_ISSUE"`
}

// newUNReader reads up to the root element.
func newUNReader(in io.Reader) (*unReader, error) {
	r := &unReader{in: &bounded{in, maxPartyBytes}}
	r.xml = xml.NewDecoder(r.in)
	for {
		token, err := r.xml.Token()
		if isEOF(err) {
			return nil, bilingual.Errorf("文件：为空；un-xml 格式的文件是联合国综合名单（XML）", "file: is empty; a file of format un-xml is the UN consolidated list in XML")
		}
		if err != nil {
			return nil, bilingual.Errorf("文件：不是 XML（%v）", "file: is not XML: %w", err)
		}
		start, ok := token.(xml.StartElement)
		if !ok {
			continue
		}
		if start.Name.Local != "CONSOLIDATED_LIST" {
			return nil, bilingual.Errorf("文件：以 <%s> 开头，而 un-xml 格式的文件以 <CONSOLIDATED_LIST> 开头",
				"file: begins with <%s>; a file of format un-xml begins with <CONSOLIDATED_LIST>", start.Name.Local)
		}
		for _, a := range start.Attr {
			if a.Name.Local == "dateGenerated" {
				r.createdAt = a.Value
			}
		}
		return r, nil
	}
}

func (r *unReader) next() (party, error) {
	r.in.left = maxPartyBytes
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
		var un unParty
		if err := r.xml.DecodeElement(&un, &start); err != nil {
			return party{line: line}, err
		}
		return un.party(line, start.Name.Local == "INDIVIDUAL"), nil
	}
}

// unDay reads a date. Some have a time zone, and no time.
func unDay(text string) string {
	text = collapseSpaces(text)
	return text[:min(len(text), len("2026-01-31"))]
}

// committees are those that are about a country, by the first letters of their references.
var committees = map[string]string{
	"CD": "Congo, Democratic Republic of the", "CF": "Central African Republic", "HT": "Haiti", "IQ": "Iraq", "IR": "Iran", "KP": "Korea, North",
	"LY": "Libya", "ML": "Mali", "SD": "Sudan", "SO": "Somalia", "SS": "South Sudan", "TA": "Afghanistan", "YE": "Yemen",
}

// near are the countries in which a person lives, and that of the committee.
func (un *unParty) near() []string {
	reference := collapseSpaces(un.Reference)
	return append(slices.Clone(un.Homes), committees[reference[:min(2, len(reference))]])
}

func (un *unParty) party(line int, person bool) party {
	p := party{line: line, reference: collapseSpaces(un.Reference), listed: unDay(un.Listed), delisted: unDay(un.Delisted)}
	if p.reference == "" {
		p.reference = collapseSpaces(un.DataID)
	}
	kind := risk.KindCompany
	if person {
		kind = risk.KindPerson
	}
	p.addNames(kind, strings.Join([]string{un.First, un.Second, un.Third, un.Fourth}, " "), primaryName)
	p.addNames(kind, un.Script, primaryName)
	for _, alias := range append(un.Aliases, un.Others...) {
		if strings.EqualFold(collapseSpaces(alias.Quality), "low") {
			p.addNames(kind, alias.Name, weakAlias)
		} else {
			p.addNames(kind, alias.Name, strongAlias)
		}
	}
	nations := slices.DeleteFunc(un.Nationality, func(name string) bool { return countryOf(name) == "" })
	if len(nations) == 0 {
		nations = slices.DeleteFunc(slices.Compact(un.Births), func(name string) bool { return countryOf(name) == "" })
	}
	for _, d := range un.Documents {
		if number := collapseSpaces(d.Number); number == "" || strings.EqualFold(number, "na") {
			continue // the schema has an empty element where there is no document
		}
		country := d.Issuer
		if collapseSpaces(country) == "" {
			country = d.At
		}
		p.addNumber(kind, document{descriptions: []string{d.Exact, d.Type}, number: d.Number, country: country, likelyIssuers: nations, fallbackCountries: un.near()})
	}
	if person {
		return p
	}
	for _, bank := range unBank.FindAllStringSubmatch(un.Comments, -1) {
		p.addBank(bank[1])
	}
	for _, owner := range unOwner.FindAllStringSubmatch(un.Comments, -1) {
		p.addNumber(kind, document{descriptions: []string{"Company Number IMO"}, number: owner[1] + owner[2]})
	}
	return p
}
