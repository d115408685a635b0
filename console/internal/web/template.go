package web

import (
	"embed"
	"html/template"
	"io/fs"
	"sync"

	"github.com/risknet/risknet/jobs/explain"
)

// templateCacheKey is the key of the template cache.
type templateCacheKey struct {
	Locale
	name string
}

// templates caches parsed templates by [templateCacheKey]. They are parsed on first use, because
// parsing all of them would delay the first page.
var templates sync.Map

const (
	layoutFile = "layout.html"
	partsFile  = "parts.html"
)

//go:embed templates
var ownTemplates embed.FS

// template returns the template of a page with its layout.
func (s *Session) template(l Locale, name string) *template.Template {
	key := templateCacheKey{l, name}
	parsed, ok := templates.Load(key)
	if !ok {
		parsed, _ = templates.LoadOrStore(key, s.parseTemplate(l, name)) // another request may have parsed it first
	}
	return parsed.(*template.Template)
}

// parseTemplate parses the layout, the parts of all areas, and the page. The page comes last,
// because it replaces blocks of the layout.
func (s *Session) parseTemplate(l Locale, name string) *template.Template {
	parsed := template.New(layoutFile).Funcs(l.templateFuncs())
	for _, area := range s.areas {
		if area.Funcs != nil {
			parsed.Funcs(area.Funcs(l))
		}
	}
	for _, file := range []string{layoutFile, partsFile, name} {
		for _, area := range s.areas {
			if _, err := fs.Stat(area.Templates, "templates/"+file); err == nil {
				template.Must(parsed.ParseFS(area.Templates, "templates/"+file))
			}
		}
	}
	return parsed
}

func (l Locale) templateFuncs() template.FuncMap {
	return template.FuncMap{
		"t":          l.Translate,
		"word":       l.TermLabel,
		"subject":    l.SubjectLabel,
		"clock":      FormatTime,
		"local":      formatAnswerTime,
		"localize":   l.Localize,
		"ago":        l.relativeTimeHTML,
		"agoRFC3339": l.relativeTimeHTMLFromRFC3339,
		"due":        l.timeLeftHTML,
		"until":      l.formatDeadlineMillis,
		"short":      l.FormatDayTimeMillis,
		"money":      l.FormatMoney,
		"number":     explain.FormatNumber[int],
		"large":      explain.FormatNumber[uint64],
		"takenBy":    l.assigneeLabel,
		"iconPath":   func(icon string) string { return icons[icon] },
	}
}
