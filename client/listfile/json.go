package listfile

import (
	"cmp"
	"encoding/json"
	"maps"
	"slices"
	"strconv"
	"strings"

	"github.com/risknet/risknet/internal/problem"
)

// readKeys treats the keys of the first JSON lines as column titles. If the user mapped no columns,
// the names in o.Fields are also accepted as keys, even if the first lines lack them.
//
// Keys such as a bank code or row status become helper columns; see auxiliaryColumn.
func (r *RowReader) readKeys(o *RowOptions) error {
	lines, err := r.lines.peekLines()
	if err != nil {
		return err
	}
	titles := r.firstKeys(lines)
	if err := o.chooseColumns(titles); err != nil {
		return err
	}
	r.isUnmappedJSON = len(o.Columns) == 0
	if err := o.addFactFields(titles...); err != nil {
		return err
	}
	keysInFile := slices.Clone(titles)
	r.keysInFile = keysInFile
	mapsTo := func(field string) func(string) bool {
		return func(key string) bool { return o.field(key) == field }
	}
	if r.isUnmappedJSON {
		titles = slices.DeleteFunc(titles, func(key string) bool {
			return !slices.Contains(o.Fields, o.field(key)) &&
				o.helperField(key) == "" &&
				!o.isDateColumn(key) &&
				!o.asksAboutChargeback(key) &&
				(!r.isBlacklist || !isRangeTitle(key)) &&
				!o.isUnitOrZone(key)
		})
		for _, field := range o.Fields {
			selectsRows := o.OnlyRemoved && field == "delisted" // an empty column would select none
			if !selectsRows && !slices.ContainsFunc(titles, mapsTo(field)) {
				titles = append(titles, field)
			}
		}
		slices.SortStableFunc(titles, func(a, b string) int {
			return slices.Index(o.Fields, o.field(a)) - slices.Index(o.Fields, o.field(b))
		})
	}
	for _, c := range o.Columns { // the key may occur only in later lines
		if !slices.Contains(titles, c.Name) {
			titles = append(titles, c.Name)
		}
	}
	r.options = o
	r.keyIndexes = map[string]int{}
	r.lateKeyFields = map[string]string{}
	r.extraKeys = map[string]extraKey{}
	for col, title := range titles {
		r.keyIndexes[title] = col
	}
	if err := r.mapColumns(titles, o); err != nil {
		return err
	}
	for _, key := range keysInFile {
		if !slices.Contains(titles, key) && !o.isLeftOut(key) && !o.isCloseToField(key) {
			r.Unused = append(r.Unused, key)
		}
	}
	r.detectMissingUnit()
	if r.unit.isMissing {
		r.unit.unitName = r.findUnitColumn(o.withoutLeftOut(titles), func(col int) string {
			return r.firstValue(lines, titles[col])
		})
		if err := r.addUnitToTitles(); err != nil {
			return err
		}
	}
	r.layout.titles = titles
	if err := r.findCurrency(o, nil); err != nil {
		return err
	}
	return r.adjustKind(o, keysInFile)
}

// columnsInFile omits the columns that JSON without mappings has only because a later line may use them.
func (r *RowReader) columnsInFile() []Column {
	isAbsent := func(c Column) bool { return r.isUnmappedJSON && !slices.Contains(r.keysInFile, c.Name) }
	return slices.DeleteFunc(slices.Clone(r.Columns), isAbsent)
}

// isUnitOrZone reports whether key specifies the amount unit or the time zone.
func (o *RowOptions) isUnitOrZone(key string) bool {
	return zoneTitlePattern.MatchString(NormaliseTitle(key)) ||
		unitTitlePattern.MatchString(NormaliseTitle(key)) && slices.Contains(o.Fields, "amount")
}

// firstValue returns the first non-empty value of key in lines.
func (r *RowReader) firstValue(lines []string, key string) string {
	for _, text := range lines {
		object, _ := r.decodeObject(strings.TrimSuffix(strings.TrimSpace(text), ","))
		if value, _ := scalarText(object[key]); value != "" {
			return value
		}
	}
	return ""
}

// firstKeys returns the distinct keys in lines.
func (r *RowReader) firstKeys(lines []string) (keys []string) {
	for _, text := range lines {
		object, _ := r.decodeObject(strings.TrimSuffix(strings.TrimSpace(text), ","))
		for _, key := range slices.Sorted(maps.Keys(object)) {
			if !slices.Contains(keys, key) {
				keys = append(keys, key)
			}
		}
	}
	return keys
}

