package web

import (
	"bytes"
	"errors"
	"io"
	"maps"
	"net/http"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"time"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/problem"
)

// Field is a form input. If Terms is set, the input is a drop-down list of those values, with
// nothing selected by default.
type Field struct {
	Name, Label, Value, Example string
	Type                        string   // HTML input type; empty means text
	Terms                       []string // protocol terms to choose from, such as "step_up"
	Options                     []Option // like Terms, but with labels and no empty default
	Institutions                []InstitutionChoice
	// IsAboutPerson puts the risk types for individuals first in a drop-down list of risk types.
	IsAboutPerson bool
}

// IsTextInput reports whether the field is a text input rather than a drop-down list.
func (f Field) IsTextInput() bool { return len(f.Institutions) > maxDropdownSize }

// InputText returns the text for the input: the name of the selected institution. If none is
// selected, it returns the text that the user typed.
func (f Field) InputText() string {
	if index := slices.IndexFunc(f.Institutions, func(i InstitutionChoice) bool {
		return i.Value == f.Value
	}); index >= 0 {
		return f.Institutions[index].Name
	}
	return f.Value
}

// Option is an entry in a drop-down list.
type Option struct{ Value, Text string }

var ErrUnreadableForm = Errorf("form: cannot be read; go back, shorten the text and submit it again")

// InputTimeLayout is the layout of an HTML datetime-local input. Values are in the local time zone.
const InputTimeLayout = "2006-01-02T15:04"

func IsNumber(text string) bool {
	_, err := strconv.ParseUint(text, 10, 64)
	return err == nil
}

// EndOfDay parses a date from a form and returns the last millisecond of that day.
func EndOfDay(text string) (time.Time, error) {
	day, err := time.ParseInLocation(time.DateOnly, text, time.Local)
	if err != nil {
		return day, Errorf("until: invalid date; use the format 2026-12-31")
	}
	return day.AddDate(0, 0, 1).Add(-time.Millisecond), nil
}

// NormalizeQuery makes a search query suitable for sharing. It drops empty values and adds the time
// zone to times.
func NormalizeQuery(query url.Values) url.Values {
	out := url.Values{}
	for name := range query {
		value := strings.TrimSpace(query.Get(name))
		if name == "from" || name == "to" {
			if millis, day, err := client.ParseLocalTime(value); err == nil && day == "" && value != "" {
				value = time.UnixMilli(millis).Format(time.RFC3339)
			}
		}
		if value != "" {
			out.Set(name, value)
		}
	}
	return out
}

// ConfirmView is a page that explains an action and asks for confirmation.
type ConfirmView struct {
	Title         string
	Texts         []string
	Fields        []Field
	PostURL       string
	ButtonText    string
	ReasonButtons []Option // if set, they replace the single button
	BackURL       string
	Error         *ErrorView
}

func (pc *Page) ShowConfirm(page *ConfirmView, err error) error {
	page.PostURL = URL(strings.TrimPrefix(pc.URL.Path, "/"), pc.URL.Query())
	page.Error = pc.ExplainError(err)
	return pc.Render(StatusOf(err), "confirm.html", page.Title, "", page)
}

// MaxFormParts limits the number of fields and files in a form.
const MaxFormParts = 200

// DiscardBody drains the request, because browsers do not show a response until they have finished
// sending.
func DiscardBody(r *http.Request) {
	if b, ok := r.Body.(*limitedBody); ok {
		_, _ = io.Copy(io.Discard, b.ReadCloser)
	}
}

// readFormWithFile reads a form, and its field "file" into memory. It skips a file that is too large, so that
// the other fields are not lost.
func (pc *Page) readFormWithFile(limit int64) (tooLarge error) {
	if body, ok := pc.Body.(*limitedBody); ok {
		pc.Body = body.ReadCloser
	}
	parts, err := pc.MultipartReader()
	if err != nil {
		return ErrUnreadableForm
	}
	pc.PostForm = url.Values{}
	room := limit + MaxFormBytes // for all other fields
	for range MaxFormParts {
		part, err := parts.NextPart()
		if errors.Is(err, io.EOF) {
			return tooLarge
		}
		if err != nil {
			break
		}
		content, err := io.ReadAll(io.LimitReader(part, max(limit, room)+1))
		switch size := int64(len(content)); {
		case err != nil:
			return ErrUnreadableForm
		case part.FormName() == "file" && size > limit:
			tooLarge = fileTooLarge(limit)
		case part.FormName() == "file":
			pc.File = File{Name: part.FileName(), Content: content}
		case size > room:
			_, _ = io.Copy(io.Discard, pc.Body) // see DiscardBody
			return ErrUnreadableForm
		default:
			room -= size
			pc.PostForm.Add(part.FormName(), string(content))
		}
	}
	return ErrUnreadableForm
}

func fileTooLarge(limit int64) error {
	if limit < 1<<20 {
		return Errorf("%s: the file exceeds this page's limit of %d KiB; choose a smaller file", "file", limit>>10)
	}
	return Errorf("%s: the file exceeds this page's limit of %d MiB; split it or choose a smaller file", "file", limit>>20)
}

// Filled returns a copy of fields with the submitted values. Other fields keep their defaults.
func (pc *Page) Filled(fields ...Field) []Field {
	filled, input := slices.Clone(fields), pc.Input()
	for i, f := range filled {
		if input.Has(f.Name) {
			filled[i].Value = input.Get(f.Name)
		}
	}
	return filled
}

// The fields that say how to read a table.
var (
	ColumnsField = Field{Name: "columns", Label: "Columns", Example: "手机号=phone; why=note"}
	SheetField   = Field{Name: "sheet", Label: "Worksheet"}
)

// ErrNoFile is for a form that needs a file.
var ErrNoFile = Errorf("file: required; choose a file that is not empty")

func ParseColumns(text string) (columns []client.Column, err error) {
	for _, part := range strings.FieldsFunc(text, func(r rune) bool { return r == ';' || r == '；' || r == '\n' }) {
		column, err := client.ParseColumn(strings.TrimSpace(part))
		if err != nil {
			return nil, problem.InField(ColumnsField.Name, err)
		}
		columns = append(columns, column)
	}
	return columns, nil
}

// OpenTable opens the form's file as [ColumnsField] and [SheetField] say.
func (pc *Page) OpenTable(open func(io.Reader, client.RowOptions) (*client.RowReader, error)) (*client.RowReader, error) {
	if len(pc.File.Content) == 0 {
		return nil, ErrNoFile
	}
	columns, err := ParseColumns(pc.PostForm.Get(ColumnsField.Name))
	if err != nil {
		return nil, err
	}
	options := client.RowOptions{Format: client.FormatCSV, Guess: true, Columns: columns, Sheet: pc.PostForm.Get(SheetField.Name)}
	return open(bytes.NewReader(pc.File.Content), options)
}

// TableNotes lists the skipped parts of a table, and the assumptions made in reading it.
func (l Locale) TableNotes(rows *client.RowReader) (notes []string) {
	skipped := rows.SkippedByReason()
	for _, reason := range slices.Sorted(maps.Keys(skipped)) {
		notes = append(notes, l.Translate("left out (%s): %s", strconv.Itoa(skipped[reason]), l.Translate(reason)))
	}
	return append(notes, l.FormatAll(rows.WarningTexts())...)
}
