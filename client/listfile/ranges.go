package listfile

import (
	"math/bits"
	"net/netip"
	"regexp"
	"slices"
	"strconv"
	"strings"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// A blacklist may write a range of addresses in two columns: its first address, and its last or a mask.

var (
	rangeEndTitle = regexp.MustCompile(`^(?:(?:ip|range|address)_?)?(?:end|last|to|stop|结束|终止|截止)(?:_?(?:ip|addr|address|range|地址|ip地址))?$`)
	maskTitle     = regexp.MustCompile(`^(?:(?:(?:sub)?net|network|ip)?_?mask(?:_?(?:bits|len|length))?|(?:prefix|cidr)(?:_?(?:len|length))?|netblock|(?:子网)?掩码(?:长度|位数)?|前缀长度)$`)
)

func isRangeTitle(title string) bool {
	name := NormaliseTitle(title)
	return rangeEndTitle.MatchString(name) || maskTitle.MatchString(name)
}

// findRangeColumns turns the unused columns that complete a column of addresses into helpers. An end goes
// before a mask.
func (r *RowReader) findRangeColumns(titles []string) {
	target := slices.IndexFunc(r.Columns, func(c Column) bool {
		return c.Field == risk.KindIP.String() || c.Field == "value" && r.kind == risk.KindIP
	})
	if target < 0 || !r.isBlacklist {
		return
	}
	add := func(field string, pattern *regexp.Regexp) {
		for col, title := range titles {
			if i := slices.Index(r.Unused, title); i >= 0 && pattern.MatchString(NormaliseTitle(title)) {
				r.Unused = slices.Delete(r.Unused, i, i+1)
				helper := auxiliaryColumn{Column: Column{Name: title, Field: field}, index: col, targets: []int{target}}
				r.helperColumns = append(r.helperColumns, helper)
			}
		}
	}
	add(helperRangeEnd, rangeEndTitle)
	add(helperMask, maskTitle)
}

// joinRange returns the prefix of a range. It returns the first cell if the two are no range.
func joinRange(helper *auxiliaryColumn, first, second string) (string, error) {
	start, err := netip.ParseAddr(normaliseCell(first))
	if err != nil {
		return first, nil //nolint:nilerr // the cell is verified as an identifier later
	}
	second = normaliseCell(second)
	if helper.Field == helperMask {
		// An address inside its network is a single host.
		if prefix := netip.PrefixFrom(start, maskLength(second)); prefix.IsValid() && prefix == prefix.Masked() {
			return prefix.String(), nil
		}
		return first, nil
	}
	end, err := netip.ParseAddr(second)
	if err != nil || end == start {
		return first, nil //nolint:nilerr // the end may be a date
	}
	for length := start.BitLen(); length >= 0; length-- {
		prefix := netip.PrefixFrom(start, length)
		if prefix == prefix.Masked() && prefix.Contains(end) && !prefix.Contains(end.Next()) {
			return prefix.String(), nil
		}
	}
	return first, problem.Errorf("ip: the range that ends in column %q is not a single prefix; split it into prefixes such as 203.0.113.0/24, one per row", helper.Name)
}

// maskLength reads 24, /24 and 255.255.255.0. It returns -1 for any other text.
func maskLength(text string) int {
	if length, err := strconv.Atoi(strings.TrimPrefix(text, "/")); err == nil && length > 0 {
		return length
	}
	mask, err := netip.ParseAddr(text)
	if err != nil {
		return -1
	}
	length := 0
	for _, part := range mask.AsSlice() {
		length += bits.OnesCount8(part)
	}
	if length == 0 || netip.PrefixFrom(mask, length).Masked().Addr() != mask {
		return -1
	}
	return length
}
