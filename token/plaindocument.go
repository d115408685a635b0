package token

import (
	"strings"
	"unicode"
	"unicode/utf8"

	"github.com/risknet/risknet/risk"
)

// documentTypes maps the names of a type of document to one of them. A key has only letters.
var documentTypes = func() map[string]string {
	types := map[string]string{}
	for plain, names := range map[string]string{
		"PASSPORT": "PASSPORT PASSPORTNO PASSPORTNUMBER PP PASS PASSEPORT PASAPORTE PASSAPORTO PASSAPORTE REISEPASS PASPOORT " +
			"ПАСПОРТ 护照 護照 护照号 护照号码 普通护照 外国护照 旅券 여권",
		"ID": "ID IDCARD IDNO IDNUMBER IDENTITYCARD IDENTIFICATIONNUMBER NATIONALID NATIONALIDNO NATIONALIDCARD NATIONALIDENTITYCARD " +
			"NID HKID NRIC 身份证 身份證 身分證 身份证号 身份证号码 居民身份证",
		"DRIVING LICENCE": "DRIVINGLICENCE DRIVINGLICENSE DRIVERLICENCE DRIVERLICENSE DRIVERSLICENCE DRIVERSLICENSE 驾驶证 驾照 駕照",
		"港澳居民来往内地通行证":     "回乡证 回鄉證 HOMERETURNPERMIT",
		"台湾居民来往大陆通行证":     "台胞证 台胞證",
		creditCodeType:    "USCC USCI CREDITCODE UNIFIEDSOCIALCREDITCODE 统一社会信用代码 社会信用代码 信用代码 营业执照",
	} {
		for name := range strings.FieldsSeq(names) {
			types[name] = plain
		}
	}
	return types
}()

const creditCodeType = "USCC"

// appendPlainDocument appends the plain form of country/type/number, which has one name for each type.
// A Chinese identity number or credit code gets the form that it has without a type.
func appendPlainDocument(dst []byte, kind risk.Kind, value string) []byte {
	if len(value) < 3 || value[2] != '/' {
		return dst
	}
	country := value[:3]
	written, number, _ := strings.Cut(value[3:], "/")
	var buffer [64]byte
	letters := buffer[:0]
	for _, r := range written {
		if unicode.IsLetter(r) || unicode.IsDigit(r) {
			letters = utf8.AppendRune(letters, r)
		}
	}
	plain, isKnown := documentTypes[string(letters)]
	switch isChinese := country == "CN/"; {
	case !isKnown:
		return dst
	case isChinese && plain == "ID" && kind == risk.KindPerson:
		return append(append(dst, chineseIDPrefix...), lengthenChineseID(number)...)
	case isChinese && plain == creditCodeType && kind != risk.KindPerson && len(number) == 18:
		return append(dst, number...)
	}
	dst = append(append(dst, country...), plain...)
	return append(append(dst, '/'), number...)
}
