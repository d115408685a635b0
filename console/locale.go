package console

import (
	"html/template"
	"strings"
	"sync"
	"time"

	"golang.org/x/text/language"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/rules"
)

// locale is the language of a page.
type locale struct{ chinese bool }

var languageMatcher = language.NewMatcher([]language.Tag{language.English, language.SimplifiedChinese})

// parseLocale returns the locale for an Accept-Language header or a single language tag.
func parseLocale(acceptLanguage string) locale {
	_, index := language.MatchStrings(languageMatcher, acceptLanguage)
	return locale{chinese: index == 1}
}

func (l locale) languageTag() string {
	if l.chinese {
		return "zh-CN"
	}
	return "en"
}

func (l locale) otherLanguage() locale { return locale{!l.chinese} }

// translate looks up an English text in the catalogue and returns it in the page's language,
// formatted with args.
func (l locale) translate(english string, args ...any) string {
	return i18n.Textf(english, args...).In(l.chinese, nil)
}

// plainEnglishTerms maps protocol terms to plainer English.
var plainEnglishTerms = map[string]string{"step_up": "verify payer", "delay_settlement": "settle later", "deny": "refuse"}

// termLabel returns the everyday word for a protocol term, such as "refuse" for "deny".
func (l locale) termLabel(name string) string {
	if !l.chinese && plainEnglishTerms[name] != "" {
		return plainEnglishTerms[name]
	}
	return l.literalTerm(name)
}

// literalTerm is like termLabel, except that English pages show the protocol term itself, with
// spaces for underscores. Use it when quoting rules or commands.
func (l locale) literalTerm(name string) string {
	if l.chinese && protocolTermsInChinese[name] != "" {
		return protocolTermsInChinese[name]
	}
	return strings.ReplaceAll(name, "_", " ")
}

// localize chooses from a pair of texts that a node or a code table provides. It falls back to English
// if chinese is empty.
func (l locale) localize(english, chinese string) string {
	if l.chinese && chinese != "" {
		return chinese
	}
	return english
}

// subjectLabel returns a label for an identifier's role and kind, such as "payer phone".
func (l locale) subjectLabel(role, kind string) string {
	r, _ := risk.ParseRole(role)
	k, err := risk.ParseKind(kind)
	if !l.chinese || err != nil && kind != "" {
		return strings.TrimSpace(l.termLabel(role) + " " + l.termLabel(kind))
	}
	return rules.RoleInChinese(r) + rules.KindInChinese(k)
}

// formatTime formats Unix milliseconds in the local time zone. Zero yields "".
func formatTime(millis int64) string {
	if millis == 0 {
		return ""
	}
	return time.UnixMilli(millis).Format("2006-01-02 15:04:05 -07:00")
}

// formatAnswerTime is like formatTime, but takes an RFC 3339 timestamp from an [apiv1.Answer].
func formatAnswerTime(text string) string {
	t, err := time.Parse(time.RFC3339, text)
	if err != nil {
		return text
	}
	return formatTime(t.UnixMilli())
}

// templateCacheKey is the key of the template cache.
type templateCacheKey struct {
	locale
	name string
}

// templates caches parsed templates by [templateCacheKey]. They are parsed on first use, because
// parsing all of them would delay the first page.
var templates sync.Map

// template returns the template of a page with its layout.
func (l locale) template(name string) *template.Template {
	key := templateCacheKey{l, name}
	parsed, ok := templates.Load(key)
	if !ok {
		parsed, _ = templates.LoadOrStore(key, l.parseTemplate(name)) // another request may have parsed it first
	}
	return parsed.(*template.Template)
}

func (l locale) parseTemplate(name string) *template.Template {
	functions := template.FuncMap{"t": l.translate, "word": l.termLabel, "subject": l.subjectLabel, "clock": formatTime, "local": formatAnswerTime, "localize": l.localize, "ago": l.relativeTimeHTML, "agoRFC3339": l.relativeTimeHTMLFromRFC3339, "due": l.timeLeftHTML, "until": l.formatDeadlineMillis, "short": l.formatDayTimeMillis, "entryRange": l.formatEntryRange, "downSince": func(n nodeView) string { return l.downSinceText(&n) }, "money": l.formatMoney, "takenBy": l.assigneeLabel,
		"iconPath": func(icon string) string { return icons[icon] }}
	return template.Must(template.New("layout.html").Funcs(functions).ParseFS(embeddedFiles, "templates/layout.html", "templates/parts.html", "templates/complaintparts.html", "templates/holdparts.html", "templates/newsparts.html", "templates/"+name))
}
