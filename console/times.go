package console

import (
	"html/template"
	"time"

	"github.com/risknet/risknet/figures"
	"github.com/risknet/risknet/internal/wallclock"
)

// dateLayouts holds two date layouts per language: one for the current year and one for other
// years.
var dateLayouts = map[locale][2]string{{false}: {"2 Jan", "2 Jan 2006"}, {true}: {"1 月 2 日", "2006 年 1 月 2 日"}}

func (l locale) formatDay(t, now time.Time) string {
	if t.Year() == now.Year() {
		return t.Format(dateLayouts[l][0])
	}
	return t.Format(dateLayouts[l][1])
}

func sameDay(a, b time.Time) bool {
	return a.Year() == b.Year() && a.YearDay() == b.YearDay()
}

// formatRelativeTime formats t relative to now, such as "4 min ago" or "yesterday, 17:31".
func (l locale) formatRelativeTime(t, now time.Time) string {
	switch age := now.Sub(t); {
	case age <= -60*24*time.Hour:
		return l.formatDay(t, now)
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
	case sameDay(t, now.AddDate(0, 0, -1)):
		return l.translate("yesterday, %s", t.Format("15:04"))
	}
	return l.formatDay(t, now)
}

// formatTimeLeft formats the time left until a deadline. urgency is a CSS class: "bad", "warn" or
// empty.
func (l locale) formatTimeLeft(until, now time.Time) (text, urgency string) {
	switch timeLeft := until.Sub(now); {
	case timeLeft <= -24*time.Hour:
		return l.withCount(phrase("%d days late"), daysLate(timeLeft)), "bad"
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

// formatDayTime formats the time of day, preceded by the date unless it is today.
func (l locale) formatDayTime(t, now time.Time) string {
	text := t.Format("15:04")
	if !sameDay(t, now) {
		text = l.formatDay(t, now) + " " + text
	}
	return text
}

// formatDeadline formats a deadline, such as "by 17:31".
func (l locale) formatDeadline(until, now time.Time) string {
	return l.translate("by %s", l.formatDayTime(until, now))
}

// timeElement wraps text in an HTML time element. The title attribute holds the exact time. When
// the page is printed, that time appears after the text.
func timeElement(t time.Time, text string) template.HTML {
	return template.HTML(`<time datetime="` + t.Format(time.RFC3339) + `" title="` + formatTime(t.UnixMilli()) + `">` + template.HTMLEscapeString(text) + `</time>`) //nolint:gosec // the text is escaped
}

// relativeTimeHTML renders a time relative to now, for templates. Zero yields "".
func (l locale) relativeTimeHTML(millis int64) template.HTML {
	if millis == 0 {
		return ""
	}
	t := time.UnixMilli(millis)
	return timeElement(t, l.formatRelativeTime(t, wallclock.Now()))
}

// relativeTimeHTMLFromRFC3339 is like relativeTimeHTML, but takes an RFC 3339 time, as used in
// [apiv1.Answer].
func (l locale) relativeTimeHTMLFromRFC3339(text string) template.HTML {
	t, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return template.HTML(template.HTMLEscapeString(text)) //nolint:gosec // it is escaped
	}
	return l.relativeTimeHTML(t.UnixMilli())
}

// timeLeftHTML renders the time left until a deadline, for templates.
func (l locale) timeLeftHTML(millis int64) template.HTML {
	if millis == 0 {
		return ""
	}
	t := time.UnixMilli(millis)
	text, urgency := l.formatTimeLeft(t, wallclock.Now())
	return `<span class="due ` + template.HTML(urgency) + `">` + timeElement(t, text) + `</span>` //nolint:gosec // urgency is one of three fixed values
}

// formatDayTimeMillis is like formatDayTime, but takes Unix milliseconds.
func (l locale) formatDayTimeMillis(millis int64) string {
	return l.formatDayTime(time.UnixMilli(millis), wallclock.Now())
}

// formatDeadlineMillis is like formatDeadline, but takes Unix milliseconds. Zero yields "".
func (l locale) formatDeadlineMillis(millis int64) string {
	if millis == 0 {
		return ""
	}
	return l.formatDeadline(time.UnixMilli(millis), wallclock.Now())
}

// formatMoney formats an amount as in "18,000.00 CNY". The amount is given in minor units.
func (l locale) formatMoney(minor int64, currency string) string {
	unit := currency
	if l.chinese && currency == "CNY" {
		unit = "元"
	}
	return figures.Money(minor, currency) + " " + unit
}
