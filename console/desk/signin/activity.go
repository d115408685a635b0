package signin

import (
	"net/http"
	"strings"
)

// automaticMark ends the query when a page's script polls or reloads the page; see the console's live.js.
// No header can say that, because Safari sends the same headers when a person reloads a page.
const automaticMark = "automatic"

// isActivity reports whether a person has opened a page or submitted a form.
func isActivity(r *http.Request) bool { return wantsDocument(r) && !isAutomatic(r) }

func isNavigation(r *http.Request) bool { return wantsDocument(r) && r.Method == http.MethodGet }

func wantsDocument(r *http.Request) bool {
	mode := r.Header.Get("Sec-Fetch-Mode")
	return mode == "" || mode == "navigate"
}

func isAutomatic(r *http.Request) bool {
	return r.URL.RawQuery == automaticMark || strings.HasSuffix(r.URL.RawQuery, "&"+automaticMark)
}

// withoutMark keeps the mark from the pages, which would copy it into their links.
func withoutMark(r *http.Request) *http.Request {
	if !isAutomatic(r) {
		return r
	}
	r = r.Clone(r.Context())
	query := strings.TrimSuffix(r.URL.RawQuery, automaticMark)
	r.URL.RawQuery = strings.TrimSuffix(query, "&")
	return r
}
