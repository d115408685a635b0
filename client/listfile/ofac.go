package listfile

import (
	"io"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// usTreasuryReader reads the US Treasury's list of specially designated nationals (SDN). The list
// consists of sdn.csv, with the records, alt.csv, with aliases, and sdn_comments.csv, with the rest of
// long remarks. The files may be concatenated in any order. None has a header. An empty field is written as -0-.
//
// Names have dedicated fields. All other identifiers appear as free text in the remarks of sdn.csv.
// See https://ofac.treasury.gov/specially-designated-nationals-list-data-formats-data-schemas
type usTreasuryReader struct {
	lines        *lineReader
	kinds        map[string]risk.Kind // by record number; 0 for ships and aircraft, which have no Kind
	earlyAliases []sdnAlias           // aliases that were read before their records
	hasAliases   bool                 // a record of alt.csv was read
	longRecords  []record             // wait for the end, because their remarks may go on
	comments     []record             // of sdn_comments.csv, until their record has taken them
	lacksRest    map[string]bool      // the numbers of the records whose remarks stayed cut off
}

// sdnAlias is a record of alt.csv.
type sdnAlias struct {
	line         int
	number, name string
}

const (
	sdnColumns       = 12
	altColumns       = 5
	commentColumns   = 2
	sdnRemarksColumn = 11
	// sdnMaxRemarks is the length at which the Treasury truncates remarks.
	sdnMaxRemarks = 1000
	sdnEmptyField = "-0-"
	sdnEOF        = "\x1a" // DOS end-of-file marker
)

const (
	skipReasonShip   = "ships and aircraft, because there is no kind of identifier for them"
	skipReasonNumber = "document numbers of an unknown type"
)

func newUSTreasuryReader(in io.Reader) (*usTreasuryReader, error) {
	lines, err := newLineReader(in, &RowOptions{}, nil)
	return &usTreasuryReader{lines: lines, kinds: map[string]risk.Kind{}, lacksRest: map[string]bool{}}, err
}

func (r *usTreasuryReader) next() (party, error) {
	rec, err := r.record()
	if isEOF(err) && len(r.longRecords) > 0 {
		rec, r.longRecords = r.longRecords[0], r.longRecords[1:]
		return r.recordParty(rec), nil
	}
	if isEOF(err) && len(r.earlyAliases) > 0 {
		return r.nextEarlyAlias()
	}
	if isEOF(err) && len(r.kinds) == 0 && len(r.comments) > 0 {
		return party{}, problem.Errorf("file: the input has only remarks (sdn_comments.csv) and no main records (sdn.csv); import all files together")
	}
	if isEOF(err) && len(r.comments) > 0 { // it continues no record, so it may be one that was cut short
		rec, r.comments, err = r.comments[0], r.comments[1:], nil
		rec.err = wrongColumnsError(rec)
	}
	p := party{line: rec.line}
	switch {
	case err != nil:
		return party{line: r.lines.number + 1}, err
	case rec.err != nil:
		p.ids = []identifier{{text: rec.text, err: rec.err}}
	case len(rec.fields) == altColumns:
		r.hasAliases = true
		alias := sdnAlias{rec.line, rec.fields[0], rec.fields[3]}
		if _, isKnown := r.kinds[alias.number]; !isKnown {
			r.earlyAliases = append(r.earlyAliases, alias)
			return p, nil
		}
		return r.aliasParty(alias), nil
	case len(rec.fields) == commentColumns:
		r.comments = append(r.comments, rec)
	case len(rec.fields[sdnRemarksColumn]) >= sdnMaxRemarks:
		r.longRecords = append(r.longRecords, rec)
	default:
		return r.recordParty(rec), nil
	}
	return p, nil
}

func (r *usTreasuryReader) recordParty(rec record) party {
	p := party{line: rec.line, reference: rec.fields[0]}
	remarks := rec.fields[sdnRemarksColumn]
	var rest string
	if len(remarks) >= sdnMaxRemarks {
		rest = r.takeComments(p.reference)
	}
	isCutOff := rest == "" && len(remarks) >= sdnMaxRemarks && !strings.HasSuffix(remarks, ".")
	if isCutOff {
		r.lacksRest[p.reference] = true
	}
	r.kinds[p.reference] = p.addIdentifiers(rec.fields[1], rec.fields[2], rec.fields[3], strings.TrimSpace(remarks+rest), isCutOff)
	return p
}

// record returns the next record, with -0- replaced by "". Line numbers restart in each file. Remarks keep
// their spaces, at which they may have been cut.
func (r *usTreasuryReader) record() (record, error) {
	rec, err := nextRecord(r.lines)
	for err == nil && rec.text == sdnEOF {
		r.lines.number = 0
		rec, err = nextRecord(r.lines)
	}
	if strings.HasPrefix(rec.text, sdnEOF) { // the next file begins here
		r.lines.number, rec.line = 1, 1
	}
	if err != nil || rec.err != nil {
		return rec, err
	}
	if len(rec.fields) != sdnColumns && len(rec.fields) != altColumns && !isRestOfRemarks(rec.fields) {
		rec.err = wrongColumnsError(rec)
		return rec, nil
	}
	rec.fields[0] = strings.TrimLeft(rec.fields[0], sdnEOF)
	for i, field := range rec.fields {
		isRemarks := i == len(rec.fields)-1
		if trimmed := strings.TrimSpace(field); trimmed == sdnEmptyField {
			rec.fields[i] = ""
		} else if !isRemarks {
			rec.fields[i] = trimmed
		}
	}
	return rec, nil
}

func wrongColumnsError(rec record) error {
	return problem.Errorf("the record has %d columns; expected %d for sdn.csv or %d for alt.csv", len(rec.fields), sdnColumns, altColumns)
}

// takeComments removes and returns the rest of a record's remarks.
func (r *usTreasuryReader) takeComments(number string) (rest string) {
	r.comments = slices.DeleteFunc(r.comments, func(comment record) bool {
		if comment.fields[0] == number {
			rest += comment.fields[1]
		}
		return comment.fields[0] == number
	})
	return rest
}

func isRestOfRemarks(fields []string) bool {
	return len(fields) == commentColumns && strings.Trim(fields[0], sdnEOF+" 0123456789") == ""
}

// nextEarlyAlias returns an alias that was read before its record. It is called after all records
// have been read.
func (r *usTreasuryReader) nextEarlyAlias() (party, error) {
	if len(r.kinds) == 0 {
		return party{}, problem.Errorf("file: the input has only aliases (alt.csv) and no main records (sdn.csv); import both files together")
	}
	alias := r.earlyAliases[0]
	r.earlyAliases = r.earlyAliases[1:]
	return r.aliasParty(alias), nil
}

func (r *usTreasuryReader) aliasParty(a sdnAlias) party {
	p := party{line: a.line, reference: a.number}
	switch kind, isKnown := r.kinds[a.number]; {
	case !isKnown:
		p.ids = []identifier{{
			text: a.name,
			err:  problem.Errorf("sdn.csv has no record %s; fetch both files on the same day", a.number),
		}}
	case kind == 0:
		p.ids = []identifier{{text: a.name, skipReason: skipReasonShip}}
	case kind == risk.KindPerson:
		p.addNames(kind, putFirstNameFirst(a.name), strongAlias)
	default:
		p.addNames(kind, a.name, strongAlias)
	}
	return p
}

// lacksAliases reports whether a record's aliases may be missing because alt.csv was not read.
func (r *usTreasuryReader) lacksAliases(number string) bool {
	_, isKnown := r.kinds[number]
	return isKnown && !r.hasAliases
}

// addIdentifiers adds the identifiers of a record. It returns KindPerson or KindCompany, or 0 for a
// ship or aircraft.
func (p *party) addIdentifiers(name, partyType, programme, remarks string, isCutOff bool) risk.Kind {
	kind := risk.KindCompany
	items := strings.Split(remarks, "; ")
	likelyIssuers := sdnRegistrationCountries(items)
	switch partyType {
	case "individual":
		kind = risk.KindPerson
		likelyIssuers = sdnNationalities(items)
		p.addNames(kind, putFirstNameFirst(name), primaryName)
	case "":
		p.addNames(kind, name, primaryName)
	default:
		p.ids = append(p.ids, identifier{text: name, skipReason: skipReasonShip})
		return 0
	}
	if n := len(items) - 1; isCutOff {
		p.ids = append(p.ids, identifier{
			text: items[n],
			err:  problem.Errorf("this item is incomplete because the remarks are cut off after %d characters; import sdn_comments.csv too, which has the rest", sdnMaxRemarks),
		})
		items = items[:n]
	}
	// The sanctioned countries are the last resort when a document's issuer is unknown.
	sanctionedCountries := programmeTargets(programme)
	for _, item := range items {
		p.addRemark(kind, trimRemark(item), likelyIssuers, sanctionedCountries)
	}
	return kind
}

// trimRemark removes a trailing full stop and a leading "alt.".
func trimRemark(item string) string {
	item = strings.TrimSuffix(strings.TrimSpace(item), ".")
	if rest, found := strings.CutPrefix(strings.ToLower(item), "alt. "); found {
		item = item[len(item)-len(rest):]
	}
	return item
}

// putFirstNameFirst turns "LAST, First" into "First LAST".
func putFirstNameFirst(name string) string {
	if last, first, found := strings.Cut(name, ", "); found {
		return first + " " + last
	}
	return name
}

// sdnNationalities returns a person's nationalities, falling back to the countries of birth.
func sdnNationalities(items []string) []string {
	var nationalities, birthCountries []string
	for _, item := range items {
		item = trimRemark(item)
		if name, found := cutLabel(item, []string{"nationality ", "citizen "}); found && !slices.Contains(nationalities, name) {
			nationalities = append(nationalities, name)
		}
		if place, found := cutLabel(item, []string{"POB "}); found {
			if country := countryAtEnd(place); !slices.Contains(birthCountries, country) {
				birthCountries = append(birthCountries, country)
			}
		}
	}
	if nationalities == nil {
		return birthCountries
	}
	return nationalities
}

// countryAtEnd returns the country at the end of a place: "Korea, North" for "Pyongyang, Korea, North".
func countryAtEnd(place string) string {
	parts := strings.Split(place, ", ")
	if n := len(parts); n > 1 && lookupCountry(parts[n-2]+", "+parts[n-1]) != "" {
		return parts[n-2] + ", " + parts[n-1]
	}
	return parts[len(parts)-1]
}

// sdnRegistrationCountries returns the countries that a company's remarks mention as issuers of its registration
// numbers.
func sdnRegistrationCountries(items []string) (issuers []string) {
	for _, item := range items {
		if name, found := cutLabel(trimRemark(item), []string{"nationality of registration "}); found && !slices.Contains(issuers, name) {
			issuers = append(issuers, name)
		}
		_, number, found := cutNumberLabel(trimRemark(item))
		_, _, brackets := splitNumber(removeDates(number))
		if found && lookupCountry(brackets) != "" && !slices.Contains(issuers, brackets) {
			issuers = append(issuers, brackets)
		}
	}
	return issuers
}

// Labels that introduce an identifier in a remark, most frequent spelling first.
var (
	sdnAliasLabels = []string{"a.k.a. ", "f.k.a. ", "n.k.a. "}
	sdnEmailLabels = []string{"Email Address ", "Email:", "Email "}
	sdnSiteLabels  = []string{"Website ", "Website: "}
	sdnPhoneLabels = []string{"Telephone No. ", "Telephone Number ", "Telephone Number: ", "Telephone: ", "Telephone ",
		"Phone No. ", "Phone Number ", "Phone: ", "PHONE "}
	sdnWalletLabels = []string{"Digital Currency Address - "}
	sdnBICLabels    = []string{"SWIFT/BIC "}
	// sdnIgnoredLabels introduce remarks that may contain digits but do not identify the party.
	sdnIgnoredLabels = []string{"DOB ", "POB ", "Linked To: ", "Organization ", "Fax", "FAX"}
)

// addRemark adds the identifier in a remark, if there is one.
func (p *party) addRemark(kind risk.Kind, item string, likelyIssuers, sanctionedCountries []string) {
	if name, found := cutLabel(item, sdnAliasLabels); found {
		name = strings.Trim(name, "'")
		if kind == risk.KindPerson {
			name = putFirstNameFirst(name)
		}
		p.addNames(kind, name, weakAlias)
	} else if address, found := cutLabel(item, sdnEmailLabels); found {
		p.ids = append(p.ids, identifier{kind: risk.KindEmail, value: address, text: item})
	} else if site, found := cutLabel(item, sdnSiteLabels); found {
		p.addSite(site)
	} else if number, found := cutLabel(item, sdnPhoneLabels); found {
		p.addPhone(number)
	} else if coin, found := cutLabel(item, sdnWalletLabels); found {
		p.ids = append(p.ids, identifier{kind: risk.KindWallet, value: strings.Replace(coin, " ", ":", 1), text: item})
	} else if bic, found := cutLabel(item, sdnBICLabels); found && kind == risk.KindCompany {
		p.addBank(bic)
	} else if _, isIgnored := cutLabel(item, sdnIgnoredLabels); !isIgnored {
		p.addRemarkNumber(kind, item, likelyIssuers, sanctionedCountries)
	}
}

func (p *party) addRemarkNumber(kind risk.Kind, item string, likelyIssuers, sanctionedCountries []string) {
	label, number, found := cutNumberLabel(item)
	if !found {
		return
	}
	// Look up the type of the number, such as a passport number or a tax ID.
	registers := personRegisters
	if kind == risk.KindCompany {
		registers = companyRegisters
	}
	if findRegister(registers, label).name == "" {
		p.ids = append(p.ids, identifier{kind: kind, text: item, skipReason: skipReasonNumber})
		return
	}
	p.addNumber(kind, document{
		descriptions:      []string{label},
		number:            removeDates(number),
		likelyIssuers:     likelyIssuers,
		fallbackCountries: sanctionedCountries,
	})
}

// removeDates strips the issue and expiry dates that follow a document number.
func removeDates(number string) string {
	for _, date := range []string{" issued ", " Issued ", " expires ", " Expires "} {
		number, _, _ = strings.Cut(number, date)
	}
	return number
}

func cutLabel(item string, labels []string) (string, bool) {
	for _, label := range labels {
		if rest, found := strings.CutPrefix(item, label); found {
			return strings.TrimSpace(rest), true
		}
	}
	return "", false
}
