// Package fields describes each field of a message: its JSON name, its English and Chinese labels,
// and how it is displayed and parsed. The command line, the console, and file import and export
// share these descriptions.
//
// # Adding a field to a hold or a warning
//
//  1. In api/risknet/v1/partners.proto, add the field to the request, the signed message and the message that
//     is displayed.
//  2. In package api/partner, validate the field in Validate(), and map it in HoldOf() or WarningOf(). In
//     node/tasks/partners, copy the field from the request into the signed message.
//  3. In package jobs/fields, add one row for the displayed message and one for the form. JSON, flags, file
//     columns and page entries are derived from these rows.
//  4. Add the field to the code that displays it in console/internal/holds and cmd/risknet/internal/hold.
package fields

import (
	"bytes"
	"cmp"
	"encoding/json"
	"fmt"
	"strings"
	"time"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/jobs/explain"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/figures"
)

// Table lists the fields of message type M, in the order in which they are written as JSON.
type Table[M any] []Field[M]

// Field describes one field of the message M.
type Field[M any] struct {
	Name             string // JSON name; also selects a column in a file
	JSON             Presence
	English, Chinese string // the label; empty if only programs read the field
	Value            func(M) Value
}

// labelled returns a field that people see. The Chinese of label is in labels.po; see [i18n.Label].
func labelled[M any](name string, presence Presence, label string, value func(M) Value) Field[M] {
	english, chinese := i18n.Label(label)
	return Field[M]{name, presence, english, chinese, value}
}

// unlabelled returns a field that only programs read.
func unlabelled[M any](name string, presence Presence, value func(M) Value) Field[M] {
	return Field[M]{Name: name, JSON: presence, Value: value}
}

func chineseLabel(label string) string {
	_, chinese := i18n.Label(label)
	return chinese
}

// Presence specifies when a field appears in JSON: always, only if it is not empty, or never.
type Presence uint8

const (
	Always Presence = iota
	IfSet
	Never
)

// Value holds a field's value in two forms: JSON for programs and Text for people.
type Value struct {
	JSON any
	Text explain.Text
}

// Object is a message encoded as JSON.
type Object struct{ text []byte }

func (o Object) MarshalJSON() ([]byte, error) { return o.text, nil }

// Object encodes a message as JSON.
func (t Table[M]) Object(m M) Object {
	out := bytes.NewBufferString("{")
	encoder := json.NewEncoder(out)
	encoder.SetEscapeHTML(false)
	for _, f := range t {
		if v := f.Value(m); f.JSON == Always || f.JSON == IfSet && !isEmpty(v.JSON) {
			if out.Len() > 1 {
				out.WriteByte(',')
			}
			fmt.Fprintf(out, "%q:", f.Name)
			_ = encoder.Encode(v.JSON)  // encoding strings and numbers cannot fail
			out.Truncate(out.Len() - 1) // Encode adds a line break
		}
	}
	out.WriteByte('}')
	return Object{out.Bytes()}
}

// Objects encodes each message as JSON.
func (t Table[M]) Objects(messages []M) []Object {
	objects := make([]Object, len(messages))
	for i, m := range messages {
		objects[i] = t.Object(m)
	}
	return objects
}

func isEmpty(value any) bool {
	return value == "" || value == false || value == int64(0) || value == uint32(0)
}

// Text returns the named field of m for display. The text is empty for an IfSet field that has no
// value.
func (t Table[M]) Text(m M, name string) explain.Text {
	for _, f := range t {
		if f.Name == name {
			if v := f.Value(m); f.JSON != IfSet || !isEmpty(v.JSON) {
				return v.Text
			}
		}
	}
	return explain.Text{}
}

// Sheet returns the messages as spreadsheet rows, with one column per name. The first row holds the
// labels.
func (t Table[M]) Sheet(messages []M, translate func(explain.Text) string, names ...string) [][]string {
	sheet := make([][]string, 1+len(messages))
	for _, name := range names {
		for _, f := range t {
			if f.Name == name {
				sheet[0] = append(sheet[0], translate(explain.Textf(f.English, f.Chinese)))
			}
		}
		for i, m := range messages {
			sheet[1+i] = append(sheet[1+i], translate(t.Text(m, name)))
		}
	}
	return sheet
}

func untranslated(text string) explain.Text { return explain.Textf(text, text) }

// plainValue returns a Field.Value that needs no special formatting.
func plainValue[M, V any](get func(M) V) func(M) Value {
	return func(m M) Value { return Value{get(m), untranslated(fmt.Sprint(get(m)))} }
}

// bilingualValue returns a Field.Value for text that exists in both languages. It falls back to
// English, because older records have no Chinese.
func bilingualValue[M any](english, chinese func(M) string) func(M) Value {
	return func(m M) Value { return Value{english(m), explain.Textf(english(m), cmp.Or(chinese(m), english(m)))} }
}

// timeValue returns a Field.Value for Unix milliseconds. The time is displayed in the local time
// zone.
func timeValue[M any](get func(M) int64) func(M) Value {
	return func(m M) Value { return Value{apiv1.FormatMillis(get(m)), untranslated(timeText(get(m)))} }
}

func timeText(millis int64) string {
	if millis == 0 {
		return ""
	}
	return time.UnixMilli(millis).Format("2006-01-02 15:04:05 -07:00")
}

// amountValue returns a Field.Value for an amount in minor units. The amount is displayed in major
// units and without commas, so that spreadsheets can sum it.
func amountValue[M any](minorUnits func(M) int64, currency func(M) string) func(M) Value {
	return func(m M) Value {
		return Value{minorUnits(m), untranslated(strings.ReplaceAll(figures.Money(minorUnits(m), currency(m)), ",", ""))}
	}
}

func riskTypeValue[M any](get func(M) uint32) func(M) Value {
	return func(m M) Value {
		v := plainValue(get)(m)
		if riskType, ok := risk.RiskTypeOf(uint16(min(get(m), 0xffff))); ok {
			v.Text = explain.Textf(riskType.English, riskType.Chinese)
		}
		return v
	}
}

// Directions holds the labels for received and sent messages.
var Directions = EnumValues{
	enumValue("received", "received"),
	enumValue("sent", "sent"),
}

// directionValue returns a Field.Value that shows whether a message was received or sent.
func directionValue[M any](isReceived func(M) bool) func(M) Value {
	return func(m M) Value {
		label := Directions[0]
		if !isReceived(m) {
			label = Directions[1]
		}
		return Value{label.Name, explain.Textf(label.English, label.Chinese)}
	}
}

// EnumValue is an enumerated protocol value with its display labels.
type EnumValue struct{ Name, English, Chinese string }

func enumValue(name, label string) EnumValue {
	english, chinese := i18n.Label(label)
	return EnumValue{name, english, chinese}
}

// EnumValues lists the possible values of a field.
type EnumValues []EnumValue

// Text returns the label for name. An unknown name, such as one from a newer version, is returned
// unchanged.
func (values EnumValues) Text(name string) explain.Text {
	for _, value := range values {
		if value.Name == name {
			return explain.Textf(value.English, value.Chinese)
		}
	}
	return i18n.Textf("%s", explain.Keyword(name))
}
