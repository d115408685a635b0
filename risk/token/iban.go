package token

import (
	"strings"
)

var (
	errCountryWithoutIBAN = newIdentifierError("looks like an IBAN, but its country does not use IBANs; use the format bank code/number")
	errIBANLength         = newIdentifierError("is an IBAN with too few or too many characters for its country; check the characters")
)

// ibanLengths maps a country code to the length of its IBANs. It covers the IBAN registry (ISO
// 13616) and other countries that use the same format.
var ibanLengths = func() map[string]int {
	lengths := map[string]int{}
	for _, entry := range strings.Fields("AD24 AE23 AL28 AT20 AZ28 BA20 BE16 BG22 BH22 BI27 BR29 BY28 CH21 CR22 CY28 CZ24 DE22 DJ27 DK18 DO28 EE20 EG29 " +
		"ES24 FI18 FK18 FO18 FR27 GB22 GE22 GI23 GL18 GR27 GT28 HN28 HR21 HU28 IE22 IL23 IQ23 IS26 IT27 JO30 KW30 KZ20 LB28 LC32 LI21 LT20 LU20 LV21 LY25 " +
		"MC27 MD24 ME22 MK19 MN20 MR27 MT31 MU30 NI28 NL18 NO15 OM23 PK24 PL28 PS29 PT25 QA29 RO24 RS22 RU33 SA24 SC31 SD18 SE24 SI19 SK24 SM27 SO23 ST25 " +
		"SV28 TL23 TN24 TR26 UA29 VA22 VG24 XK20 YE30 " +
		"AO25 BF28 BJ28 CF27 CG27 CI28 CM27 CV25 DZ26 GA27 GQ27 GW25 IR26 KM27 MA28 MG27 ML28 MZ25 NE28 SN28 TD27 TG28") {
		lengths[entry[:2]] = int(entry[2]-'0')*10 + int(entry[3]-'0')
	}
	return lengths
}()

// validateAccount refuses an IBAN whose length is wrong for its country, and an account number with
// quotation marks.
func validateAccount(value string) error {
	if slash := strings.IndexByte(value, '/'); slash >= 0 {
		if strings.IndexByte(value[slash:], '\'') >= 0 {
			return errApostrophe
		}
		if strings.IndexByte(value, '"') >= 0 || strings.IndexByte(value, '`') >= 0 {
			return errQuotationMark
		}
		return nil
	}
	switch length := ibanLengths[value[:2]]; {
	case length == 0:
		return errCountryWithoutIBAN
	case length != len(value):
		return errIBANLength
	default:
		return nil
	}
}

// respellAccount removes the branch code XXX from a BIC. XXX denotes the head office and is
// optional (ISO 9362).
func respellAccount(raw string) (string, error) {
	slash := strings.IndexByte(raw, '/')
	if slash < 11 { // too short for a BIC of eleven characters
		return raw, nil
	}
	bank := strings.TrimSpace(raw[:slash])
	if len(bank) == 11 && isBIC(bank[:8]) && strings.EqualFold(bank[8:], "XXX") {
		return bank[:8] + raw[slash:], nil
	}
	return raw, nil
}

// isBIC reports whether s has the form of an 8-character BIC: six letters followed by two letters
// or digits.
func isBIC(s string) bool {
	for i := range len(s) {
		if letter := s[i] | 0x20; (letter < 'a' || 'z' < letter) && (i < 6 || !isDigit(s[i])) {
			return false
		}
	}
	return len(s) == 8
}
