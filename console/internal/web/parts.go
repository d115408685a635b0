package web

import (
	"slices"
	"strconv"
	"unicode/utf8"
)

// This file defines view components shared by several pages. Their templates are in
// templates/parts.html.

// Todo is one row in the user's task list.
type Todo struct {
	Kind       string
	Text       string   // a sentence
	Details    []string // short texts in the second line of the row
	Amount     string
	DueMS      int64
	DueText    string // shown instead of a deadline, such as "today"
	Assignee   string // empty if nobody has claimed the task
	Link       string // see [Page.AbsoluteURL]
	ButtonText string
	// TaskLink leads to the notes of a single task, at a desk.
	TaskLink, TaskText string
}

// Stat is a key figure on a page. Note explains it, for example by giving the period covered.
type Stat struct {
	Label, Number, Unit string
	Note                string
	Link                string // URL that Note links to; see [Page.AbsoluteURL]
	IsProblem           bool   // the note describes a problem
}

// Bar is a row of a horizontal bar chart.
type Bar struct {
	Text, Link string // see [Page.AbsoluteURL]
	Number     string
	Width      string // in percent
	Class      string // CSS class for its colour: main, all, limit, …
}

// Verdict is a page's one-sentence conclusion.
type Verdict struct {
	Label       string // for screen readers, if a page has a second verdict
	Advice      string // recommended action, such as "deny"; empty if Badge is set
	Badge       string
	Tone        string // colour of the badge: good, info, warn or bad
	Text        string
	Explanation string
	Notices     []string // what the advice does not show, such as a termination
}

// TimelineEvent is an entry in a timeline.
type TimelineEvent struct {
	AtMS  int64
	Tone  string // colour: bad, warn, good or empty
	Text  string
	Actor string
	Note  string // written by a user
}

// assigneeLabel returns the label for a task assigned to the named colleague.
func (l Locale) assigneeLabel(name string) string {
	return l.Translate("Assigned to %s", l.PadForChinese(name))
}

// PadForChinese separates name from the Chinese text that follows it. On Chinese pages, it appends
// a space if name ends in an ASCII character.
func (l Locale) PadForChinese(name string) string {
	if l.Chinese && name != "" && name[len(name)-1] < utf8.RuneSelf {
		name += " "
	}
	return name
}

// ViewLink links to a filtered view, such as the suspended listings.
type ViewLink struct {
	Title, URL string
	IsSelected bool
}

// FilterLink is a link to a filtered list, with the number of matching rows.
type FilterLink struct {
	Text, URL  string
	Count      string
	IsSelected bool
}

// PlaceholderTotal returns the text to show in place of a total when no payment has an amount.
func PlaceholderTotal(payments int) string {
	if payments > 0 {
		return "–"
	}
	return "0"
}

// FormatBadgeCount formats n for a badge, capped at "99+".
func FormatBadgeCount(n int) string {
	if n > 99 {
		return "99+"
	}
	return strconv.Itoa(n)
}

// Headline is the summary at the top of a start page. It reports whether anything unusual happened
// in a period.
type Headline struct {
	Text      string
	IsUnusual bool
	Parts     []HeadlinePart
}

// HeadlinePart is a headline fragment that describes one kind of event. Separator is the
// punctuation before the fragment.
type HeadlinePart struct{ Separator, Text, Link string }

// NewHeadline joins the parts into a headline. It starts with unusualIntro if there are unusual
// parts, and with usualIntro otherwise.
func (l Locale) NewHeadline(usualIntro, unusualIntro string, unusualParts, usualParts []HeadlinePart) *Headline {
	line := &Headline{Text: usualIntro}
	if len(unusualParts) > 0 {
		line.Text, line.IsUnusual = unusualIntro, true
	}
	for i, p := range slices.Concat(unusualParts, usualParts) {
		p.Separator = l.Translate(", ")
		switch {
		case i == len(unusualParts) && line.IsUnusual:
			p.Separator = l.Translate(". Also: ")
		case i == len(unusualParts):
			p.Separator = l.Translate("; ")
		case i == 0:
			p.Separator = l.Translate(": ")
		}
		line.Parts = append(line.Parts, p)
	}
	return line
}

// PartForCount returns a headline part that reports n events, or nil if n is zero.
func (pc *Page) PartForCount(n int, text Phrase, page string) []HeadlinePart {
	if n == 0 {
		return nil
	}
	return []HeadlinePart{{Text: pc.WithCount(text, n), Link: pc.AbsoluteURL(page)}}
}

// icons holds SVG path data for line icons on a 20×20 grid.
var icons = map[string]string{
	"book":         "M4 4h5a2 2 0 0 1 1 .5A2 2 0 0 1 11 4h5v12h-5l-1 1-1-1H4zM10 5v11",
	"history":      "M10 4a6.500 6.500 0 1 1-6 4M4 4v4h4M10 7v3.500l2.500 1.500",
	"home":         "M3 9.5 10 4l7 5.5V16a1 1 0 0 1-1 1h-4v-4H8v4H4a1 1 0 0 1-1-1z",
	"institutions": "M3 8 10 4l7 4zM5 8v7M10 8v7M15 8v7M3 16.500h14",
	"list":         "M7 5h10M7 10h10M7 15h10M3.500 5h.01M3.500 10h.01M3.500 15h.01",
	"network":      "M10 3a2 2 0 1 0 0 4 2 2 0 0 0 0-4zM4.500 13a2 2 0 1 0 0 4 2 2 0 0 0 0-4zM15.500 13a2 2 0 1 0 0 4 2 2 0 0 0 0-4zM9 6.800 5.500 13M11 6.800l3.500 6.200M6.500 15h7",
	"payments":     "M3 7h12m-3-3 3 3-3 3M17 13H5m3-3-3 3 3 3",
	"rules":        "M4 6h6M14 6h2M4 14h2M10 14h6M12 4v4M8 12v4",
	"scales":       "M10 4v13M6 17h8M4 6h12M4 6l-2 5h4zM16 6l-2 5h4z",
	"search":       "M9 4a5 5 0 1 0 0 10A5 5 0 0 0 9 4zM13 13l3.500 3.500",
	"shield":       "M10 3 4 5.500V10c0 3.500 2.500 6 6 7 3.500-1 6-3.500 6-7V5.500zM7.500 10l2 2 3.500-4",
	"talk":         "M4 4h12a1 1 0 0 1 1 1v7a1 1 0 0 1-1 1H9l-4 4v-4H4a1 1 0 0 1-1-1V5a1 1 0 0 1 1-1zM7 8.500h6",
}
