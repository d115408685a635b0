package web

import (
	"crypto/rand"
	"crypto/subtle"
	"fmt"
	"html"
	"io"
	"net/http"
	"net/url"
	"slices"
	"strings"
	"sync"

	"github.com/risknet/risknet/internal/i18n"
	"github.com/risknet/risknet/internal/problem"
)

// Link returns a one-time URL that opens a page, such as "decisions?advice=deny". An empty page
// opens the start page.
func (s *Session) Link(page string) string {
	key := rand.Text()
	s.guard.mu.Lock()
	defer s.guard.mu.Unlock()
	s.guard.unusedLinks[key] = page
	return "http://" + s.guard.address + "/" + s.guard.secret + "/open/" + key
}

// guard admits only the browser that opened one of the console's one-time links.
//
// A request needs both a cookie and a secret path prefix. The cookie alone is not enough: browsers
// send cookies to every port of a host, so another server on this machine could steal it. Only this
// process and the browser know the prefix, and the Referrer-Policy stops the browser from leaking
// it.
type guard struct {
	address     string // host:port
	secret      string // secret first segment of every path
	cookie      http.Cookie
	crossOrigin *http.CrossOriginProtection // rejects cross-site form posts

	mu          sync.Mutex
	unusedLinks map[string]string // maps the key of each unused link to its target page
	usedLinks   map[string]string // maps the key of each used link to its target page
}

func newGuard(address string) *guard {
	g := &guard{
		address:     address,
		secret:      rand.Text(),
		crossOrigin: http.NewCrossOriginProtection(),
		unusedLinks: map[string]string{},
		usedLinks:   map[string]string{},
	}
	g.cookie = http.Cookie{
		Name:     "risknet-" + rand.Text(),
		Value:    rand.Text(),
		Path:     "/" + g.secret + "/",
		HttpOnly: true,
		SameSite: http.SameSiteStrictMode,
	}
	return g
}

// ParsePage validates a relative page URL, as copied from a page's footer.
func ParsePage(text string) (string, error) {
	u, err := url.Parse(strings.TrimPrefix(text, "/"))
	if err != nil || u.IsAbs() || u.Host != "" || strings.HasPrefix(u.Path, "/") {
		return "", problem.Errorf("path: %q is not a valid page path; copy the path from the footer of a page (for example, decisions?advice=deny)", text)
	}
	pageNames := []string{"about"}
	for _, s := range Sections {
		if FirstSegment(s.Path) == s.Path {
			pageNames = append(pageNames, s.Path)
		}
	}
	if name := FirstSegment(u.Path); name != "" && !slices.Contains(pageNames, name) {
		return "", problem.Errorf("path: unknown page %q; the path must begin with one of: %s", name, strings.Join(pageNames, ", "))
	}
	return u.String(), nil
}

// MaxFormBytes limits the size of a form, in bytes.
const MaxFormBytes = 1 << 20

func setSecurityHeaders(h http.Header) {
	h.Set("Content-Security-Policy", "default-src 'none'; style-src 'self'; img-src 'self'; script-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'")
	h.Set("Cache-Control", "no-store")
	h.Set("Referrer-Policy", "same-origin") // with no-referrer, our own forms would not send their Origin
	h.Set("X-Frame-Options", "DENY")
	h.Set("X-Content-Type-Options", "nosniff")
	h.Set("Cross-Origin-Opener-Policy", "same-origin")
	h.Set("Cross-Origin-Resource-Policy", "same-origin")
}

// admit reports whether the request may proceed to a page handler. If not, admit has already
// responded: it either rejected the request or redeemed a one-time link.
func (g *guard) admit(w http.ResponseWriter, r *http.Request) bool {
	pathSecret, rest, _ := strings.Cut(strings.TrimPrefix(r.URL.Path, "/"), "/")
	if r.Host != g.address || !equalSecrets(pathSecret, g.secret) {
		respondForbidden(w)
		return false
	}
	if key, isLink := strings.CutPrefix(rest, "open/"); isLink && r.Method == http.MethodGet {
		g.redeemLink(w, r, key)
		return false
	}
	if !g.isFromOwnBrowser(r) {
		respondForbidden(w)
		return false
	}
	return true
}

