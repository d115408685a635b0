package listfile

import (
	"regexp"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk/mask"
)

// A JSON line may have keys that are not fields. They are ignored and reported, like unused columns.
// A key that is close to a field rejects its line, because ignoring it could change the answer.

// fieldPrefix matches the keys of a check request, and fields with a unit: amount_cents, time_ms.
var fieldPrefix = regexp.MustCompile(`^(?:payer|payee|payment|subjects?|(?:amount|time|expires)_.+)$`)

// isCloseToField reports whether a key that has no column may be meant as a field.
func (o *RowOptions) isCloseToField(key string) bool {
	field := o.field(key)
	name := NormaliseTitle(key)
	isSimilar := func(f string) bool {
		return f == field || len(f) > 3 && (IsWithinOneTypo(f, field) || IsWithinOneTypo(f, name))
	}
	if slices.ContainsFunc(o.Fields, isSimilar) || fieldPrefix.MatchString(name) {
		return true
	}
	return o.helperField(key) != "" || o.isDateColumn(key) || o.asksAboutChargeback(key) || o.Repeat && isIdentifier(fieldAtEnd(key))
}

// extraKey says what an unknown key in a file without mappings may mean.
type extraKey struct{ isClose, mayBeAmount bool }

func (r *RowReader) classifyExtraKey(key string) extraKey {
	extra, isCached := r.extraKeys[key]
	if isCached {
		return extra
	}
	extra.isClose = r.options.isCloseToField(key)
	extra.mayBeAmount = fieldAtEnd(key) == "amount" && slices.Contains(r.options.Fields, "amount")
	if len(r.extraKeys) < maxLateKeys {
		r.extraKeys[key] = extra
	}
	return extra
}

// mayIgnoreKey reports whether a row is complete without a key that has no column. If so, it records
// the key for [RowReader.Warnings].
func (r *RowReader) mayIgnoreKey(key string, fields []string) bool {
	switch {
	case r.options.isLeftOut(key):
		return true
	case r.options.isUnitOrZone(key):
		return false
	case !r.isUnmappedJSON && r.lateKeyField(key) != "":
		return false
	case r.isUnmappedJSON:
		extra := r.classifyExtraKey(key)
		if extra.isClose || extra.mayBeAmount && !r.isFilled(fields, "amount", "amount_decimal") {
			return false
		}
	}
	isReported := slices.Contains(r.Unused, key) || slices.Contains(r.ignoredLateKeys, key)
	if !isReported && len(r.ignoredLateKeys) < maxReportedKeys {
		r.ignoredLateKeys = append(r.ignoredLateKeys, key)
	}
	return true
}

// maxReportedKeys limits RowReader.ignoredLateKeys.
const maxReportedKeys = 20

// isFilled reports whether a JSON row has a value for one of the named fields.
func (r *RowReader) isFilled(fields []string, names ...string) bool {
	for i, c := range r.Columns {
		if col := r.columnIndexes[i]; col != noColumn && fields[col] != "" && slices.Contains(names, c.Field) {
			return true
		}
	}
	return false
}

// Warnings describes the keys that the reader did not understand, with personal numbers
// masked. Call it after the last row.
func (r *RowReader) Warnings() (warnings []string) {
	for _, text := range r.WarningTexts() {
		warnings = append(warnings, text.String())
	}
	return warnings
}

// WarningTexts is like [RowReader.Warnings], but its texts can also be shown in Chinese.
func (r *RowReader) WarningTexts() (warnings []i18n.Text) {
	if len(r.ignoredLateKeys) > 0 {
		keys := mask.Text(strings.Join(slices.Sorted(slices.Values(r.ignoredLateKeys)), ", "))
		warnings = append(warnings, i18n.Textf("keys that were ignored: %s; to use one, add --column NAME=FIELD", keys))
	}
	return warnings
}
