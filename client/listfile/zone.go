package listfile

import (
	"cmp"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"golang.org/x/text/unicode/norm"

	"github.com/risknet/risknet/internal/problem"
)

// AssumedZone returns the default zone if it has been applied to any time so far, and nil
// otherwise.
func (r *RowReader) AssumedZone() *time.Location {
	if !r.cells.usedDefaultZone {
		return nil
	}
	return r.Zone()
}

// Zone returns the default time zone, which applies to times that do not specify one.
func (r *RowReader) Zone() *time.Location { return r.cells.location() }

// SetDefaultZone replaces this machine's zone for the times whose zone neither the table nor
// RowOptions.Zone names. Call it before the first row is read.
func (r *RowReader) SetDefaultZone(zone *time.Location) { r.cells.defaultZone = zone }

func (c *cellReader) location() *time.Location { return cmp.Or(c.zone, c.defaultZone, time.Local) }

// zonedLayout is RFC 3339 with optional fractional seconds.
const zonedLayout = "2006-01-02T15:04:05.999Z07:00"

// instantFields are the fields in which a bare date means the start of that day.
var instantFields = []string{"time", "transaction_date"}

// addZone adds a zone to a time that lacks one. It uses declaredZone, or the default zone if
// declaredZone is nil.
//
// A date without a time is left unchanged, with two exceptions. In instantFields it becomes the
// start of the day, if the user or the table specified a zone. In the field "until" it becomes the
// end of the day, if the user specified a zone.
func (c *cellReader) addZone(field, text string, declaredZone *time.Location) (zoned string, usesDefault bool) {
	zone := declaredZone
	if zone == nil {
		zone = c.location()
	}
	span, err := ParseSpan(text, zone)
	if err != nil || !span.HasNoZone {
		return text, false
	}
	usesDefault = declaredZone == nil
	millis := span.First
	switch {
	case !span.IsDay:
	case c.zone != nil && field == "until":
		millis = span.Last + 1
	case c.zone == nil && declaredZone == nil || !slices.Contains(instantFields, field):
		return text, usesDefault
	}
	return time.UnixMilli(millis).In(zone).Format(zonedLayout), usesDefault
}

// mayBeTime reports whether text has a digit and is at least as long as the shortest date, which is
// a five-digit spreadsheet day number. This excludes periods such as 30d.
func mayBeTime(text string) bool {
	return len(text) >= len("46053") && strings.ContainsAny(text, "0123456789")
}

// timeOnly matches a time of day without a date: 12:00:01, 120001, or a fraction of a day as
// spreadsheets save it.
var timeOnly = regexp.MustCompile(`^([0-9]{1,2}(:[0-9]{2}){1,2}(\.[0-9]+)?|[0-9]{1,6}|0?\.[0-9]+(E-[0-9]+)?)$`)

// fillMissingDate completes "time" from "transaction_date" if the time is empty or lacks a date.
func (r *RowReader) fillMissingDate(row *Row) {
	dateIndex, timeIndex := r.cells.dateColumn, r.cells.timeColumn
	if min(dateIndex, timeIndex) < 0 || row.Cells == nil || row.Cells[dateIndex] == "" {
		return
	}
	date, text := row.Cells[dateIndex], row.Cells[timeIndex]
	if len(text) >= len(time.DateTime) && text[4] == '-' { // the usual case: a whole timestamp
		return
	}
	clock, isClock, err := parseClock(text)
	switch {
	case isClock:
		row.Cells[timeIndex] = addClock(date, clock)
	case text != "" && !timeOnly.MatchString(text):
	case text != "" && cmp.Or(row.zone, r.tableZone.zone) != nil: // the day may depend on the time of day
		row.setError(AddFieldName("time", cmp.Or(err, invalidTimeError(text))))
		row.Cells = nil
	default:
		row.Cells[timeIndex] = date
	}
}

// addClock appends a time of day to a date. It returns the date unchanged if the date is invalid or
// has its own time of day. Midnight does not count, because databases write it after each date.
func addClock(date, clock string) string {
	span, err := ParseSpan(date, time.UTC)
	start := time.UnixMilli(span.First).UTC()
	if err != nil || !span.HasNoZone || !start.Equal(start.Truncate(24*time.Hour)) {
		return date
	}
	return start.Format(time.DateOnly) + " " + clock
}

// HasOwnZone reports whether the file specifies the zone of the row's time, so that the default
// zone was not applied.
func (row *Row) HasOwnZone() bool { return row.hasOwnZone }

// DayEnd returns the last millisecond of the day if an outcome's time is only a date, and otherwise zero.
func (row *Row) DayEnd() int64 { return row.dayEnd }

