package ask

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/internal/access/identity"
)

func TestOpenReadsNodeAndFiles(t *testing.T) {
	runWithNodes(t, 1, func(t *testing.T, network *testNetwork) {
		baseConfig := network.newConfig()
		dir := filepath.Dir(baseConfig.CA)
		for text, want := range map[string]string{
			"http: 127.0.0.1:1\nendpoint: 127.0.0.1:2\nca: ca.pem\ncertificate: tls.pem\nkey: tls.key\ninstitution: acme\n": "",
			"http: 127.0.0.1:1\nca: " + baseConfig.CA + "\ncertificate: tls.pem\nkey: tls.key\n":                            "",
			"endpoint: 127.0.0.1:2\nca: ca.pem\ncertificate: tls.pem\nkey: tls.key\n":                                       "http: an address is required",
			"http: 127.0.0.1\nca: ca.pem\ncertificate: tls.pem\nkey: tls.key\n":                                             `"127.0.0.1" is not host:port`,
			"http: 127.0.0.1:1\ncertificate: tls.pem\nkey: tls.key\n":                                                       "ca: the path of a PEM file is required",
			"http: 127.0.0.1:1\nca: ca.pem\ncertificate: tls.pem\nkey: ca.pem\n":                                            "key: ",
			"http: 127.0.0.1:1\nca: ca.pem\ncertificate: tls.pem\nkey: tls.key\ninstitution: hub\n":                         `institution: the configured name is "hub", but the certificate `,
			"http: 127.0.0.1:1\nhttps: yes\n":                                                                               "https is not a known key",
		} {
			path := filepath.Join(dir, "profile.yaml")
			if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
				t.Fatal(err)
			}
			config, err := readProfile(path)
			if err == nil {
				config.dial = baseConfig.dial
				var c *Client
				if c, err = New(config); err == nil {
					defer c.Close()
					_, _, err = checkPayment(t.Context(), c)
				}
			}
			if want == "" && err != nil || want != "" && (err == nil || !strings.Contains(err.Error(), want)) {
				t.Errorf("%s%v; want %q", text, err, want)
			}
		}
		if _, err := Open(filepath.Join(dir, "none.yaml")); err == nil || !strings.Contains(err.Error(), "none.yaml: there is no such file") {
			t.Errorf("without a file: %v", err)
		}
	})
}

// Certificates from an institution's own CA do not have the institution's name.
func TestInstitutionMustBeConfiguredIfCertificateOmitsIt(t *testing.T) {
	runWithNodes(t, 1, func(t *testing.T, network *testNetwork) {
		config := network.newConfig()
		cert, key, err := network.ca.Issue(identity.Identity{}, nil, time.Now())
		if err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(config.Certificate, cert, 0o600); err != nil {
			t.Fatal(err)
		}
		if err := os.WriteFile(config.Key, key, 0o600); err != nil {
			t.Fatal(err)
		}
		if _, err := New(config); err == nil || !strings.HasPrefix(err.Error(), "institution: a name is required") {
			t.Errorf("without the institution: %v", err)
		}
		for institution, isValid := range map[string]bool{"acme": true, "hub": false} {
			config.Institution = institution
			if answer, _, err := checkPayment(t.Context(), network.newClient(config)); answer.Authorize() != isValid || isValid != (err == nil) {
				t.Errorf("as %s: %+v, %v", institution, answer, err)
			}
		}
	})
}
