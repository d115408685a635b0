package rules

import (
	"errors"
	"fmt"
	"slices"
	"strings"

	"github.com/risknet/risknet/internal/i18n"
)

// Problem is an error in a rule set or a test file. Lines and columns start at 1. Columns count
// characters.
type Problem struct {
	File   string // set by [InFile]
	Line   int    // 0 if the rule is not from a file
	Column int
	Rule   string // id of the rule; empty if the problem is outside of rules
	Test   string // name of the test; empty if the problem is outside of tests
	Text   string

	chinese string // the translation of Text
}

func (p *Problem) Error() string { return p.describe(false) }

// Chinese is like Error, but in Chinese.
func (p *Problem) Chinese() string { return p.describe(true) }

func (p *Problem) describe(isChinese bool) string {
	at := ""
	if p.Line > 0 {
		at = fmt.Sprintf("%d:%d: ", p.Line, p.Column)
	}
	if p.File != "" {
		at = p.File + ":" + at
	}
	if p.Rule != "" {
		at += i18n.Textf("rule %q: ", p.Rule).In(isChinese, nil)
	}
	if p.Test != "" {
		at += i18n.Textf("test %q: ", p.Test).In(isChinese, nil)
	}
	if isChinese && p.chinese != "" {
		return at + p.chinese
	}
	return at + p.Text
}

// Problems lists all errors in one file, sorted by line.
type Problems []*Problem

func (ps Problems) Error() string {
	lines := make([]string, len(ps))
	for i, p := range ps {
		lines[i] = p.Error()
	}
	return strings.Join(lines, "\n")
}

// Chinese is like Error, but in Chinese.
func (ps Problems) Chinese() string {
	lines := make([]string, len(ps))
	for i, p := range ps {
		lines[i] = p.Chinese()
	}
	return strings.Join(lines, "\n")
}

// Unwrap returns the individual errors, like the result of [errors.Join].
func (ps Problems) Unwrap() []error {
	parts := make([]error, len(ps))
	for i, p := range ps {
		parts[i] = p
	}
	return parts
}

// InFile sets the File field of all problems in err, and returns err.
func InFile(err error, file string) error {
	var problems Problems
	if errors.As(err, &problems) {
		for _, p := range problems {
			p.File = file
		}
	}
	return err
}

// asError sorts the problems and returns them as an error, or nil if there are none.
func (ps Problems) asError() error {
	if len(ps) == 0 {
		return nil
	}
	slices.SortStableFunc(ps, func(a, b *Problem) int {
		if a.Line != b.Line {
			return a.Line - b.Line
		}
		return a.Column - b.Column
	})
	return ps
}
