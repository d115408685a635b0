// Package bilingual creates errors that have both an English and a Chinese text.
//
// The Error method returns the English text, for programs, logs and scripts. Code that shows an
// error to a person calls [Chinese] for the Chinese text.
package bilingual

import (
	"fmt"
	"slices"
	"strings"
)

// chineseText is implemented by errors and format arguments that have a Chinese text.
type chineseText interface{ Chinese() string }

type bilingual struct {
	error
	chinese string
}

func (e *bilingual) Chinese() string { return e.chinese }

func (e *bilingual) Unwrap() error { return e.error }

// Errorf is like [fmt.Errorf], but takes a Chinese format as well as the English one. Both formats
// receive the same arguments. The Chinese format may omit trailing arguments or use indexes such as
// %[2]s, and must use %v instead of %w. Arguments that have a Chinese translation appear
// translated in the Chinese text.
func Errorf(chinese, english string, args ...any) error {
	return &bilingual{fmt.Errorf(english, args...), formatChinese(chinese, args)}
}

func formatChinese(format string, args []any) string {
	chineseArgs := slices.Clone(args)
	for i, arg := range args {
		text := ""
		switch arg := arg.(type) {
		case error:
			text = Chinese(arg)
		case chineseText:
			text = arg.Chinese()
		}
		if text != "" {
			chineseArgs[i] = text
		}
	}
	if !strings.Contains(format, "%[") { // drop unused arguments, or fmt would report them
		chineseArgs = chineseArgs[:strings.Count(format, "%")-2*strings.Count(format, "%%")]
	}
	return fmt.Sprintf(format, chineseArgs...)
}

// Chinese returns the Chinese text of an error, or of the errors that it wraps. It returns "" if
// there is none.
func Chinese(err error) string {
	if translated, hasChinese := err.(chineseText); hasChinese {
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
