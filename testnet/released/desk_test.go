//go:build guides

package released

import (
	"crypto/tls"
	"net/http"
	"path/filepath"
	"strings"
	"testing"

	"github.com/risknet/risknet/testnet/desktest"
)

func TestDeskAnswersAtItsReleasedRoutes(t *testing.T) {
	paths, err := filepath.Glob("*/desk-routes.txt")
	if err != nil || len(paths) == 0 {
		t.Fatalf("no release has a desk-routes.txt: %v", err)
	}
	site := desktest.New(t).Start()
	certificate, err := tls.X509KeyPair(site.Issue("member-1", "cases"))
	site.Must(err)
	program := site.Nobody()
	program.Client = site.HTTP(certificate)
	program.StopAtRedirects()
	origins := map[string]string{
		"people":   site.Config.People.URL,
		"programs": "https://" + site.Config.Programs.Listen,
		"probes":   "http://" + site.Config.Probes,
	}
	for _, path := range paths {
		for line := range strings.Lines(string(site.Read(path))) {
			words := strings.Fields(line)
			port, method, route := words[0], words[1], words[2]
			// A route that exists may refuse this request, because it is empty.
			page := program.Do(method, origins[port]+route, "application/json", strings.NewReader("{}"))
			switch page.Status {
			case http.StatusNotFound, http.StatusMethodNotAllowed, http.StatusNotImplemented:
				t.Errorf("%s %s gets status %d, but other programs call it: keep it beside its successor (%s)",
					method, route, page.Status, path)
			}
		}
	}
}
