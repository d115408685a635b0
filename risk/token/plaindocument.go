package token

import (
	"bytes"
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/risknet/risknet/risk"
)

// documentTypes maps the names of a type of document to one of them. A key has only letters and digits.
var documentTypes = func() map[string]string {
	types := map[string]string{}
	for plain, names := range map[string]string{
		"PASSPORT": "PASSPORT PASSPORTNO PASSPORTNUMBER P PP PASS PASSEPORT PASAPORTE PASSAPORTO PASSAPORTE REISEPASS PASPOORT ПАСПОРТ 旅券 여권",
		"ID": "ID IDCARD IDNO IDNUMBER IDENTITYCARD IDENTIFICATIONNUMBER NATIONALID NATIONALIDNO NATIONALIDCARD NATIONALIDENTITYCARD " +
			"NID HKID NRIC",
		"DRIVING LICENCE": "DRIVINGLICENCE DRIVINGLICENSE DRIVERLICENCE DRIVERLICENSE DRIVERSLICENCE DRIVERSLICENSE 驾驶证 驾照 駕照",
		"SOCIAL-SECURITY": "SOCIALSECURITY SOCIALSECURITYNUMBER SSN",
		"TAX-ID":          "TAXID TAXNO TAXNUMBER TIN 税号 纳税人识别号",
		"REGISTRATION":    "REGISTRATION REGISTRATIONNO REGISTRATIONNUMBER COMPANYNO COMPANYNUMBER COMPANIESHOUSE CRN 注册号",
		"港澳居民来往内地通行证":     "回乡证 回鄉證 HOMERETURNPERMIT",
		"台湾居民来往大陆通行证":     "台胞证 台胞證",
	} {
		for name := range strings.FieldsSeq(names) {
			types[name] = plain
		}
	}
	return types
}()

// documentWords are the Chinese words that decide the type, whatever else its name says, as in 二代身份证.
var documentWords = [][2]string{{"护照", "PASSPORT"}, {"護照", "PASSPORT"}, {"身份证", "ID"}, {"身份證", "ID"}, {"身分證", "ID"}}

// plainDocumentType returns the one name of a type of document. It returns an unknown name unchanged.
func plainDocumentType(written string) string {
	var buffer [64]byte
	letters := buffer[:0]
	for _, r := range written {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			letters = utf8.AppendRune(letters, r)
		}
	}
	for _, word := range documentWords {
		if bytes.Contains(letters, []byte(word[0])) {
			return word[1]
		}
	}
	if plain, isKnown := documentTypes[string(letters)]; isKnown {
		return plain
	}
	return written
}

// appendPlainDocument appends the plain form of country/type/number. It has one name for each type, and no
// dots in the number. A Chinese identity number or credit code gets the form that it has without a type,
// because its check character shows what it is.
func appendPlainDocument(dst []byte, kind risk.Kind, value string) []byte {
	if len(value) < 3 || value[2] != '/' {
		return dst
	}
	country := value[:3]
	written, number, _ := strings.Cut(value[3:], "/")
	documentType := plainDocumentType(written)
	if country == "CN/" && kind == risk.KindPerson {
		if documentType == "ID" {
			number = lengthenChineseID(number)
		}
		if id, err := normaliseChineseID(number); err == nil {
			return append(append(dst, chineseIDPrefix...), id...)
		}
	}
	if country == "CN/" && kind != risk.KindPerson {
		if code, err := normaliseCompany(number); err == nil {
			return append(dst, code...)
		}
	}
	dst = append(append(append(dst, country...), documentType...), '/')
	for part := range strings.SplitSeq(number, ".") {
		dst = append(dst, part...)
	}
	return dst
}
