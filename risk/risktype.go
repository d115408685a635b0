package risk

import (
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/risknet/risknet/internal/problem"
)

// CodeTable selects a table of risk types. The Payment & Clearing Association of China publishes
// one for merchants and one for persons.
type CodeTable uint8

// The tables. The zero value means unspecified, in which case numbers refer to the merchant table.
const (
	MerchantTable CodeTable = 1 + iota
	PersonTable
	codeTableCount
)

var codeTableNames = [codeTableCount]string{MerchantTable: "merchant", PersonTable: "person"}

func (t CodeTable) String() string { return nameOf(codeTableNames[:], uint8(t), "code table") }

// ParseCodeTable reads a table's name.
func ParseCodeTable(name string) (CodeTable, error) {
	n, err := parseName(codeTableNames[:], name, "code table")
	return CodeTable(n), err
}

// ParsedRiskType is the result of [ParseRiskType].
type ParsedRiskType struct {
	Code uint16
	// IsAmbiguous is set if no table was specified and the text could refer to either table. For a
	// name, it is set only if the person's risk type describes a victim, because a victim must not
	// be mistaken for a suspect.
	IsAmbiguous bool
}

// ParseRiskType parses the number of a risk type, its name in either language, or both, such as
// "04", "失窃卡（受害人信息）" or "04 失窃卡（受害人信息）". A number without a name is looked up in the given table.
func ParseRiskType(text string, table CodeTable) (ParsedRiskType, error) {
	normalised := normaliseRiskTypeName(text)
	digitCount := len(normalised) - len(strings.TrimLeft(normalised, "0123456789"))
	name := strings.TrimLeft(normalised[digitCount:], "-_:.,、/|)]")
	if n, err := strconv.ParseUint(normalised[:digitCount], 10, 16); err == nil {
		if name == "" || normalised[digitCount:] == ".0" { // spreadsheets write 4 as 4.0
			return findTypeByNumber(text, uint16(n), table)
		}
		if codes := codesByName[name]; len(codes) > 0 {
			index := slices.IndexFunc(codes, func(code uint16) bool { return code == uint16(n) || code == PersonCodeOffset+uint16(n) })
			if index < 0 {
				return ParsedRiskType{}, problem.Errorf("%q has the number of one risk type and the name of another; see risknet codes", text)
			}
			return ParsedRiskType{Code: codes[index]}, nil
		}
	}
	return findTypeByName(text, codesByName[normalised], table)
}

func findTypeByNumber(text string, n uint16, table CodeTable) (ParsedRiskType, error) {
	if n > PersonCodeOffset && n <= MaxPersonCode || n < PersonCodeOffset && table == PersonTable {
		code := PersonCodeOffset + n%PersonCodeOffset
		if _, known := RiskTypeOf(code); !known {
			return ParsedRiskType{}, problem.Errorf("%q is not the number of a risk type of persons; see risknet codes", text)
		}
		return ParsedRiskType{Code: code}, nil
	}
	if n > MaxCode {
		return ParsedRiskType{}, unknownTypeError(text)
	}
	_, isPersonTypeToo := RiskTypeOf(PersonCodeOffset + n)
	return ParsedRiskType{Code: n, IsAmbiguous: table == 0 && isPersonTypeToo && n != 99}, nil // 99 means "other" in both tables
}

// findTypeByName picks one of the codes that match a name. It prefers merchant codes, unless table
// is PersonTable.
func findTypeByName(text string, codes []uint16, table CodeTable) (ParsedRiskType, error) {
	if len(codes) == 0 {
		return ParsedRiskType{}, unknownTypeError(text)
	}
	merchantCodes, personCodes := codes, []uint16(nil)
	if index := slices.IndexFunc(codes, func(code uint16) bool { return code > PersonCodeOffset }); index >= 0 {
		merchantCodes, personCodes = codes[:index], codes[index:]
	}
	switch {
	case len(merchantCodes) > 0 && (table != PersonTable || len(personCodes) == 0):
		return ParsedRiskType{Code: merchantCodes[0], IsAmbiguous: table == 0 && slices.ContainsFunc(personCodes, IsVictimType)}, nil
	case len(personCodes) == 1:
		return ParsedRiskType{Code: personCodes[0]}, nil
	}
	var names []string
	for _, code := range personCodes {
		riskType, _ := RiskTypeOf(code)
		names = append(names, riskType.Chinese)
	}
	return ParsedRiskType{}, problem.Errorf("%q could mean a victim or a suspect; write %s", text, strings.Join(names, " or "))
}

func unknownTypeError(text string) error {
	return problem.Errorf("%q is not a whole number from 0 to %d, nor the name of a risk type; run risknet codes for a list", text, MaxCode)
}

// codesByName maps a name, normalised by normaliseRiskTypeName, to its codes in ascending order.
var codesByName = func() map[string][]uint16 {
	names := map[string][]uint16{}
	add := func(code uint16, name string) {
		if name = normaliseRiskTypeName(name); !slices.Contains(names[name], code) {
			names[name] = append(names[name], code)
		}
	}
	for _, t := range riskTypes {
		for _, name := range append(strings.Split(t.Chinese, "、"), t.Chinese, t.English) {
			add(t.Code, name)
		}
	}
	for _, t := range personTypes {
		for _, name := range []string{t.Chinese, t.English, strings.Replace(t.Chinese, "信息）", "）", 1)} {
			add(t.Code, name)
		}
		if shortName, role, found := strings.Cut(t.Chinese, "（"); found && (strings.Contains(role, "受害人") || strings.Contains(role, "嫌疑人")) {
			add(t.Code, shortName)
		}
	}
	return names
}()

// normaliseRiskTypeName removes spaces, and converts letters to lower case. It also converts
// full-width characters to ASCII.
func normaliseRiskTypeName(text string) string {
	return strings.Map(func(r rune) rune {
		if r >= 0xff01 && r <= 0xff5e { // the full-width forms of ASCII
			r -= 0xff01 - '!'
		}
		if unicode.IsSpace(r) {
			return -1
		}
		return unicode.ToLower(r)
	}, text)
}