// addZones adds a zone to each time of a row that lacks one.
func (r *RowReader) addZones(row *Row) {
	mainColumn := r.cells.timeColumn
	if mainColumn < 0 {
		mainColumn = r.cells.dateColumn
	}
	declaredZone := cmp.Or(row.zone, r.tableZone.zone)
	for i, cell := range row.Cells {
		if t := r.cells.types[i]; t != timeCell && t != expiryCell || !mayBeTime(cell) {
			continue
		}
		if r.isOutcomes && i == r.cells.timeColumn {
			if span, err := ParseSpan(cell, cmp.Or(declaredZone, r.Zone())); err == nil && span.IsDay {
				row.dayEnd = span.Last
			}
		}
		text, usesDefault := r.cells.addZone(r.Columns[i].Field, cell, declaredZone)
		row.Cells[i] = text
		r.cells.usedDefaultZone = r.cells.usedDefaultZone || usesDefault
		if i == mainColumn {
			row.hasOwnZone = !usesDefault
		}
	}
}

// A table may declare its time zone in a column title such as "Time (UTC)", in a line above the
// header, or in a separate column.

var (
	// zoneOffset matches an offset after the name UTC or GMT. chineseOffset matches an offset in
	// Chinese, such as 东八区 for UTC+8.
	zoneOffset       = regexp.MustCompile(`(?:utc|gmt) ?([+-] ?[0-9]{1,2}(?::?[0-9]{2})?)`)
	chineseOffset    = regexp.MustCompile(`([东西])(十[一二]?|[一二三四五六七八九]|1[0-2]|[1-9])(?:时)?区`)
	ianaZoneName     = regexp.MustCompile(`[A-Z][A-Za-z]+/[A-Z][A-Za-z_]+`)
	latinWordPattern = regexp.MustCompile(`[a-z]+`)
	bareOffset       = regexp.MustCompile(`^([+-]?[0-9]{1,2}(?::?[0-9]{2})?)$`)
	mentionsTime     = regexp.MustCompile(`(?i)时间|时区|日期|time|zone|date`)
	timeOfDay        = regexp.MustCompile(`[0-9]:[0-9]{2}`)
	zoneTitlePattern = regexp.MustCompile(`^(?:.*时区|(?:.*_)?time_?zone|tz|zone|utc_offset)$`)
)

// zoneHours maps zone names to their UTC offsets in hours.
var zoneHours = map[string]int{"utc": 0, "gmt": 0, "jst": 9, "kst": 9, "sgt": 8, "hkt": 8, "bjt": 8, "beijing": 8, "shanghai": 8, "est": -5, "edt": -4, "pst": -8, "pdt": -7, "cet": 1, "cest": 2,
	"北京时间": 8, "中国时间": 8, "香港时间": 8, "新加坡时间": 8, "东京时间": 9, "日本时间": 9, "首尔时间": 9, "韩国时间": 9, "曼谷时间": 7, "世界时": 0, "世界标准时间": 0, "格林尼治": 0, "格林威治": 0}

// ambiguousZones are names with several meanings. CST, for example, is used in both China and
// Chicago.
var ambiguousZones = []string{"cst", "ist", "bst"}

// parseZone returns the zone mentioned in text, or nil.
func parseZone(text string) (*time.Location, error) {
	text = norm.NFKC.String(text)
	lower := strings.ToLower(text)
	if parts := zoneOffset.FindStringSubmatch(lower); parts != nil {
		return offsetZone(parts[1]), nil
	}
	if parts := chineseOffset.FindStringSubmatch(lower); parts != nil {
		hours := slices.Index(strings.Fields("零 一 二 三 四 五 六 七 八 九 十 十一 十二"), parts[2])
		if hours < 0 {
			hours, _ = strconv.Atoi(parts[2])
		}
		return hoursZone(hours * map[string]int{"东": 1, "西": -1}[parts[1]]), nil
	}
	if name := ianaZoneName.FindString(text); name != "" {
		if zone := loadZone(name); zone != nil {
			return zone, nil
		}
	}
	for _, word := range latinWordPattern.FindAllString(lower, -1) {
		if hours, ok := zoneHours[word]; ok {
			return hoursZone(hours), nil
		}
		if slices.Contains(ambiguousZones, word) {
			return nil, problem.Errorf("%s can refer to several zones; replace it with an offset such as UTC+8", strings.ToUpper(word))
		}
	}
	for word, hours := range zoneHours {
		if word[0] > 'z' && strings.Contains(lower, word) {
			return hoursZone(hours), nil
		}
	}
	return nil, nil
}

func hoursZone(hours int) *time.Location { return offsetZone(fmt.Sprintf("%+d", hours)) }

var offsetPunctuation = strings.NewReplacer("+", "", "-", "", ":", "", " ", "")

// offsetZone reads an offset such as +8, 8, +0800 or +08:00.
func offsetZone(text string) *time.Location {
	digits := offsetPunctuation.Replace(text)
	n, _ := strconv.Atoi(digits)
	minutes := 60 * n
	if len(digits) > 2 {
		minutes = n/100*60 + n%100
	}
	if text[0] == '-' {
		minutes = -minutes
	}
	sample := time.Time{}.In(time.FixedZone("", 60*minutes))
	return time.FixedZone("UTC"+sample.Format("-07:00"), 60*minutes)
}

