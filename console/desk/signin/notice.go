package signin

import (
	"html/template"
	"net/http"

	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/console/webstatic"
	"github.com/risknet/risknet/internal/i18n"
)

// noticePage has both languages, because no session knows the reader's.
var noticePage = template.Must(template.New("").Parse(`<!doctype html>
<html lang="en"><meta charset="utf-8"><meta name="viewport" content="width=device-width, initial-scale=1">
{{if .Forwards}}<meta http-equiv="refresh" content="0; url={{.Address}}">
{{end}}<meta name="color-scheme" content="light dark"><link rel="icon" href="data:,"><title>risknet</title>
<style>{{.Style}}</style>
<header class="top"><span class="brand">risknet</span></header>
<main id="notice" class="alone"><h1 class="vh">risknet</h1><section class="card"><div class="in stack">
<p>{{.Text}} <a href="{{.Address}}">{{.Link}}</a></p>
<p lang="zh-CN">{{.Text.Chinese}} <a href="{{.Address}}">{{.Link.Chinese}}</a></p>
{{if .SignOutPath}}<form method="post" action="{{.SignOutPath}}"><button>{{.SignOut}}&nbsp;<span lang="zh-CN">{{.SignOut.Chinese}}</span></button></form>
{{end}}</div></section></main>
`))

type notice struct {
	Text, Link i18n.Text
	Address    string // of the link
	Forwards   bool   // the browser follows the link by itself

	SignOut     i18n.Text
	SignOutPath string // empty without a session
}

// Style returns the style sheet of the console.
func (notice) Style() template.CSS { return webstatic.InlineStyle() }

func (n notice) send(w http.ResponseWriter, status int) {
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	w.Header().Set("Content-Security-Policy", "default-src 'none'; style-src 'unsafe-inline'; img-src data:; form-action 'self'; frame-ancestors 'none'")
	w.Header().Set("Referrer-Policy", "same-origin") // with no-referrer, the form would not send its Origin
	w.WriteHeader(status)
	_ = noticePage.Execute(w, n) // fails only if the browser has gone
}

// showNotice offers to sign out if there is a session, because the pages with that button may be closed.
func (g *Gate) showNotice(w http.ResponseWriter, r *http.Request, status int, text i18n.Text) {
	page := notice{Text: text, Link: i18n.Textf("Open the desk"), Address: g.Origin + team.Root + "/"}
	if g.sessionOf(r) != nil {
		page.SignOut, page.SignOutPath = i18n.Textf("Sign out"), g.Origin+signOutPath
	}
	page.send(w, status)
}

// forward sends the browser to the provider. A redirect would not do, because browsers apply the pages' policy
// form-action to it. Nor would the header Refresh, because an ID token can exceed a proxy's buffer for headers.
func (g *Gate) forward(w http.ResponseWriter, address string, text i18n.Text) {
	page := notice{Text: text, Link: i18n.Textf("Continue to identity provider"), Address: address, Forwards: true}
	page.send(w, http.StatusOK)
}

func (g *Gate) showProviderDown(w http.ResponseWriter, r *http.Request, err error) {
	g.Log.Warn("cannot ask the identity provider", "error", err)
	text := i18n.Textf("The desk cannot confirm your role with the identity provider, so nothing was done. Try again, or ask your technical staff.")
	g.showNotice(w, r, http.StatusServiceUnavailable, text)
}
