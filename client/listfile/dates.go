package listfile

import (
	"math"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/risk/token"
)

// timeFields is the set of fields that hold dates or times.
var timeFields = func() map[string]bool {
	fields := map[string]bool{}
	for _, name := range strings.Fields("time transaction_date listed delisted expires source_date occurred_from occurred_to found effective review next until reported") {
		fields[name] = true
	}
	return fields
}()

// normaliseRowAndTimes normalises a row and makes its times unambiguous: dates become 2026-01-31, and
// times of day get a zone.
func (r *RowReader) normaliseRowAndTimes(row *Row) {
	r.normaliseRow(row)
	// Rows of a sanctions list are already normalised.
	if r.sanctionsList != nil {
		return
	}
	r.countAmount(row)
	r.rewriteDates(row)
	r.fillMissingDate(row)
	r.addZones(row)
}

// Many tables split a timestamp across two columns, such as Date and Time. The reader joins them.
// It finds the columns by their titles, which are the cells of the header row.

// splitTimeTitle splits a title such as "order date" or "order time" and returns the prefix,
// "order". isDate reports whether the suffix was "date" rather than "time". ok is false if the
// title has neither suffix.
func splitTimeTitle(title string) (prefix string, isDate, ok bool) {
	name := NormaliseTitle(title)
	for _, word := range []string{"日期", "date", "时间", "time"} {
		if rest, found := strings.CutSuffix(name, word); found {
			return strings.Trim(rest, "_"), word == "日期" || word == "date", true
		}
	}
	return "", false, false
}

// isDateFor reports whether title is the date column that goes with the time column of field.
func (o *RowOptions) isDateFor(field, title string) bool {
	prefix, isDate, hasSuffix := splitTimeTitle(title)
	return hasSuffix &&
		isDate &&
		!slices.Contains(o.Fields, o.field(title)) &&
		slices.ContainsFunc([]string{prefix + "时间", prefix + "_time"}, func(other string) bool {
			return o.field(strings.Trim(other, "_")) == field
		})
}

// isDateColumn reports whether title is the date column for any of the time fields.
func (o *RowOptions) isDateColumn(title string) bool {
	return slices.ContainsFunc(o.Fields, func(field string) bool { return timeFields[field] && o.isDateFor(field, title) })
}

func (r *RowReader) useDateAsTime(titles []string, o *RowOptions) {
	if !o.UsesDateAsTime || r.hasField("time") {
		return
	}
	isPaymentDate := func(title string) bool {
		prefix, _, _ := splitTimeTitle(title)
		return o.isDateFor("time", title) || slices.Contains([]string{"payment", "支付", "付款"}, prefix)
	}
	if i := slices.IndexFunc(r.Unused, isPaymentDate); i >= 0 {
		r.Columns = append(r.Columns, Column{Name: r.Unused[i], Field: "time"})
		r.columnIndexes = append(r.columnIndexes, slices.Index(titles, r.Unused[i]))
		r.Unused = slices.Delete(r.Unused, i, i+1)
	}
}

// joinTimeColumns pairs each date or time column with an unused column that holds the other half of
// the timestamp.
func (r *RowReader) joinTimeColumns(titles []string, o *RowOptions) {
	for i, c := range r.Columns {
		if !timeFields[c.Field] || r.columnIndexes[i] == noColumn {
			continue
		}
		if first := slices.IndexFunc(r.Columns, func(other Column) bool { return other.Field == c.Field }); first < i {
			helper := auxiliaryColumn{Column: Column{Name: c.Name, Field: helperHalves}, index: r.columnIndexes[i], targets: []int{first, i}}
			r.helperColumns = append(r.helperColumns, helper)
		}
		prefix, isDate, hasSuffix := splitTimeTitle(titles[r.columnIndexes[i]])
		for col, title := range titles {
			unusedIndex := slices.Index(r.Unused, title)
			if unusedIndex < 0 {
				continue
			}
			field := helperDay
			otherPrefix, otherIsDate, otherHasSuffix := splitTimeTitle(title)
			if otherHasSuffix && hasSuffix && otherPrefix == prefix && otherIsDate != isDate {
				if isDate {
					field = helperClock
				}
			} else if !o.isDateFor(c.Field, title) {
				continue
			}
			r.helperColumns = append(r.helperColumns, auxiliaryColumn{
				Column:  Column{Name: title, Field: field},
				index:   col,
				targets: []int{i},
			})
			r.Unused = slices.Delete(r.Unused, unusedIndex, unusedIndex+1)
			break
		}
	}
}