// sameZone reports whether two zones currently have the same offset.
func sameZone(a, b *time.Location) bool {
	now := time.Now()
	_, offsetA := now.In(a).Zone()
	_, offsetB := now.In(b).Zone()
	return offsetA == offsetB
}

// tableZone is the time zone that a table declares.
type tableZone struct {
	zone   *time.Location  // nil if none is declared
	source declarationSite // where the zone is declared
	column int             // index of the zone column, or -1
}

// readTitles reads the CSV header or the JSON keys, and finds the table's time zone.
func (r *RowReader) readTitles(o *RowOptions) error {
	if r.format == FormatNDJSON {
		if err := r.readKeys(o); err != nil {
			return err
		}
		return r.findZone(r.layout.titles, nil)
	}
	firstLines, err := r.lines.peekLines()
	if err != nil {
		return err
	}
	if err := r.readHeader(o); err != nil {
		return err
	}
	return r.findZone(r.layout.titles, r.linesAboveHeader(firstLines))
}

// findZone looks for a time zone in the titles, in the lines above the header, and in an unused
// column.
func (r *RowReader) findZone(titles, linesAbove []string) error {
	declared := &r.tableZone
	declared.column = -1
	if !slices.ContainsFunc(r.Columns, func(c Column) bool { return timeFields[c.Field] }) {
		return nil
	}
	for _, c := range r.Columns {
		if timeFields[c.Field] {
			if err := r.recordZone(c.Name, declarationSite{text: c.Name}); err != nil {
				return err
			}
		}
	}
	for _, text := range linesAbove {
		if mentionsTime.MatchString(text) &&
			!timeOfDay.MatchString(zoneOffset.ReplaceAllString(strings.ToLower(norm.NFKC.String(text)), "")) {
			if err := r.recordZone(text, declarationSite{strings.Trim(text, " ,;|\t\""), true}); err != nil {
				return err
			}
		}
	}
	for col, title := range titles {
		if declared.column >= 0 || !zoneTitlePattern.MatchString(NormaliseTitle(title)) {
			continue
		}
		if unusedIndex := slices.Index(r.Unused, title); unusedIndex >= 0 {
			declared.column = col
			if r.lines.rows != nil {
				r.lines.rows.width = max(r.lines.rows.width, col+1)
			}
			r.Unused = slices.Delete(r.Unused, unusedIndex, unusedIndex+1)
		}
	}
	return nil
}

// linesAboveHeader returns the lines in firstLines that precede the header.
func (r *RowReader) linesAboveHeader(firstLines []string) []string {
	header := slices.IndexFunc(firstLines, func(text string) bool {
		return slices.ContainsFunc(Cells(text, r.lines.separator), func(cell string) bool {
			return strings.TrimSpace(cell) != "" && slices.Contains(r.layout.titles, cell)
		})
	})
	return firstLines[:max(0, header)]
}

// recordZone records the zone mentioned in text, if any. It returns an error if the zone is
// ambiguous, or conflicts with the user's zone or an earlier declaration.
func (r *RowReader) recordZone(text string, source declarationSite) error {
	zone, err := parseZone(text)
	declared, userZone := &r.tableZone, r.cells.zone
	switch {
	case userZone != nil && (err != nil || zone == nil):
		return nil
	case err != nil:
		return problem.Errorf("time: %s has an ambiguous time zone: %w, %s", source, err,
			problem.Remedy("or use --zone", "then upload the file again"))
	case zone == nil:
		return nil
	case userZone != nil && !sameZone(userZone, zone):
		return problem.Errorf("zone: you specified %s, but %s says %s; omit --zone", userZone, source, zone)
	case declared.zone != nil && !sameZone(declared.zone, zone):
		return problem.Errorf("time: %s says %s, but %s says %s; add a UTC offset to each time, as in 2026-12-31T10:00:00+08:00",
			declared.source, declared.zone, source, zone)
	}
	declared.zone, declared.source = zone, source
	return nil
}

// setRowZone sets the time zone of a row. It rejects the row if the zone column conflicts with the
// table's or the user's zone.
func (r *RowReader) setRowZone(row *Row, cellAt func(col int) string) {
	declared := &r.tableZone
	row.zone = declared.zone
	if declared.column < 0 || row.err != nil {
		return
	}
	text := keywordCellType.normalise(cellAt(declared.column))
	if text == "" {
		return
	}
	zone, err := parseZone(text)
	if zone == nil && err == nil && bareOffset.MatchString(text) {
		zone = offsetZone(text)
	}
	expected := row.zone
	if expected == nil {
		expected = r.cells.zone
	}
	switch {
	case err != nil:
		row.setError(problem.Errorf("time: %w", err))
	case zone == nil:
		row.setError(problem.Errorf("time: %q is not a known zone; write an offset such as UTC+8", text))
	case expected != nil && !sameZone(expected, zone):
		row.setError(problem.Errorf("time: the row's zone is %s, but %s; remove one of the two zones", zone,
			problem.Remedy("the table or --zone specifies %s", "the table specifies %s", expected)))
	}
	if row.err != nil {
		row.Cells = nil
	}
	row.zone = zone
}
