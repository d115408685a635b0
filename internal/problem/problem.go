// Package problem has the error that people read. Its text has the form "field: fault; remedy".
//
// The Error method returns the English text, for programs, logs and scripts. Code that shows an
// error to a person calls [Chinese], which uses the catalogue of package i18n.
package problem

import (
	"fmt"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
)

// Kind classifies an error, so that programs need not read the text. Nodes send these names.
type Kind string

// The kinds.
const (
	Other      Kind = ""
	Usage      Kind = "USAGE"       // the command line is wrong
	Invalid    Kind = "INVALID"     // a field of the request is wrong
	WrongState Kind = "WRONG_STATE" // the request is well formed, but the state of its target forbids it
	NotFound   Kind = "NOT_FOUND"
	Exists     Kind = "EXISTS"
	Forbidden  Kind = "FORBIDDEN"
	TooMuch    Kind = "TOO_MUCH" // a limit is reached
	NotNow     Kind = "NOT_NOW"  // the same request may succeed later, or at another node
)

// Error is an error with a kind and a field, and with a text in both languages.
type Error struct {
	kind    Kind
	field   string
	key     i18n.Key
	args    []any
	english error // from fmt.Errorf; it has the causes
}

// Errorf is like [fmt.Errorf], but the catalogue translates the format. Arguments that have a
// Chinese text appear with it in the translation. The format may have a context; see [i18n.Textf].
//
// The field of the error is the name before the first colon of the format, which may have verbs:
// "subjects[%d].kind: …". A format that begins with another error takes the field of that error.
func Errorf(format string, args ...any) error { return Other.Errorf(format, args...) }

// Errorf is like the function [Errorf], but gives the error a kind.
func (k Kind) Errorf(format string, args ...any) error {
	key := i18n.KeyOf(format)
	return &Error{kind: k, field: fieldOfFormat(key.English, args), key: key, args: args, english: fmt.Errorf(format, args...)}
}

// Wrap gives an error a kind, and leaves its texts as they are.
func (k Kind) Wrap(err error) error { return k.Errorf("%w", err) }

func (e *Error) Error() string {
	if e.key.Context == "" {
		return e.english.Error()
	}
	return i18n.KeyOf(e.english.Error()).English
}

func (e *Error) Unwrap() error { return e.english }

// ProblemField implements [Fielded].
func (e *Error) ProblemField() string { return e.field }

// Chinese returns the Chinese text, or "" if the catalogue lacks it.
func (e *Error) Chinese() string {
	if !e.key.IsTranslated() {
		return ""
	}
	args := slices.Clone(e.args)
	for i, arg := range args {
		text := ""
		switch arg := arg.(type) {
		case error:
			text = Chinese(arg)
		case i18n.Translated:
			text = arg.Chinese()
		}
		if text != "" {
			args[i] = text
		}
	}
	return i18n.Format(e.key.Chinese(), args)
}

// Chinese returns the Chinese text of an error, or of the errors that it wraps. It returns "" if
// there is none.
func Chinese(err error) string {
	if translated, hasChinese := err.(i18n.Translated); hasChinese {
		if text := translated.Chinese(); text != "" {
			return text
		}
	}
	switch outer := err.(type) {
	case interface{ Unwrap() error }:
		return Chinese(outer.Unwrap())
	case interface{ Unwrap() []error }:
		var texts []string
		for _, inner := range outer.Unwrap() {
			if text := Chinese(inner); text != "" && !slices.Contains(texts, text) {
				texts = append(texts, text)
			}
		}
		return strings.Join(texts, "；")
	}
	return ""
}
