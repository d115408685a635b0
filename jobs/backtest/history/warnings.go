package history

import (
	"maps"
	"slices"

	"github.com/risknet/risknet/client/tally"
	"github.com/risknet/risknet/internal/i18n"
)

// oddRows counts the rows that were read, but may make the figures misleading.
type oddRows struct {
	damaged            map[damage]map[string]int // by field
	customWords        tally.Values
	atMidnight         int
	unlabelledOutcomes int
	unlabelledFiles    []string // tables of payments without a column of labels
}

func (o *oddRows) addDamaged(d damage, field string) {
	if o.damaged == nil {
		o.damaged = map[damage]map[string]int{hashOfEmpty: {}, roundedNumber: {}}
	}
	o.damaged[d][field]++
}

// lacksTimesOfDay reports whether most payments have only a date.
func (r *Reader) lacksTimesOfDay() bool { return 2*r.odd.atMidnight > r.paymentRows }

// Warnings describes the input that may make the figures misleading. Call it after the last table.
func (r *Reader) Warnings() (warnings []i18n.Text) {
	rows := func(count int) i18n.Counted { return i18n.Count(count, "row") }
	hashes, numbers := r.odd.damaged[hashOfEmpty], r.odd.damaged[roundedNumber]
	for _, field := range slices.Sorted(maps.Keys(hashes)) {
		warnings = append(warnings, i18n.Textf("%s: the hash of an empty value is read as an empty cell (%s)", field, rows(hashes[field])))
	}
	for _, field := range slices.Sorted(maps.Keys(numbers)) {
		warnings = append(warnings, i18n.Textf("%s: numbers that a spreadsheet has rounded, such as 6.22202E+18, are read as empty cells (%s); export the column as text",
			field, rows(numbers[field])))
	}
	if r.lacksTimesOfDay() {
		warnings = append(warnings, i18n.Textf("time: payments without a time of day are treated as made at midnight (%s), so time-of-day and burst rules match too often; export the time of day, and also map that column to time",
			rows(r.odd.atMidnight)))
	}
	warnings = append(warnings, r.odd.customWords.Describe(
		i18n.Textf("these are custom values, so rules on standard values such as qr_static do not match them; to use them on a node, add them to its \"words\" setting"))...)
	if r.odd.unlabelledOutcomes > 0 {
		warnings = append(warnings, i18n.Textf("outcomes with an empty label are left out (%s)", rows(r.odd.unlabelledOutcomes)))
	}
	if files := r.odd.unlabelledFiles; len(files) < len(r.builder.history.Files) && r.outcomeRows == 0 {
		for _, name := range files {
			warnings = append(warnings, i18n.Textf("%s has no label column, unlike the other files, so all its payments count as legitimate; add the column, or leave the file out", name))
		}
	}
	return warnings
}
