package console_test

import (
	"net/http"
	"net/http/httptest"
	"net/url"
	"strings"
	"testing"

	"github.com/risknet/risknet/console"
)

// requestStatus sends a request and returns the HTTP status. If modify is not nil, it is applied to
// the request first.
func (web *webClient) requestStatus(browser *http.Client, method, target string, modify func(*http.Request)) int {
	web.t.Helper()
	request, err := http.NewRequestWithContext(web.t.Context(), method, target, nil)
	if err != nil {
		web.t.Fatal(err)
	}
	if modify != nil {
		modify(request)
	}
	response, err := browser.Do(request)
	if err != nil {
		web.t.Fatal(err)
	}
	response.Body.Close()
	return response.StatusCode
}

func TestConsoleLinkWorksOnce(t *testing.T) {
	web := openConsole(t, &fakeNode{}, "")
	if got := web.requestStatus(&http.Client{}, http.MethodGet, web.link, nil); got != http.StatusForbidden {
		t.Errorf("second browser: got status %d, want 403", got)
	}
}

// Browsers send a cookie to every port of a host.
func TestCookiesSentToAnotherPortDoNotOpenConsole(t *testing.T) {
	web := openConsole(t, &fakeNode{}, "")
	var cookies []*http.Cookie
	otherServer := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		cookies = append(cookies, r.Cookies()...)
		http.SetCookie(w, &http.Cookie{Name: "other", Value: "1", Path: "/"})
	}))
	defer otherServer.Close()
	if scheme, rest, _ := strings.Cut(web.baseURL, "127.0.0.1:"); scheme != "http://" || !strings.HasPrefix(otherServer.URL, "http://127.0.0.1:") || rest == "" {
		t.Fatalf("%s and %s are not on the same host", web.baseURL, otherServer.URL)
	}
	for _, page := range []string{"/", "/ask", "/open/x"} {
		web.requestStatus(web.client, http.MethodGet, otherServer.URL+page, nil)
	}
	if len(cookies) == 0 {
		t.Fatal("test setup: the other server received no cookies")
	}
	consoleURL, _ := url.Parse(web.baseURL)
	for _, page := range []string{"/", "/ask", consoleURL.Path, consoleURL.Path + "ask"} {
		got := web.requestStatus(&http.Client{}, http.MethodGet, "http://"+consoleURL.Host+page, func(r *http.Request) {
			for _, c := range cookies {
				r.AddCookie(c)
			}
		})
		if got != http.StatusForbidden {
			t.Errorf("%s: got status %d, want 403", page, got)
		}
	}
}

func TestCrossSiteRequestsAreRefused(t *testing.T) {
	web := openConsole(t, &fakeNode{}, "")
	for _, tc := range []struct {
		name, method, header, value string
		want                        int
	}{
		{"URL typed by the user", "GET", "Sec-Fetch-Site", "none", 200},
		{"a page of the console", "GET", "Sec-Fetch-Site", "same-origin", 200},
		{"another port of this machine", "GET", "Sec-Fetch-Site", "same-site", 403},
		{"a form on another site", "POST", "Sec-Fetch-Site", "cross-site", 403},
		{"a form with another origin", "POST", "Origin", "http://127.0.0.1:1", 403},
		{"a form that hides its origin", "POST", "Origin", "null", 403},
		{"DNS rebinding", "GET", "Host", "rebound.example", 403},
	} {
		t.Run(tc.name, func(t *testing.T) {
			got := web.requestStatus(web.client, tc.method, web.baseURL+"ask", func(r *http.Request) {
				r.Header.Set(tc.header, tc.value)
				if tc.header == "Host" {
					r.Host = tc.value
				}
			})
			if got != tc.want {
				t.Errorf("got status %d, want %d", got, tc.want)
			}
		})
	}
}

func TestPagesHaveStrictHeaders(t *testing.T) {
	web := openConsole(t, &fakeNode{}, "")
	response, err := web.client.Get(web.baseURL + "ask")
	web.readBody(200, response, err)
	for header, want := range map[string]string{"Cache-Control": "no-store", "X-Frame-Options": "DENY", "Referrer-Policy": "same-origin",
		"Content-Security-Policy": "default-src 'none'; style-src 'self'; img-src 'self'; script-src 'self'; connect-src 'self'; form-action 'self'; base-uri 'none'; frame-ancestors 'none'"} {
		if got := response.Header.Get(header); got != want {
			t.Errorf("unexpected header %s: %q", header, got)
		}
	}
}

func TestParsePageAcceptsOnlyPagesOfConsole(t *testing.T) {
	for text, want := range map[string]string{"": "", "ask": "ask", "/ask": "ask", "ask?a=b%3Dc": "ask?a=b%3Dc",
		"https://example.com/ask": "error", "//example.com/ask": "error", "nothing": "error", "ask\n": "error"} {
		got, err := console.ParsePage(text)
		if err != nil {
			got = "error"
		}
		if got != want {
			t.Errorf("ParsePage(%q) = %q, %v; want %q", text, got, err, want)
		}
	}
}
