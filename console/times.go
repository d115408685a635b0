package console

import (
	"html/template"
	"time"

	"github.com/risknet/risknet/figures"
	"github.com/risknet/risknet/internal/wallclock"
)

// shortTimes has the layouts for a day: the first for this year, and the second for other years.
var shortTimes = map[locale][2]string{{false}: {"2 Jan", "2 Jan 2006"}, {true}: {"1 月 2 日", "2006 年 1 月 2 日"}}

func (l locale) day(at, now time.Time) string {
	if at.Year() == now.Year() {
		return at.Format(shortTimes[l][0])
	}
	return at.Format(shortTimes[l][1])
}

func sameDay(a, b time.Time) bool {
	return a.Year() == b.Year() && a.YearDay() == b.YearDay()
}

// relative returns a text with the distance between a time and now, such as "4 min ago" or
// "yesterday, 17:31".
func (l locale) relative(at, now time.Time) string {
	switch age := now.Sub(at); {
	case age <= -60*24*time.Hour:
		return l.day(at, now)
	case age <= -48*time.Hour:
		return l.translate("in %d days", int(-age/(24*time.Hour)))
	case age <= -time.Hour:
		return l.translate("in %d h", int(-age/time.Hour))
	case age <= -time.Minute:
		return l.translate("in %d min", int(-age/time.Minute))
	case age < time.Minute:
		return l.translate("just now")
	case age < time.Hour:
		return l.translate("%d min ago", int(age/time.Minute))
	case age < 24*time.Hour:
		return l.translate("%d h ago", int(age/time.Hour))
	case sameDay(at, now.AddDate(0, 0, -1)):
		return l.translate("yesterday, %s", at.Format("15:04"))
	}
	return l.day(at, now)
}

// deadline returns a text with the time until a deadline, and its urgency: bad, warn or an empty
// text.
func (l locale) deadline(until, now time.Time) (text, urgency string) {
	switch timeLeft := until.Sub(now); {
	case timeLeft <= -24*time.Hour:
		return l.withCount(phrase{"%d days late", "逾期 %d 天"}, daysLate(timeLeft)), "bad"
	case timeLeft <= 0:
		return l.translate("overdue"), "bad"
	case timeLeft < time.Hour:
		return l.translate("%d min left", int(timeLeft/time.Minute)), "bad"
	case timeLeft < 10*time.Hour:
		return l.translate("%d h %d min left", int(timeLeft/time.Hour), int(timeLeft%time.Hour/time.Minute)), "warn"
	case timeLeft < 24*time.Hour:
		return l.translate("%d h left", int(timeLeft/time.Hour)), "warn"
	case timeLeft < 48*time.Hour:
		return l.translate("%d h left", int(timeLeft/time.Hour)), ""
	default:
		return l.translate("%d days left", int(timeLeft/(24*time.Hour))), ""
	}
}

// dayTime returns a time of the day, with the day if it is not today.
func (l locale) dayTime(at, now time.Time) string {
	text := at.Format("15:04")
	if !sameDay(at, now) {
		text = l.day(at, now) + " " + text
	}
	return text
}

// deadlineTime returns the time of a deadline, with the day if it is not today.
func (l locale) deadlineTime(until, now time.Time) string {
	return l.translate("by %s", l.dayTime(until, now))
}

// timeElement returns a time element with the text. Its title has the exact time, which is added to
// the text in print.
func timeElement(at time.Time, text string) template.HTML {
	return template.HTML(`<time datetime="` + at.Format(time.RFC3339) + `" title="` + formatTime(at.UnixMilli()) + `">` + template.HTMLEscapeString(text) + `</time>`) //nolint:gosec // the text is escaped
}

// ago shows a time in a template relative to now, such as "4 min ago". It returns an empty text for
// zero.
func (l locale) ago(millis int64) template.HTML {
	if millis == 0 {
		return ""
	}
	at := time.UnixMilli(millis)
	return timeElement(at, l.relative(at, wallclock.Now()))
}

// agoOf shows a time of an [apiv1.Answer] like ago.
func (l locale) agoOf(text string) template.HTML {
	at, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return template.HTML(template.HTMLEscapeString(text)) //nolint:gosec // it is escaped
	}
	return l.ago(at.UnixMilli())
}

// due shows in a template the time until a deadline.
func (l locale) due(millis int64) template.HTML {
	if millis == 0 {
		return ""
	}
	at := time.UnixMilli(millis)
	text, urgent := l.deadline(at, wallclock.Now())
	return `<span class="due ` + template.HTML(urgent) + `">` + timeElement(at, text) + `</span>` //nolint:gosec // one of three words
}

// short shows a time in a template without seconds, and without the day if it is today.
func (l locale) short(millis int64) string { return l.dayTime(time.UnixMilli(millis), wallclock.Now()) }

// until shows the time of a deadline in a template.
func (l locale) until(millis int64) string {
	if millis == 0 {
		return ""
	}
	return l.deadlineTime(time.UnixMilli(millis), wallclock.Now())
}

// money writes an amount with separators, such as 18,000.00 CNY.
func (l locale) money(minor int64, currency string) string {
	unit := currency
	if l.chinese && currency == "CNY" {
		unit = "元"
	}
	return figures.Money(minor, currency) + " " + unit
}
