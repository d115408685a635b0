package web

import (
	"html/template"
	"time"

	"github.com/risknet/risknet/internal/sys/wallclock"
)

// dateLayouts holds two date layouts per language: one for the current year and one for other
// years.
var dateLayouts = map[Locale][2]string{{false}: {"2 Jan", "2 Jan 2006"}, {true}: {"1 月 2 日", "2006 年 1 月 2 日"}}

func (l Locale) FormatDay(t, now time.Time) string {
	if t.Year() == now.Year() {
		return t.Format(dateLayouts[l][0])
	}
	return t.Format(dateLayouts[l][1])
}

func sameDay(a, b time.Time) bool {
	return a.Year() == b.Year() && a.YearDay() == b.YearDay()
}

// FormatRelativeTime formats t relative to now, such as "4 min ago" or "yesterday, 17:31".
func (l Locale) FormatRelativeTime(t, now time.Time) string {
	switch age := now.Sub(t); {
	case age <= -60*24*time.Hour:
		return l.FormatDay(t, now)
	case age <= -48*time.Hour:
		return l.Translate("in %d days", int(-age/(24*time.Hour)))
	case age <= -time.Hour:
		return l.Translate("in %d h", int(-age/time.Hour))
	case age <= -time.Minute:
		return l.Translate("in %d min", int(-age/time.Minute))
	case age < time.Minute:
		return l.Translate("just now")
	case age < time.Hour:
		return l.Translate("%d min ago", int(age/time.Minute))
	case age < 24*time.Hour:
		return l.Translate("%d h ago", int(age/time.Hour))
	case sameDay(t, now.AddDate(0, 0, -1)):
		return l.Translate("yesterday, %s", t.Format("15:04"))
	}
	return l.FormatDay(t, now)
}

// formatTimeLeft formats the time left until a deadline. urgency is a CSS class: "bad", "warn" or
// empty.
func (l Locale) formatTimeLeft(until, now time.Time) (text, urgency string) {
	switch timeLeft := until.Sub(now); {
	case timeLeft <= -24*time.Hour:
		return l.WithCount(Phrase("%d days overdue"), DaysLate(timeLeft)), "bad"
	case timeLeft <= 0:
		return l.Translate("overdue"), "bad"
	case timeLeft < time.Hour:
		return l.Translate("%d min left", int(timeLeft/time.Minute)), "bad"
	case timeLeft < 10*time.Hour:
		return l.Translate("%d h %d min left", int(timeLeft/time.Hour), int(timeLeft%time.Hour/time.Minute)), "warn"
	case timeLeft < 24*time.Hour:
		return l.Translate("%d h left", int(timeLeft/time.Hour)), "warn"
	case timeLeft < 48*time.Hour:
		return l.Translate("%d h left", int(timeLeft/time.Hour)), ""
	default:
		return l.Translate("%d days left", int(timeLeft/(24*time.Hour))), ""
	}
}

// FormatDayTime formats the time of day, preceded by the date unless it is today.
func (l Locale) FormatDayTime(t, now time.Time) string {
	text := t.Format("15:04")
	if !sameDay(t, now) {
		text = l.FormatDay(t, now) + " " + text
	}
	return text
}

// formatDeadline formats a deadline, such as "by 17:31".
func (l Locale) formatDeadline(until, now time.Time) string {
	return l.Translate("by %s", l.FormatDayTime(until, now))
}

// timeElement wraps text in an HTML time element. The title attribute holds the exact time. When
// the page is printed, that time appears after the text.
func timeElement(t time.Time, text string) template.HTML {
	return template.HTML(`<time datetime="` + t.Format(time.RFC3339) + `" title="` + FormatTime(t.UnixMilli()) + `">` +
		template.HTMLEscapeString(text) + `</time>`) //nolint:gosec // the text is escaped
}

// relativeTimeHTML renders a time relative to now, for templates. Zero yields "".
func (l Locale) relativeTimeHTML(millis int64) template.HTML {
	if millis == 0 {
		return ""
	}
	t := time.UnixMilli(millis)
	return timeElement(t, l.FormatRelativeTime(t, wallclock.Now()))
}

// relativeTimeHTMLFromRFC3339 is like relativeTimeHTML, but takes an RFC 3339 time, as used in
// [apiv1.Answer].
func (l Locale) relativeTimeHTMLFromRFC3339(text string) template.HTML {
	t, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return template.HTML(template.HTMLEscapeString(text)) //nolint:gosec // it is escaped
	}
	return l.relativeTimeHTML(t.UnixMilli())
}

// timeLeftHTML renders the time left until a deadline, for templates.
func (l Locale) timeLeftHTML(millis int64) template.HTML {
	if millis == 0 {
		return ""
	}
	t := time.UnixMilli(millis)
	text, urgency := l.formatTimeLeft(t, wallclock.Now())
	return `<span class="due ` + template.HTML(urgency) + `">` + timeElement(t, text) +
		`</span>` //nolint:gosec // urgency is one of three fixed values
}

// FormatDayTimeMillis is like FormatDayTime, but takes Unix milliseconds.
func (l Locale) FormatDayTimeMillis(millis int64) string {
	return l.FormatDayTime(time.UnixMilli(millis), wallclock.Now())
}

// formatDeadlineMillis is like formatDeadline, but takes Unix milliseconds. Zero yields "".
func (l Locale) formatDeadlineMillis(millis int64) string {
	if millis == 0 {
		return ""
	}
	return l.formatDeadline(time.UnixMilli(millis), wallclock.Now())
}

// FormatTime formats Unix milliseconds in the local time zone. Zero yields "".
func FormatTime(millis int64) string {
	if millis == 0 {
		return ""
	}
	return time.UnixMilli(millis).Format("2006-01-02 15:04:05 -07:00")
}

// formatAnswerTime is like FormatTime, but takes an RFC 3339 timestamp from an [apiv1.Answer].
func formatAnswerTime(text string) string {
	t, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return text
	}
	return FormatTime(t.UnixMilli())
}

// FormatTimeOfDay formats Unix milliseconds as a time of day, such as "02:00".
func FormatTimeOfDay(startMs int64) string { return time.UnixMilli(startMs).Format("15:04") }

// FormatDayAndTime formats t with its weekday, date and time.
func (l Locale) FormatDayAndTime(t time.Time) string {
	if l.Chinese {
		return t.Format("1 月 2 日 ") + [...]string{
			"星期日", "星期一", "星期二", "星期三", "星期四", "星期五", "星期六",
		}[t.Weekday()] + t.Format(" 15:04")
	}
	return t.Format("Monday, 2 January, 15:04")
}

// StartOfDay returns local midnight at the start of the day that contains t.
func StartOfDay(t time.Time) time.Time {
	year, month, day := t.Local().Date()
	return time.Date(year, month, day, 0, 0, 0, 0, time.Local)
}

// DaysBetween counts the days between two midnights. It rounds, because daylight saving time makes
// some days 23 or 25 hours long.
func DaysBetween(from, to time.Time) int {
	return int((to.Sub(from) + 12*time.Hour) / (24 * time.Hour))
}

// DaysLate returns the delay in whole days, but at least 1.
func DaysLate(timeLeft time.Duration) int {
	const day = 24 * time.Hour
	return max(1, int(-timeLeft/day))
}

// ActivityDays is how many days of payments a subject's page shows.
const ActivityDays = 30
