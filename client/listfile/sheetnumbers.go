package listfile

import (
	"math"
	"math/big"
	"regexp"
	"strconv"
	"strings"
	"time"
)

// numberStyle describes how a cell style shows numbers.
type numberStyle struct {
	showsDate, showsTime bool
	minDigits            int // pad with leading zeros to this many digits
	decimals             int
	amount               amountStyle
}

// readStyles reads the number format of each cell style in the workbook.
func (b *workbook) readStyles(part string) error {
	codes := map[string]string{} // custom formats by ID
	isCellStyle := false
	return b.eachElement(part, maxPartBytes, func(_ *xmlReader, e element) error {
		switch e.name {
		case "numFmt":
			codes[e.attribute("numFmtId")] = e.attribute("formatCode")
		case "cellStyleXfs", "dxfs", "cellStyles":
			isCellStyle = false
		case "cellXfs":
			isCellStyle = true
		case "xf":
			if isCellStyle {
				id := e.attribute("numFmtId")
				code, isDefined := codes[id]
				if !isDefined {
					code = builtInFormat(id)
				}
				b.styles = append(b.styles, parseNumberStyle(code))
			}
		}
		return nil
	})
}

// builtInFormat returns the format for a predefined ID (ECMA-376, 18.8.30). IDs 27 to 58 are used
// by Chinese, Japanese and Korean spreadsheets.
func builtInFormat(id string) string {
	n, _ := strconv.Atoi(id)
	switch {
	case n == 2 || n == 4 || n == 7 || n == 8 || n == 39 || n == 40 || n == 43 || n == 44:
		return "0.00"
	case n >= 14 && n <= 17 || n >= 27 && n <= 31 || n == 36 || n >= 50 && n <= 54 || n == 57 || n == 58:
		return "yyyy-mm-dd"
	case n >= 18 && n <= 21 || n >= 32 && n <= 35 || n >= 45 && n <= 47 || n == 55 || n == 56:
		return "h:mm:ss"
	case n == 22:
		return "yyyy-mm-dd h:mm"
	}
	return ""
}

var (
	// formatNoise matches the parts of a format that do not describe the number: quoted and escaped
	// characters, colours and languages.
	formatNoise   = regexp.MustCompile(`"[^"]*"|[\\_*].|\[[^\]]*[^\]hmsHMS][^\]]*\]|(?i:general|e[+-]0)`)
	onlyZeros     = regexp.MustCompile(`^0{2,}$`)
	fixedDecimals = regexp.MustCompile(`0\.(0{2,})([^0]|$)`)
)

func parseNumberStyle(code string) (style numberStyle) {
	style.amount = parseAmountStyle(code)
	code, _, _ = strings.Cut(formatNoise.ReplaceAllString(code, ""), ";")
	code = strings.ToLower(strings.TrimSpace(code))
	style.showsTime = strings.ContainsAny(code, "hs")
	style.showsDate = strings.ContainsAny(code, "yd") || !style.showsTime && strings.Contains(code, "m")
	if onlyZeros.MatchString(code) {
		style.minDigits = len(code)
	}
	if match := fixedDecimals.FindStringSubmatch(code); match != nil && !strings.Contains(code, "%") {
		style.decimals = len(match[1])
	}
	return style
}

const (
	// sheetDigits is the number of digits that a spreadsheet keeps and shows.
	sheetDigits     = 15
	minInexactFloat = 1e15 // floats this large may have lost digits
)

// formatNumber formats a numeric cell according to its style, without dropping integer digits. Dates are
// formatted as 2026-01-31.
func (b *workbook) formatNumber(text, style string) string {
	var s numberStyle
	if n, err := strconv.Atoi(style); err == nil && n >= 0 && n < len(b.styles) {
		s = b.styles[n]
	}
	if s.showsDate || s.showsTime {
		if day, ok := b.formatDay(text, s); ok {
			return day
		}
	}
	if strings.Trim(text, "0123456789") == "" {
		return strings.Repeat("0", max(0, s.minDigits-len(text))) + text
	}
	value, err := strconv.ParseFloat(text, 64)
	switch {
	case err != nil:
		return text
	case math.Abs(value) >= minInexactFloat:
		return strconv.FormatFloat(value, 'E', -1, 64)
	}
	plain := roundLikeSheet(value)
	if _, digits, _ := strings.Cut(plain, "."); s.decimals > 0 && len(digits) > s.decimals {
		if exact, ok := new(big.Rat).SetString(plain); ok {
			return exact.FloatString(s.decimals)
		}
	}
	return plain
}

// roundLikeSheet rounds value as a spreadsheet displays it: 4.3499999999999996 becomes 4.35.
func roundLikeSheet(value float64) string {
	value, _ = strconv.ParseFloat(strconv.FormatFloat(value, 'g', sheetDigits, 64), 64)
	return strconv.FormatFloat(value, 'f', -1, 64)
}

const (
	maxDayNumber          = 2_958_465 // 9999-12-31
	minPlausibleDayNumber = 20_000    // a day in 1954; smaller values are not assumed to be dates
	falseLeapDayNumber    = 60        // 1900-02-29: spreadsheets count it, but it never existed
)

// formatDay formats a spreadsheet's serial day number as a date, a time or both.
func (b *workbook) formatDay(text string, style numberStyle) (string, bool) {
	days, err := strconv.ParseFloat(text, 64)
	if err != nil || days < 0 || days > maxDayNumber || days >= 1 && days < minPlausibleDayNumber && !style.showsDate {
		return "", false
	}
	day, fraction := math.Modf(days)
	clock := time.Duration(math.Round(fraction*24*3600*1000)) * time.Millisecond
	if days < 1 && !style.showsDate {
		return time.Time{}.Add(clock).Format("15:04:05"), true
	}
	if days == 0 { // the result of a formula that refers to an empty cell
		return "", true
	}
	epoch := time.Date(1899, 12, 30, 0, 0, 0, 0, time.UTC)
	switch {
	case b.countsFrom1904:
		epoch = time.Date(1904, 1, 1, 0, 0, 0, 0, time.UTC)
	case day < falseLeapDayNumber:
		epoch = epoch.AddDate(0, 0, 1)
	}
	t := epoch.AddDate(0, 0, int(day)).Add(clock)
	if clock == 0 && !style.showsTime {
		return t.Format(time.DateOnly), true
	}
	return t.Format("2006-01-02 15:04:05.999"), true
}