// readObject parses a flat JSON object into row. It returns false if the row should be skipped.
func (r *RowReader) readObject(row *Row, text string) (keep bool) {
	object, err := r.decodeObject(text)
	if err != nil {
		row.setError(err)
		return true
	}
	fields := make([]string, len(r.keyIndexes))
	var otherKeys []string
	for key, value := range object {
		col, ok := r.keyIndexes[key]
		switch text, isScalar := scalarText(value); {
		case ok && !isScalar && r.isUsedColumn(col):
			row.setError(problem.Errorf("%s: must be a string or a number", key))
			return true
		case ok:
			fields[col] = text
		default:
			otherKeys = append(otherKeys, key)
		}
	}
	if r.isOutcomes && r.skipIfOtherKeyIsDispute(row, object, otherKeys, r.isAboutChargeback(func(col int) string { return fields[col] })) {
		return false
	}
	unknownKey := ""
	otherKeys = slices.DeleteFunc(otherKeys, func(key string) bool { return r.mayIgnoreKey(key, fields) })
	if len(otherKeys) > 0 {
		unknownKey = slices.Min(otherKeys)
	}
	switch {
	case unknownKey == "":
		err := cmp.Or(r.refuseDifferentRowUnit(fields), r.refuseUnreadCurrencyKey(object, fields))
		row.setError(err)
		if row.err != nil {
			return true
		}
		cellAt := func(col int) string { return fields[col] }
		if keep = r.fillRow(row, cellAt); keep && r.isBlacklist {
			r.watchRemoval(row, func() []string {
				remarks := slices.DeleteFunc([]string{"note", "note_zh"}, func(key string) bool { return object[key] == nil || r.options.isLeftOut(key) })
				return slices.Concat(r.titlesOnce(), remarks, r.ignoredLateKeys)
			})
		}
		r.setRowZone(row, cellAt)
		return keep
	case r.options.isUnitOrZone(unknownKey):
		row.setError(problem.Errorf("%q: this key is missing from the first lines of the file; include it in every line", unknownKey))
	case r.isUnmappedJSON:
		row.setError(problem.Errorf("%q: this key is not a known field, but is close to one; %s", unknownKey,
			problem.Remedy("correct it, map it with --column NAME=FIELD, or leave it out with --column %s",
				"correct it, map it under “Columns”, or leave it out by entering %s there", problem.Mapping{Title: unknownKey, Field: "-"})))
	default:
		field := r.lateKeyField(unknownKey)
		row.setError(problem.Errorf("%q: this key looks like the field %s, but is missing from the first lines of the file; %s",
			unknownKey, field, mapColumnRemedy(unknownKey, field)))
	}
	return true
}

// maxLateKeys limits the size of the r.lateKeyFields cache.
const maxLateKeys = 1000

// lateKeyField returns the field for a late key, or "" if the key can safely be ignored. A late key
// has no column because it was absent from the first lines. Ignoring it is unsafe if it carries
// payment data or marks the row as delisted, so the caller rejects such a row.
func (r *RowReader) lateKeyField(key string) string {
	field, ok := r.lateKeyFields[key]
	if ok {
		return field
	}
	field = r.options.field(key)
	if !slices.Contains(r.options.Fields, field) ||
		r.hasField(field) && !isSubject(field) ||
		r.isBlacklist && field != "delisted" {
		field = ""
	}
	if helper := r.options.helperField(key); helper == helperStatus || helper == helperDelisted {
		field = helper
	}
	if len(r.lateKeyFields) < maxLateKeys {
		r.lateKeyFields[key] = field
	}
	return field
}

var errNotObject = problem.Errorf("not a JSON object; write one object per line")

// decodeObject decodes a line key by key in order to detect duplicate keys. json.Unmarshal would
// silently keep the last value.
func (r *RowReader) decodeObject(text string) (object map[string]any, err error) {
	decoder := json.NewDecoder(strings.NewReader(text))
	decoder.UseNumber()
	if begin, err := decoder.Token(); err != nil || begin != json.Delim('{') {
		return nil, errNotObject
	}
	object = map[string]any{}
	for decoder.More() {
		key, err := decoder.Token()
		if err != nil {
			return nil, errNotObject
		}
		name := key.(string) // a key is always a string
		var value any
		if err := decoder.Decode(&value); err != nil {
			return nil, errNotObject
		}
		if _, isRepeated := object[name]; isRepeated && r.isUsedKey(name) {
			return nil, problem.Errorf("%q: this key occurs twice in the object; remove the duplicate", name)
		}
		object[name] = value
	}
	if _, err := decoder.Token(); err != nil {
		return nil, errNotObject
	}
	if _, err := decoder.Token(); !isEOF(err) {
		return nil, problem.Errorf("the line has more than one JSON object; write one object per line")
	}
	if r.isPayments {
		flattenFacts(object)
	}
	return object, nil
}

func (r *RowReader) isUsedKey(key string) bool {
	col, ok := r.keyIndexes[key]
	return ok && r.isUsedColumn(col)
}

// scalarText returns a JSON value as text. It returns false for an array or an object.
func scalarText(value any) (string, bool) {
	switch v := value.(type) {
	case nil:
		return "", true
	case string:
		return strings.TrimSpace(v), true
	case json.Number:
		return v.String(), true
	case bool:
		return strconv.FormatBool(v), true
	default:
		return "", false
	}
}
