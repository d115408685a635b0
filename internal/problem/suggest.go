package problem

import "github.com/risknet/risknet/internal/i18n"

// SuggestText returns `; did you mean "x"?` for a misspelled name, or an empty text if no known name is similar.
func SuggestText(name string, known []string) i18n.Text {
	if nearest := Nearest(name, known); nearest != "" {
		return i18n.Textf("; did you mean %q?", nearest)
	}
	return i18n.Text{}
}

// Nearest returns the known name that a misspelled name probably means, or "" if none is similar.
func Nearest(name string, known []string) string {
	best, nearest := "", max(2, len(name)/4)+1
	for _, candidate := range known {
		if d := EditDistance(name, candidate); d < nearest {
			best, nearest = candidate, d
		}
	}
	return best
}

// EditDistance returns the Levenshtein distance in bytes.
func EditDistance(a, b string) int {
	row := make([]int, len(b)+1)
	for j := range row {
		row[j] = j
	}
	for i := range len(a) {
		diagonal := row[0]
		row[0] = i + 1
		for j := range len(b) {
			change := diagonal
			if a[i] != b[j] {
				change++
			}
			diagonal = row[j+1]
			row[j+1] = min(change, row[j]+1, diagonal+1)
		}
	}
	return row[len(b)]
}
