package desktest

import (
	"bytes"
	"html"
	"io"
	"mime/multipart"
	"net/http"
	"net/http/cookiejar"
	"net/url"
	"regexp"
	"slices"
	"strings"
	"testing"

	"github.com/oauth2-proxy/mockoidc"

	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/internal/testkit/await"
)

// Browser keeps cookies and follows redirects.
type Browser struct {
	*http.Client
	site *Site
	User *mockoidc.MockUser // nil for nobody
	// Header is sent with each request.
	Header http.Header
}

// Nobody returns a browser that has not signed in.
func (s *Site) Nobody() *Browser {
	b := &Browser{Client: s.HTTP(), site: s, Header: http.Header{}}
	b.Jar, _ = cookiejar.New(nil)
	return b
}

// SignIn returns the browser of a person who has signed in.
func (s *Site) SignIn(name string, groups ...string) *Browser {
	s.T.Helper()
	return s.SignInAs("id-of-"+name, name, groups...)
}

// SignInAs is like SignIn, for persons who share a name.
func (s *Site) SignInAs(id, name string, groups ...string) *Browser {
	s.T.Helper()
	s.signingIn.Lock()
	defer s.signingIn.Unlock()
	b := s.Nobody()
	b.User = &mockoidc.MockUser{Subject: id, PreferredUsername: name, Groups: groups}
	s.Provider.QueueUser(b.User)
	b.Get("proposals").Want(http.StatusOK, name)
	return b
}

// StopAtRedirects makes the browser return a redirect as its page.
func (b *Browser) StopAtRedirects() *Browser {
	b.CheckRedirect = func(*http.Request, []*http.Request) error { return http.ErrUseLastResponse }
	return b
}

// Page is a response.
type Page struct {
	t        *testing.T
	Status   int
	Path     string // below the desk's root, after redirects
	Location string
	HTML     string
	URL      *url.URL // after redirects
	Header   http.Header
}

// Do sends a request to a page of the desk, or to a whole URL.
func (b *Browser) Do(method, page, contentType string, body io.Reader) Page {
	b.site.T.Helper()
	if !strings.Contains(page, "://") {
		page = b.site.Config.People.URL + team.Root + "/" + page
	}
	request, err := http.NewRequest(method, page, body)
	b.site.Must(err)
	request.Header = b.Header.Clone()
	request.Header.Set("Content-Type", contentType)
	response, err := b.Client.Do(request)
	b.site.Must(err)
	defer response.Body.Close()
	text, err := io.ReadAll(response.Body)
	b.site.Must(err)
	path := strings.TrimPrefix(response.Request.URL.RequestURI(), team.Root+"/")
	return Page{b.site.T, response.StatusCode, path, response.Header.Get("Location"), string(text), response.Request.URL, response.Header}
}

// Get opens a page.
func (b *Browser) Get(page string) Page {
	b.site.T.Helper()
	return b.Do(http.MethodGet, page, "", nil)
}

// Await reloads a page until it has a text.
func (b *Browser) Await(page, text string) (last Page) {
	b.site.T.Helper()
	defer func() {
		if !last.Has(text) {
			b.site.T.Logf("%s: %s", last.Path, last.text())
		}
	}()
	await.Condition(b.site.T, page+" has "+text, func() bool {
		last = b.Get(page)
		return last.Has(text)
	})
	return last
}

// Post submits pairs of names and values.
func (b *Browser) Post(page string, pairs ...string) Page {
	b.site.T.Helper()
	form := url.Values{}
	for pair := range slices.Chunk(pairs, 2) {
		form.Add(pair[0], pair[1])
	}
	return b.Do(http.MethodPost, page, "application/x-www-form-urlencoded", strings.NewReader(form.Encode()))
}

// Upload submits a multipart form, in which the field "file" is the content of list.csv.
func (b *Browser) Upload(page string, pairs ...string) Page {
	b.site.T.Helper()
	var body bytes.Buffer
	form := multipart.NewWriter(&body)
	for pair := range slices.Chunk(pairs, 2) {
		if pair[0] != "file" {
			b.site.Must(form.WriteField(pair[0], pair[1]))
			continue
		}
		file, err := form.CreateFormFile("file", "list.csv")
		b.site.Must(err)
		_, _ = io.WriteString(file, pair[1])
	}
	b.site.Must(form.Close())
	return b.Do(http.MethodPost, page, form.FormDataContentType(), &body)
}

// Has reports whether the page has a text.
func (p Page) Has(text string) bool { return strings.Contains(html.UnescapeString(p.HTML), text) }

// Want ends the test unless the page has the status and the texts.
func (p Page) Want(status int, texts ...string) Page {
	p.t.Helper()
	if missing := slices.DeleteFunc(slices.Clone(texts), p.Has); p.Status != status || len(missing) > 0 {
		p.t.Fatalf("%s: got status %d, want %d; missing %q in:\n%s", p.Path, p.Status, status, missing, p.text())
	}
	return p
}

// Find returns the first group of a pattern.
func (p Page) Find(pattern string) string {
	p.t.Helper()
	match := regexp.MustCompile(pattern).FindStringSubmatch(p.HTML)
	if match == nil {
		p.t.Fatalf("%s: missing %s in:\n%s", p.Path, pattern, p.text())
	}
	return html.UnescapeString(match[1])
}

var markup = regexp.MustCompile(`(<[^>]*>|\s)+`)

func (p Page) text() string { return markup.ReplaceAllString(p.HTML, " ") }