// isFromOwnBrowser reports whether the request carries the cookie and was not triggered by another
// site.
func (g *guard) isFromOwnBrowser(r *http.Request) bool {
	if origin := r.Header.Get("Origin"); origin != "" && origin != "http://"+g.address {
		return false
	}
	if site := r.Header.Get("Sec-Fetch-Site"); site != "" && site != "same-origin" && site != "none" {
		return false
	}
	cookie, err := r.Cookie(g.cookie.Name)
	return err == nil && equalSecrets(cookie.Value, g.cookie.Value) && g.crossOrigin.Check(r) == nil
}

func equalSecrets(a, b string) bool { return subtle.ConstantTimeCompare([]byte(a), []byte(b)) == 1 }

// redeemLink redeems a one-time link and sets the cookie. It responds with a page that loads the
// target through a Refresh header. A redirect would fail for a link clicked on another site,
// because browsers then withhold SameSite=Strict cookies.
func (g *guard) redeemLink(w http.ResponseWriter, r *http.Request, key string) {
	g.mu.Lock()
	page, ok := g.unusedLinks[key]
	if ok {
		delete(g.unusedLinks, key)
		g.usedLinks[key] = page
	} else { // the admitted browser may reuse its link
		page, ok = g.usedLinks[key]
		ok = ok && g.isFromOwnBrowser(r)
	}
	g.mu.Unlock()
	if !ok {
		respondForbidden(w)
		return
	}
	http.SetCookie(w, &g.cookie)
	target := "/" + g.secret + "/" + page
	w.Header().Set("Refresh", "0; url="+target)
	w.Header().Set("Content-Type", "text/html; charset=utf-8")
	fmt.Fprintf(w, "<!doctype html><title>risknet</title><link rel=\"icon\" href=\"/%s/icon.svg\"><a href=\"%s\">risknet</a>\n", g.secret, html.EscapeString(target))
}

func respondForbidden(w http.ResponseWriter) {
	text := i18n.Textf("Access denied. Only the browser that first opened a console link can use this console, " +
		"and each link works once. To get a new link, run risknet console again " +
		"(or risknet demo, if the link came from the demo).\n" +
		"If someone else may have used your link, stop the console with Ctrl-C.")
	http.Error(w, text.String()+"\n\n"+text.Chinese(), http.StatusForbidden)
}

// PapersPath is the URL path that receives a complaint's supporting documents, called papers.
const PapersPath = "complaints/papers"

// uploadPath is the page to which MaxUploadBytes applies.
const uploadPath = "report"

// MaxTableBytes limits a file of orders, payments or merchants, which is read in memory.
const MaxTableBytes = 64 << 20

// MaxUploadBytes is the maximum size of an uploaded file. For comparison, two million phone
// numbers with notes need about half that size.
const MaxUploadBytes = 256 << 20

// MaxInspectionsBytes is the maximum size of an uploaded file of merchant inspections. It is
// small because the request blocks until the file is processed.
const MaxInspectionsBytes = 8 << 20

// bodyLimit returns the maximum request size for a page, in bytes. [Change.MaxFileBytes] replaces it.
func bodyLimit(page string) int64 {
	if page == uploadPath {
		return MaxUploadBytes + MaxFormBytes
	}
	return 2 * MaxFormBytes
}

// limitedBody is a request body whose Read returns an [http.MaxBytesError] once the limit is
// exceeded.
type limitedBody struct {
	io.ReadCloser
	remaining int64
}

func (b *limitedBody) Read(p []byte) (int, error) {
	if b.remaining < 0 {
		return 0, &http.MaxBytesError{}
	}
	n, err := b.ReadCloser.Read(p[:min(int64(len(p)), b.remaining+1)])
	b.remaining -= int64(n)
	if b.remaining < 0 {
		return n - 1, &http.MaxBytesError{}
	}
	return n, err
}
