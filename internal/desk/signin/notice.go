package signin

import (
	"html/template"
	"net/http"

	"github.com/risknet/risknet/internal/desk/team"
	"github.com/risknet/risknet/internal/i18n"
)

// noticePage has both languages, because no session knows the reader's.
var noticePage = template.Must(template.New("").Parse(`<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
<meta name="color-scheme" content="light dark"><link rel="icon" href="data:,"><title>risknet</title>
<style>body { font: 1rem/1.6 system-ui, sans-serif; max-width: 36rem; margin: 15vh auto; padding: 0 1rem; }</style>
<main id="notice"><h1>risknet</h1>
<p>{{.Text}} <a href="{{.Start}}">{{.Link}}</a></p>
<p lang="zh-CN">{{.Text.Chinese}} <a href="{{.Start}}">{{.Link.Chinese}}</a></p></main>
`))

func (g *Gate) showNotice(w http.ResponseWriter, status int, text i18n.Text) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; img-src data:; frame-ancestors 'none'")
	w.Header().Set("Referrer-Policy", "no-referrer")
	w.WriteHeader(status)
	page := map[string]any{"Text": text, "Link": i18n.Textf("Open the desk"), "Start": g.Origin + team.Root + "/"}
	_ = noticePage.Execute(w, page) // fails only if the browser has gone
}

func (g *Gate) showProviderDown(w http.ResponseWriter, err error) {
	g.Log.Warn("cannot ask the identity provider", "error", err)
	text := i18n.Textf("The desk cannot ask the identity provider for your role, so nothing was done. Try again, or ask your technical staff.")
	g.showNotice(w, http.StatusServiceUnavailable, text)
}
