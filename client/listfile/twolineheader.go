package listfile

import (
	"regexp"
	"strings"
)

// A header may have two lines. A group heading, such as "payer", appears above the titles of its
// columns. A unit, such as "yuan", appears below the title of an amount column.
//
//	order ID | payer |         | amount
//	         | phone | account | yuan

// unitOnlyCell matches a unit written below an amount column's title.
var unitOnlyCell = regexp.MustCompile(`^(?i:[(（]?(?:人民币)?[十百千万亿]*(?:元|圆|分|角|yuan|fen|cny|rmb)[)）]?)$`)

// joinTitles merges the two lines of a header. joined is false if the lower line is not part of the
// header.
func joinTitles(upper, lower []string, isKnownTitle func(string) bool) (titles []string, joined bool) {
	cellAt := func(line []string, column int) string {
		if column < len(line) {
			return strings.TrimSpace(line[column])
		}
		return ""
	}
	group := "" // an upper title that spans several columns
	for column := range max(len(upper), len(lower)) {
		above, below := cellAt(upper, column), cellAt(lower, column)
		isGroup := cellAt(upper, column+1) == "" && cellAt(lower, column+1) != "" || partyPrefix(above) != ""
		switch {
		case below == "" || above == below:
			titles, group = append(titles, above), ""
			continue
		case above != "" && unitOnlyCell.MatchString(below):
			titles, joined = append(titles, above+"("+strings.Trim(below, "()（）")+")"), true
			continue
		case above != "" && !isGroup, above == "" && group == "", strings.ContainsAny(below, "0123456789") && !isKnownTitle(below):
			return nil, false // the lower line has values, so it is a data row
		case above != "":
			group = above
		}
		title := below
		if fullTitle := partyPrefix(group) + below; isKnownTitle(fullTitle) {
			title = fullTitle
		} else if fullTitle = group + below; !isKnownTitle(below) && isKnownTitle(fullTitle) {
			title = fullTitle
		}
		titles, joined = append(titles, title), joined || isKnownTitle(title)
	}
	return titles, joined
}

// partyPrefix returns the prefix for the titles below a group heading such as "payer". It returns
// "" if the heading is not a known party or role.
func partyPrefix(group string) string {
	name := strings.TrimSuffix(NormaliseTitle(group), "信息")
	for _, word := range rolePrefixes {
		if name != "" && strings.Trim(word.prefix, "_") == name {
			return word.prefix
		}
	}
	return ""
}
