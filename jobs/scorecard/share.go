package scorecard

import "strconv"

// Share returns part as a percentage of whole, such as "5.7%" or "0.04%". It is empty if whole is zero.
// Only nothing is "0%", and only all is "100%".
func Share[N int | int64](part, whole N) string {
	if whole == 0 {
		return ""
	}
	percent := 100 * float64(part) / float64(whole)
	switch {
	case part == 0:
		return "0%"
	case part == whole:
		return "100%"
	case percent < 0.01:
		return "<0.01%"
	case percent < 1:
		return strconv.FormatFloat(percent, 'f', 2, 64) + "%"
	}
	return strconv.FormatFloat(min(percent, 99.9), 'f', 1, 64) + "%"
}
