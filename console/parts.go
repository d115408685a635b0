package console

import "unicode/utf8"

// This file defines view components shared by several pages. Their templates are in
// templates/parts.html.

// todo is one row in the user's task list.
type todo struct {
	Kind       string
	Text       string   // a sentence
	Details    []string // short texts in the second line of the row
	Amount     string
	DueMS      int64
	DueText    string // shown instead of a deadline, such as "today"
	Assignee   string // empty if nobody has claimed the task
	Link       string // see [pageContext.absoluteURL]
	ButtonText string
}

// stat is a key figure on a page. Note explains it, for example by giving the period covered.
type stat struct {
	Label, Number, Unit string
	Note                string
	Link                string // URL that Note links to; see [pageContext.absoluteURL]
	IsProblem           bool   // the note describes a problem
}

// bar is a row of a horizontal bar chart.
type bar struct {
	Text, Link string // see [pageContext.absoluteURL]
	Number     string
	Width      string // in percent
	Class      string // CSS class for its colour: main, all, limit, …
}

// verdict is a page's one-sentence conclusion.
type verdict struct {
	Advice      string // recommended action, such as "deny"; empty if Badge is set
	Badge       string
	Tone        string // colour of the badge: good, info, warn or bad
	Text        string
	Explanation string
}

// timelineEvent is an entry in a timeline.
type timelineEvent struct {
	AtMS  int64
	Tone  string // colour: bad, warn, good or empty
	Text  string
	Actor string
	Note  string // written by a user
}

// absoluteURL returns the absolute path of a page, including the console's secret path prefix. The
// templates of the components in this file cannot access that prefix, so their links must already
// contain it.
func (pc *pageContext) absoluteURL(page string) string {
	return "/" + pc.console.guard.secret + "/" + page
}

// assigneeLabel returns the label for a task assigned to the named colleague.
func (l locale) assigneeLabel(name string) string {
	return l.translate("%s has it", l.padForChinese(name))
}

// padForChinese separates name from the Chinese text that follows it. On Chinese pages, it appends
// a space if name ends in an ASCII character.
func (l locale) padForChinese(name string) string {
	if l.chinese && name != "" && name[len(name)-1] < utf8.RuneSelf {
		name += " "
	}
	return name
}
