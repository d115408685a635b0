package fields

import (
	"cmp"
	"net/url"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"github.com/risknet/risknet/api/partner"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/client/listfile"
	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
)

// Form lists the fields of message type M that a user fills in, in parsing order.
type Form[M any] []Input[M]

// Input is a field that a user sets with a flag, in a table column, or on a console page.
type Input[M any] struct {
	listfile.Field                    // field name and accepted column titles
	EnglishLabel, ChineseLabel string // empty if web forms omit the field or render it specially
	Type, Default, Example     string // for web forms; Type is "number", "date" or ""
	FlagUsage                  string // the flag's help text; empty if the form defines no flag
	Advice                     string // hint if a required field is empty; defaults to "fill it in"
	Set                        func(M, string) error
}

// Texts holds a user's input, keyed by field name.
type Texts map[string]string

func (t Texts) Get(name string) string { return t[name] }

// Read parses a user's input into m. Errors begin with the field name. If texts is a url.Values
// from a web form, an error about a missing field begins with the field's label instead.
func (f Form[M]) Read(m M, texts interface{ Get(name string) string }) error {
	for _, input := range f {
		text := strings.TrimSpace(texts.Get(input.Name))
		switch {
		case text != "":
			if err := input.Set(m, text); err != nil {
				return err
			}
		case input.Required:
			name := input.Name
			if _, isWebForm := texts.(url.Values); isWebForm {
				name = cmp.Or(input.EnglishLabel, name)
			}
			return missingError(i18n.Pair(name, input.ChineseLabel), input.Advice)
		}
	}
	return nil
}

func missingError(field i18n.Text, advice string) error {
	if advice == "" {
		return problem.Errorf("{form}%s: required; enter a value", field)
	}
	return problem.Errorf("{form}%s: required; %s", field, i18n.Textf(advice))
}

// Without returns a copy of the form without the named field. The command line uses it for fields
// that it parses itself, such as amounts.
func (f Form[M]) Without(name string) Form[M] {
	return slices.DeleteFunc(slices.Clone(f), func(input Input[M]) bool { return input.Name == name })
}

// Columns returns the fields as columns of a table.
func (f Form[M]) Columns() (columns []listfile.Field) {
	for _, input := range f {
		columns = append(columns, input.Field)
	}
	return columns
}

func setText[M any](field func(M) *string) func(M, string) error {
	return func(m M, text string) error { *field(m) = text; return nil }
}

// setNote returns a setter for a note to a partner institution.
func setNote[M any](field func(M) *string) func(M, string) error {
	return func(m M, text string) error { *field(m) = text; return ValidNote(text) }
}

// ValidNote returns an error if a note is too long to send to a partner.
func ValidNote(text string) error {
	if size := len(strings.TrimSpace(text)); size > partner.MaxNoteBytes {
		return problem.Errorf("note: the text is too long (%d characters, %d bytes); the limit is %d bytes, enough for %d Chinese characters or %d Latin letters",
			utf8.RuneCountInString(text), size, partner.MaxNoteBytes, partner.MaxNoteBytes/3, partner.MaxNoteBytes)
	}
	return nil
}

func setHours[M any](field func(M) *uint32) func(M, string) error {
	return func(m M, text string) error {
		n, err := strconv.ParseUint(text, 10, 32)
		if *field(m) = uint32(n); err != nil {
			return problem.Errorf("hours: %q is not a whole number of hours", text)
		}
		return nil
	}
}

// setRiskType returns a setter for a risk type. Non-numeric input becomes 0, which fails validation
// later.
func setRiskType[M any](field func(M) *uint32) func(M, string) error {
	return func(m M, text string) error {
		n, _ := strconv.ParseUint(text, 10, 16)
		*field(m) = uint32(n)
		return nil
	}
}

func setCurrency[M any](field func(M) *string) func(M, string) error {
	return func(m M, text string) (err error) { *field(m), err = client.CurrencyCode(text); return err }
}

// setAmount returns a setter for an amount. Parsing depends on the currency, so the currency field
// must come before the amount in the form.
func setAmount[M any](field func(M) *int64, currency func(M) string) func(M, string) error {
	return func(m M, text string) (err error) { *field(m), err = Amount("amount", text, currency(m)); return err }
}

// Amount parses an amount in major units, such as 500.00, and returns it in minor units.
// name is the field name to use in errors.
func Amount(name, text, currency string) (int64, error) {
	minor, err := client.Money(text, currency)
	if err != nil && problem.FieldOf(err) != "currency" {
		err = problem.InField(name, err)
	}
	return minor, err
}

// setUntil returns a setter for a point in time. A date means the end of that day.
func setUntil[M any](field func(M) *int64) func(M, string) error {
	return func(m M, text string) (err error) {
		if *field(m), err = client.ParseUntil(text); err != nil {
			err = problem.Errorf("until: %w", err)
		}
		return err
	}
}
