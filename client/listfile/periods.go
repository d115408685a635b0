package listfile

import (
	"regexp"
	"strconv"
	"strings"
	"time"

	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk"
)

// permanentWords maps the synonyms of "never expires" to "permanent".
var permanentWords = wordMap(map[string]string{
	"permanent": "永久 永久有效 长期 长期有效 无期限 无固定期限 无限期 不限 forever permanently indefinite indefinitely unlimited never no-expiry no-end long-term",
})

// periodUnits maps synonyms to the units of a period.
var periodUnits = wordMap(map[string]string{
	"minute": "minutes min mins 分钟", "hour": "hours hr hrs 小时 个小时", "day": "days d 天", "week": "weeks w 周 星期 个星期",
	"month": "months mo mos 个月", "year": "years y yr yrs 年",
})

var (
	periodPattern = regexp.MustCompile(`^([0-9]+|[半一二两三四五六七八九十]) *([^0-9 半一二两三四五六七八九十]+)`)
	// permanentDate matches placeholder dates such as 2099-12-31 and 9999-12-31, which mean "never
	// expires".
	permanentDate = regexp.MustCompile(`^(2099|[3-9][0-9]{3})[-/.年]?12[-/.月]?31`)
	// ambiguousPeriod matches a number followed by m or M, which could mean months or minutes.
	// ParsePeriod rejects such text. The exception is 61m to 99m: these are assumed to be minutes,
	// and the caller parses them as Go durations.
	ambiguousPeriod = regexp.MustCompile(`^([0-9]{1,2})(m|M)$`)
)

// ParsePeriod parses a period such as "3 months", 半年 or "permanent", and returns the time at which
// it ends, counting from now. isPeriod is false for any other text, including Go durations such as
// 720h.
func ParsePeriod(text string, now time.Time) (end time.Time, isPeriod bool, err error) {
	text = strings.TrimSpace(norm.NFKC.String(text))
	if match := ambiguousPeriod.FindStringSubmatch(text); match != nil {
		if n, _ := strconv.Atoi(match[1]); match[2] == "M" || n <= 60 {
			return now, true, problem.Errorf("%[1]q could mean months or minutes; write %[2]dmo or %[2]dmin", text, n)
		}
	}
	if permanentWords[foldWord(text)] != "" || permanentDate.MatchString(text) {
		return now.Add(time.Duration(risk.MaxListingMillis)*time.Millisecond - time.Minute), true, nil // leave a minute for clock skew
	}
	remaining := strings.TrimRight(text, "后内")
	for end = now; remaining != ""; isPeriod = true {
		match := periodPattern.FindStringSubmatch(remaining)
		if match == nil {
			return now, false, nil
		}
		n, ok := parseNumeral(match[1])
		unit := periodUnits[foldWord(match[2])]
		if match[1] == "半" && unit == "year" {
			n = 6
			unit = "month"
			ok = true
		}
		if !ok || unit == "" {
			return now, false, nil
		}
		end = addPeriod(end, n, unit)
		remaining = strings.TrimSpace(remaining[len(match[0]):])
	}
	return end, isPeriod, nil
}

// maxPeriodNumber is the maximum number in a period. Anything larger is taken to be a calendar
// year, such as 2028年.
const maxPeriodNumber = 1900

func parseNumeral(text string) (n int, ok bool) {
	if offset := strings.Index("一二三四五六七八九十", text); offset >= 0 {
		return offset/len("一") + 1, true
	}
	if text == "两" {
		return 2, true
	}
	n, err := strconv.Atoi(text)
	return n, err == nil && n <= maxPeriodNumber
}

func addPeriod(from time.Time, n int, unit string) time.Time {
	switch unit {
	case "minute":
		return from.Add(time.Duration(n) * time.Minute)
	case "hour":
		return from.Add(time.Duration(n) * time.Hour)
	case "day":
		return from.Add(time.Duration(n) * 24 * time.Hour)
	case "week":
		return from.Add(time.Duration(n) * 7 * 24 * time.Hour)
	case "month":
		return from.AddDate(0, n, 0)
	}
	return from.AddDate(n, 0, 0)
}