// mergeTimeColumn joins the two halves of a timestamp. One half is in cell. The other is in
// row.Cells[helper.targets[0]], which receives the result. If the time of day is ambiguous,
// mergeTimeColumn rejects the row and returns false.
func (r *RowReader) mergeTimeColumn(row *Row, helper *auxiliaryColumn, cell string) bool {
	i := helper.targets[0]
	day, clock := cell, row.Cells[i]
	if helper.Field == helperClock {
		day, clock = clock, cell
	}
	joined, err := joinTimestamp(day, clock)
	if err != nil {
		row.setError(AddFieldName(r.Columns[i].Field, err))
		row.Cells = nil
		return false
	}
	row.Cells[i] = joined
	return true
}

// joinHalves joins two cells that the user has mapped to one field, if one is a date and the other a time of
// day. The first cell receives the result.
func (r *RowReader) joinHalves(row *Row, first, second int) bool {
	day, clock := normaliseCell(row.Cells[first]), normaliseCell(row.Cells[second])
	if isTimeOfDay(day) && !isTimeOfDay(clock) {
		day, clock = clock, day
	}
	if day == "" || !isTimeOfDay(clock) {
		return true
	}
	row.Cells[first], row.Cells[second] = day, ""
	return r.mergeTimeColumn(row, &auxiliaryColumn{Column: Column{Field: helperClock}, targets: []int{first}}, clock)
}

// isTimeOfDay reports whether a cell is a time without a date, even an ambiguous one.
func isTimeOfDay(cell string) bool {
	_, isClock, err := parseClock(cell)
	return cell != "" && (isClock || err != nil)
}

// joinTimestamp joins a date (day) and a time of day (clock). If either is missing, it returns
// the other. If clock is not a bare time of day, for example because it is a full timestamp,
// joinTimestamp returns clock alone.
func joinTimestamp(day, clock string) (string, error) {
	day = normaliseCell(day)
	clock = normaliseCell(clock)
	if token.IsMissing(day) {
		return clock, nil
	}
	day = strings.TrimSuffix(day, " 00:00:00") // some spreadsheets write this after a date
	if clock == "" || token.IsMissing(clock) {
		return day, nil
	}
	clockText, isClock, err := parseClock(clock)
	if err != nil || !isClock {
		return clock, err
	}
	return day + " " + clockText, nil
}

// meridiemInitials are the first characters of the Chinese words in meridiemReplacer. These words
// may follow a date without a space.
const meridiemInitials = "上凌下晚"

var (
	// meridiemReplacer converts words for morning and afternoon to AM and PM.
	meridiemReplacer = strings.NewReplacer("上午", "AM ", "凌晨", "AM ", "下午", "PM ", "晚上", "PM ", "A.M.", "AM", "P.M.", "PM")
	leadingMeridiem  = regexp.MustCompile(`^([AP]M) *(.+)$`)
	clockLayouts     = []string{"15:04:05", "15:04", "3:04:05 PM", "3:04:05PM", "3:04 PM", "3:04PM", "15时4分5秒", "15时4分"}
)

// parseClock parses a time of day: 12:00:01, 9:30 PM, 下午9:30, 093001, or a spreadsheet's fraction
// of a day. isClock is false if text is none of these.
func parseClock(text string) (clock string, isClock bool, err error) {
	text = leadingMeridiem.ReplaceAllString(strings.TrimSpace(meridiemReplacer.Replace(strings.ToUpper(text))), "$2 $1")
	for _, layout := range clockLayouts {
		if t, err := time.Parse(layout, text); err == nil {
			return t.Format("15:04:05"), true, nil
		}
	}
	if fraction, err := strconv.ParseFloat(text, 64); err == nil && fraction >= 0 && fraction < 1 {
		return time.Time{}.Add(time.Duration(math.Round(fraction*24*3600)) * time.Second).Format("15:04:05"), true, nil
	}
	switch {
	case strings.Trim(text, "0123456789") != "" || len(text) > 6:
		return "", false, nil
	case len(text) == 4 && text[0] == '0':
		text += "00"
	case len(text) < 5: // a spreadsheet may have removed leading zeros
		return "", false, problem.Errorf("%q may be hours and minutes, or minutes and seconds; write the time like 12:00:00", text)
	}
	t, err := time.Parse("150405", strings.Repeat("0", 6-len(text))+text)
	return t.Format("15:04:05"), err == nil, nil
}
