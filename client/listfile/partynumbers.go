package listfile

import (
	"cmp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/textform"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// numberType is the type of an official number. It is either a register, such as a tax register, or
// a document, such as a passport.
type numberType struct {
	word    string // keyword to look for in a description
	name    string // name used in identifiers, such as PASSPORT in GB/PASSPORT/123
	country string // code of the issuer, if it is always the same country
}

// globalRegisterCountries maps each worldwide register to the country where it is based. That
// country is always used as the issuer, even if the list gives a different country for the company.
var globalRegisterCountries = map[string]string{"DUNS": "US", "IMO": "GB", "LEI": "CH"}

// personRegisters and companyRegisters are in priority order. The first match wins.
var personRegisters = []numberType{
	{"driv", "DRIVING-LICENCE", ""}, {"travel doc", "TRAVEL-DOCUMENT", ""}, {"laissez", "TRAVEL-DOCUMENT", ""},
	{"passport", "PASSPORT", ""}, {"passeport", "PASSPORT", ""}, {"pasaporte", "PASSPORT", ""},
	{"social security", "SOCIAL-SECURITY", ""}, {"ssn", "SOCIAL-SECURITY", "US"}, {"birth", "BIRTH-CERTIFICATE", ""},
	{"ration card", "RATION-CARD", ""}, {"militar", "MILITARY-ID", ""}, {"servicem", "MILITARY-ID", ""}, {"fardc", "MILITARY-ID", ""},
	{"voter", "VOTER-ID", ""}, {"elector", "VOTER-ID", ""}, {"i.f.e.", "VOTER-ID", "MX"}, {" le number", "VOTER-ID", "PE"},
	{"student", "STUDENT-ID", ""}, {"seafarer", "SEAFARER-ID", ""}, {"refugee", "REFUGEE-ID", ""}, {"visa", "VISA", ""},
	{"italian fiscal", "TAX-ID", "IT"}, {"fiscal", "TAX-ID", ""}, {" tax", "TAX-ID", ""}, {"r.f.c", "TAX-ID", "MX"}, {" rfc ", "TAX-ID", "MX"},
	{" nit ", "TAX-ID", ""}, {" ruc ", "TAX-ID", ""}, {" rif ", "TAX-ID", ""}, {" rtn ", "TAX-ID", ""}, {"c.u.i.t", "TAX-ID", "AR"},
	{"alien", "RESIDENCE", ""}, {"resid", "RESIDENCE", ""}, {"n.i.e.", "RESIDENCE", "ES"},
	{"of nationality", "NATIONALITY", ""}, {"iraqi nationality", "NATIONALITY", "IQ"},
	{"c.u.r.p.", "ID", "MX"}, {"c.u.i.p.", "ID", "MX"}, {"c.u.i.", "ID", "GT"}, {"d.n.i.", "ID", ""},
	{"identi", "ID", ""}, {"national", "ID", ""}, {"cedula", "ID", ""}, {"personal id", "ID", ""}, {"citizen", "ID", ""}, {"numerical code", "ID", ""},
	{"licen", "LICENCE", ""}, {"matricula", "REGISTRATION", ""}, {"registration number", "REGISTRATION", ""}, {" id ", "ID", ""},
}

var companyRegisters = []numberType{
	{"social credit", "REGISTRATION", "CN"}, {"swift", "BIC", ""}, {"bik ", "BIK", "RU"}, {"d-u-n-s", "DUNS", ""},
	{" imo ", "IMO", ""}, {"maritime organi", "IMO", ""}, {"charity", "CHARITY", ""}, {"gazette", "GAZETTE", "RU"},
	{" tax", "TAX-ID", ""}, {"v.a.t.", "TAX-ID", ""}, {" vat ", "TAX-ID", ""}, {" nit ", "TAX-ID", ""}, {" ruc ", "TAX-ID", ""}, {" rif ", "TAX-ID", ""},
	{"r.f.c", "TAX-ID", "MX"}, {" rfc ", "TAX-ID", "MX"}, {"fein", "TAX-ID", "US"}, {"fiscal", "TAX-ID", ""}, {"c.u.i.t", "TAX-ID", "AR"},
	{"c.i.f.", "TAX-ID", "ES"}, {" rtn ", "TAX-ID", ""}, {"tributaria", "TAX-ID", ""}, {"rsin", "TAX-ID", "NL"},
	{"licen", "LICENCE", ""}, {"permit", "LICENCE", ""}, {"national id", "COMPANY-ID", ""}, {"identification number", "COMPANY-ID", ""},
	{"regist", "REGISTRATION", ""}, {"company number", "REGISTRATION", ""}, {"company id", "REGISTRATION", ""}, {"commerc", "REGISTRATION", ""},
	{"matricula", "REGISTRATION", "CO"}, {"folio mercantil", "REGISTRATION", "MX"}, {"c.r.", "REGISTRATION", ""}, {"chamber", "REGISTRATION", ""},
	{"incorporation", "REGISTRATION", ""}, {"enterprise number", "REGISTRATION", ""}, {"branch unit", "REGISTRATION", ""},
	{"business number", "REGISTRATION", ""}, {"file number", "REGISTRATION", ""}, {"legal entity", "REGISTRATION", ""},
}

// findRegister returns the register for the first description that matches. Pass the most specific
// description first.
func findRegister(registers []numberType, descriptions ...string) numberType {
	for _, text := range descriptions {
		text = " " + strings.ToLower(textform.OneLine(text)) + " "
		for _, r := range registers {
			if strings.Contains(text, r.word) {
				return r
			}
		}
	}
	return numberType{}
}

// labelLastWords is the set of words that can end a label such as "Passport No.". The words are
// stored without surrounding punctuation.
var labelLastWords = func() map[string]bool {
	words := map[string]bool{}
	for _, word := range strings.Fields("no number # id card code passport license licence certificate account registry registration nacional electoral " +
		"identidad identification laissez-passer visanumberid imo swift/bic uscc usccc ru ssn fein nit ruc rif rtn rfc rsin " +
		"r.f.c c.r c.u.r.p c.u.i.p c.u.i.t c.u.i c.i.f d.n.i n.i.e i.f.e") {
		words[word] = true
	}
	return words
}()

// cutNumberLabel splits a remark such as "Passport No. 123" into its label and number.
func cutNumberLabel(item string) (label, number string, found bool) {
	fields := strings.Fields(item)
	end := 0
	for i, field := range fields {
		if labelLastWords[strings.ToLower(strings.Trim(field, ".:(),"))] {
			end = i + 1
		} else if hasDigit(field) {
			break
		}
	}
	if end == 0 || end == len(fields) || !slices.ContainsFunc(fields[end:], hasDigit) {
		return "", "", false
	}
	return strings.Join(fields[:end], " "), strings.Join(fields[end:], " "), true
}

// issuerFromFormat infers the country from the format of a number. It recognises German commercial
// register numbers, and Russian (ОГРН) and Chinese numbers with a valid check digit.
func issuerFromFormat(number string) string {
	_, idErr := token.Normalise(risk.KindPerson, "CN-ID/"+number)
	if _, creditErr := token.Normalise(risk.KindCompany, number); idErr == nil || creditErr == nil {
		return "CN"
	}
	if strings.HasPrefix(number, "HRA") || strings.HasPrefix(number, "HRB") {
		return "DE"
	}
	n, err := strconv.Atoi(number)
	if err == nil && len(number) == 13 && (number[0] == '1' || number[0] == '5') && n/10%11%10 == n%10 {
		return "RU"
	}
	return ""
}

// issuerFromLabel finds the country in a label, such as UK Company Number or Kenyan ID No.
func issuerFromLabel(label string) string {
	if code := leadingCountry(label); code != "" {
		return code
	}
	for _, word := range strings.Fields(label) {
		word = strings.ToLower(strings.Trim(word, ".,:()"))
		if code := cmp.Or(countriesByWord[word], lookupCountry(word)); code != "" {
			return code
		}
	}
	return ""
}

// countriesByWord maps adjectives, abbreviations and regions such as Delaware to country codes.
var countriesByWord = map[string]string{
	"afghan": "AF", "algerian": "DZ", "australian": "AU", "belgian": "BE", "bosnian": "BA", "british": "GB", "canadian": "CA", "car": "CF",
	"chinese": "CN", "congolese": "CD", "danish": "DK", "delaware": "US", "dubai": "AE", "dutch": "NL", "egyptian": "EG", "filipino": "PH",
	"finnish": "FI", "french": "FR", "german": "DE", "indian": "IN", "indonesian": "ID", "iranian": "IR", "iraqi": "IQ", "istanbul": "TR",
	"italian": "IT", "jordanian": "JO", "kenyan": "KE", "kuwaiti": "KW", "lebanese": "LB", "libyan": "LY", "malaysian": "MY", "malian": "ML",
	"moroccan": "MA", "norwegian": "NO", "omani": "OM", "pakistani": "PK", "paraguayan": "PY", "philippine": "PH", "qatari": "QA",
	"romanian": "RO", "russian": "RU", "rwandan": "RW", "saudi": "SA", "somali": "SO", "spanish": "ES", "sudanese": "SD", "swedish": "SE",
	"swiss": "CH", "syrian": "SY", "tanzanian": "TZ", "tunisian": "TN", "turkish": "TR", "u.s.a": "US", "uae": "AE", "ugandan": "UG",
	"ukrainian": "UA", "yemeni": "YE",
}

// document is an identity document or a register entry, as the sanctions list describes it.
type document struct {
	descriptions      []string // most specific first
	number            string   // the number, perhaps with words around it
	country           string   // English name of the issuer
	likelyIssuers     []string // a person's nationalities, or the issuers of a company's other numbers
	fallbackCountries []string // countries of the address or the sanctions programme
}

// documentWords are generic words that may precede a number without indicating an issuer.
const documentWords = " diplomatic service provisional passport national identity identification card personal social security number no "

// addNumber adds a person's document as country/document/number, or a company's register entry as
// country/register/number. If the issuer is unknown, it adds one identifier for each candidate
// country; see [document.candidateIssuers].
func (p *party) addNumber(kind risk.Kind, d document) {
	text := textform.OneLine(strings.Join([]string{d.descriptions[len(d.descriptions)-1], d.number}, " "))
	if d.country != "" {
		text += " (" + textform.OneLine(d.country) + ")"
	}
	id := identifier{kind: kind, text: text}
	words, number, note := splitNumber(d.number)
	registers, form := personRegisters, "country/document/number"
	if kind != risk.KindPerson {
		registers, form = companyRegisters, "country/register/number"
	}
	reg := findRegister(registers, append([]string{words}, d.descriptions...)...)
	compact := strings.NewReplacer(" ", "", "-", "", ".", "").Replace(number)
	if strings.HasPrefix(reg.word, "legal entity") && len(compact) == 20 {
		reg.name = "LEI"
	}
	countries := d.candidateIssuers(words, compact, note, reg)
	var err error
	switch {
	case reg.name == "":
		err = problem.Errorf("the document type is unknown")
	case len(countries) == 0:
		err = problem.Errorf("the issuing country is unknown")
	case number == "":
		err = problem.Errorf("the number cannot be separated from the surrounding text")
	}
	if err != nil {
		id.err = problem.Errorf("%s: %w; report the number manually in the form %s", kind, err, form)
		p.ids = append(p.ids, id)
		return
	}
	for _, country := range countries {
		id.value = country + "/" + reg.name + "/" + number
		if kind == risk.KindCompany && country == "CN" && len(compact) == 18 {
			id.value = compact // a Chinese company's 18-character credit code needs no prefix
		}
		p.ids = append(p.ids, id)
		if strings.Contains(id.value, ".") { // payment systems write the number without dots
			id.value = country + "/" + reg.name + "/" + compact
			p.ids = append(p.ids, id)
		}
	}
}

// identifyIssuer returns the code of the issuing country. If the list specifies an issuer that is not
// recognised, the code is empty and mentionsIssuer is true.
func (d *document) identifyIssuer(words, number, note string, reg numberType) (country string, mentionsIssuer bool) {
	switch {
	case globalRegisterCountries[reg.name] != "":
		return globalRegisterCountries[reg.name], true
	case d.country != "":
		return lookupCountry(d.country), true
	}
	code := leadingCountry(note)
	for _, description := range append([]string{words}, d.descriptions...) {
		code = cmp.Or(code, issuerFromLabel(description))
	}
	code = cmp.Or(code, issuerFromFormat(number), reg.country)
	if code != "" {
		return code, true
	}
	return "", slices.ContainsFunc(strings.Fields(words), func(word string) bool {
		return !strings.Contains(documentWords, " "+strings.ToLower(strings.Trim(word, ".:"))+" ")
	})
}

// addBank adds a bank by its BIC (ISO 9362). Characters 5 and 6 of a BIC are the country.
func (p *party) addBank(bic string) {
	id := identifier{kind: risk.KindCompany, text: "SWIFT/BIC " + bic}
	bic = strings.ToUpper(strings.TrimSpace(bic))
	if len(bic) != 8 && len(bic) != 11 || strings.ContainsFunc(bic, isInvalidInNumber) {
		id.err = problem.Errorf("company: a BIC must have 8 or 11 letters or digits; report the bank manually in the form country/BIC/number")
	} else {
		id.value = bic[4:6] + "/BIC/" + bic
	}
	p.ids = append(p.ids, id)
}

// splitNumber splits text such as "Passport 123 (Iran)" into the leading words, the number and a
// trailing note. The note may be in brackets, follow a comma, or simply follow the number. The
// number is empty if the split is uncertain.
func splitNumber(text string) (words, number, note string) {
	text = textform.OneLine(text)
	for strings.HasSuffix(text, ")") {
		open := strings.LastIndexByte(text, '(')
		if open <= 0 {
			break
		}
		if content := text[open+1 : len(text)-1]; len(content) == 1 && text[open-1] != ' ' {
			text = text[:open] + content // the brackets hold a check digit, as in K123456(7)
		} else if text = strings.TrimSpace(text[:open]); lookupCountry(note) == "" {
			note = content
		}
	}
	if before, after, found := strings.Cut(text, ", "); found {
		text = before
		note = cmp.Or(note, after)
	}
	fields := strings.Fields(strings.ReplaceAll(text, "#", " "))
	first := slices.IndexFunc(fields, hasDigit)
	if first < 0 {
		return text, "", note
	}
	// Up to three letters before the digits belong to the number, as in PS 472330208.
	for first > 0 &&
		countLetters(fields[first-1]) <= 3 &&
		!strings.HasSuffix(fields[first-1], ":") &&
		!strings.EqualFold(strings.Trim(fields[first-1], "."), "no") {
		first--
	}
	words = strings.Join(fields[:first], " ")
	fields = fields[first:]
	end := slices.IndexFunc(fields, func(field string) bool { return !hasDigit(field) && countLetters(field) > 3 })
	if end > 0 {
		if slices.ContainsFunc(fields[end:], hasDigit) {
			return words, "", note
		}
		fields, note = fields[:end], cmp.Or(note, strings.Join(fields[end:], " ")) // the trailing words are the place of registration
	}
	for _, field := range fields {
		if strings.ContainsFunc(field, isInvalidInNumber) || strings.EqualFold(strings.Trim(field, ".:"), "no") {
			return words, "", note
		}
	}
	return words, strings.ReplaceAll(strings.Join(fields, " "), "/", "-"), note
}

// leadingCountry returns the code of the country named at the start of text. It tries up to ten
// words; the longest country name has eight.
func leadingCountry(text string) string {
	fields := strings.Fields(text)
	for n := min(len(fields), 10); n > 0; n-- {
		if code := lookupCountry(strings.Join(fields[:n], " ")); code != "" {
			return code
		}
	}
	return ""
}

func hasDigit(text string) bool { return strings.ContainsFunc(text, unicode.IsDigit) }

func countLetters(text string) (n int) {
	for _, c := range text {
		if unicode.IsLetter(c) {
			n++
		}
	}
	return n
}

func isInvalidInNumber(c rune) bool {
	return !unicode.IsLetter(c) && !unicode.IsDigit(c) && !strings.ContainsRune("-/.()", c)
}
