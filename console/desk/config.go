package desk

import (
	"cmp"
	"fmt"
	"net"
	"net/url"
	"path/filepath"
	"slices"
	"strings"
	"time"

	"github.com/risknet/risknet/console/desk/programs"
	"github.com/risknet/risknet/console/desk/webhook"
	"github.com/risknet/risknet/console/merchants"
	"github.com/risknet/risknet/console/team"
	"github.com/risknet/risknet/internal/problem"
	"github.com/risknet/risknet/internal/settings"
	"github.com/risknet/risknet/internal/sys/paths"
)

// Config is the content of desk.yaml; see docs/deploy/desk.md.
type Config struct {
	Profile  string   `yaml:"profile"`
	Data     string   `yaml:"data"`
	Probes   string   `yaml:"probes"`
	TLS      TLS      `yaml:"tls"`
	People   People   `yaml:"people"`
	Programs Programs `yaml:"programs"`

	Merchants merchants.Config `yaml:"merchants"`
	Webhook   webhook.Config   `yaml:"webhook"`
}

// TLS is the certificate that the desk shows to browsers and programs.
type TLS struct {
	Certificate string `yaml:"certificate"`
	Key         string `yaml:"key"`
}

// People is the port for browsers.
type People struct {
	Listen string      `yaml:"listen"`
	URL    string      `yaml:"url"`
	OIDC   OIDC        `yaml:"oidc"`
	Roles  Roles       `yaml:"roles"`
	Limits team.Limits `yaml:"limits"`
	// IdleTimeout ends a session that has had no navigation and no form for this long.
	IdleTimeout time.Duration `yaml:"idle_timeout"`
}

// OIDC is the identity provider.
type OIDC struct {
	Issuer           string        `yaml:"issuer"`
	ClientID         string        `yaml:"client_id"`
	ClientSecretFile string        `yaml:"client_secret_file"`
	CA               string        `yaml:"ca"`
	Scopes           []string      `yaml:"scopes"`
	GroupsClaim      string        `yaml:"groups_claim"`
	Recheck          time.Duration `yaml:"recheck"`
	// PromptConsent is for providers that give a refresh token only with prompt=consent.
	PromptConsent bool `yaml:"prompt_consent"`
}

// Roles has the groups of each role.
type Roles struct {
	Viewer   []string `yaml:"viewer"`
	Officer  []string `yaml:"officer"`
	Approver []string `yaml:"approver"`
}

// Programs is the port for programs.
type Programs struct {
	Listen string             `yaml:"listen"`
	CA     string             `yaml:"ca"`
	Allow  []programs.Program `yaml:"allow"`
}

const (
	maxRecheck     = 15 * time.Minute
	maxIdleTimeout = 12 * time.Hour // no session lasts longer
)

// DefaultConfig returns the settings that a file need not have.
func DefaultConfig() Config {
	return Config{Data: "data", People: People{
		OIDC:        OIDC{Scopes: []string{"profile"}, GroupsClaim: "groups", Recheck: 5 * time.Minute},
		Limits:      team.Limits{Lookups: 500, Uploads: 20},
		IdleTimeout: 30 * time.Minute,
	}}
}

// LoadConfig reads and validates a file. Its paths are relative to its folder.
func LoadConfig(path string) (Config, error) {
	c := DefaultConfig()
	text, err := settings.ReadFile(path, settings.MaxBytes)
	if err != nil {
		return c, problem.Errorf("config: cannot be read: %w; specify the desk's settings file, as in docs/deploy/desk.md", err)
	}
	if err = settings.Decode(text, &c); err == nil {
		err = c.validate()
	}
	if err != nil {
		return c, fmt.Errorf("%s: %w", path, err)
	}
	oidc := &c.People.OIDC
	err = paths.Resolve(filepath.Dir(path), map[string]*string{
		"profile": &c.Profile, "data": &c.Data, "tls.certificate": &c.TLS.Certificate, "tls.key": &c.TLS.Key,
		"people.oidc.client_secret_file": &oidc.ClientSecretFile, "people.oidc.ca": &oidc.CA, "programs.ca": &c.Programs.CA,
		"merchants.file": &c.Merchants.File, "webhook.url_file": &c.Webhook.URLFile,
	})
	return c, err
}

func required(key, value string) error {
	if value == "" {
		return problem.Errorf("%s: required; set it as in docs/deploy/desk.md", key)
	}
	return nil
}

func (c *Config) validate() error {
	hasPeople := c.People.Listen+c.People.URL+c.People.OIDC.Issuer != ""
	hasPrograms := c.Programs.Listen != "" || len(c.Programs.Allow) > 0
	errs := []error{required("profile", c.Profile), required("data", c.Data), c.Merchants.Validate(), c.Webhook.Validate()}
	if hasPeople || !hasPrograms || c.Webhook.URLFile != "" {
		errs = append(errs, c.People.validate())
	}
	if hasPrograms {
		errs = append(errs, c.Programs.validate())
	}
	// Only a reverse proxy on the same machine may end TLS for the desk.
	if host, _, _ := net.SplitHostPort(c.People.Listen); hasPrograms || !isLoopback(host) || c.TLS != (TLS{}) {
		errs = append(errs, required("tls.certificate", c.TLS.Certificate), required("tls.key", c.TLS.Key))
	}
	return cmp.Or(errs...)
}

func isLoopback(host string) bool { return host == "localhost" || net.ParseIP(host).IsLoopback() }

// validate also writes the URL as browsers write an origin.
func (p *People) validate() error {
	err := cmp.Or(required("people.listen", p.Listen), required("people.url", p.URL),
		required("people.oidc.issuer", p.OIDC.Issuer), required("people.oidc.client_id", p.OIDC.ClientID),
		required("people.oidc.groups_claim", p.OIDC.GroupsClaim))
	if err != nil {
		return err
	}
	p.URL = strings.TrimSuffix(strings.TrimSuffix(strings.ToLower(p.URL), "/"), ":443")
	own, ownErr := url.Parse(p.URL)
	issuer, issuerErr := url.Parse(p.OIDC.Issuer)
	groups := slices.Concat(p.Roles.Viewer, p.Roles.Officer, p.Roles.Approver)
	switch {
	case ownErr != nil || p.URL != "https://"+own.Host:
		return problem.Errorf("people.url: must be https:// and a host, without a path; use the address that people open, such as https://desk.bank.example")
	case issuerErr != nil || issuer.Scheme != "https" && (issuer.Scheme != "http" || !isLoopback(issuer.Hostname())):
		return problem.Errorf("people.oidc.issuer: must begin with https://, unless it is on this machine; copy it from your identity provider")
	case p.OIDC.Recheck < time.Second || p.OIDC.Recheck > maxRecheck:
		return problem.Errorf("people.oidc.recheck: must be from 1s to 15m; remove it to use the default")
	case p.IdleTimeout < time.Minute || p.IdleTimeout > maxIdleTimeout:
		return problem.Errorf("people.idle_timeout: must be from 1m to 12h; remove it to use the default")
	case len(groups) == 0 || slices.Contains(groups, ""):
		return problem.Errorf("people.roles: has no groups, or an empty group name; set the groups for viewer, officer and approver")
	case p.Limits.Lookups < 1 || p.Limits.Uploads < 0:
		return problem.Errorf("people.limits: lookups must be at least 1, and uploads at least 0; remove them to use the defaults")
	}
	p.OIDC.Scopes = slices.DeleteFunc(p.OIDC.Scopes, func(scope string) bool { return scope == "openid" })
	return nil
}

func (p *Programs) validate() error {
	if len(p.Allow) == 0 {
		return required("programs.allow", "")
	}
	for i, program := range p.Allow {
		isRepeated := slices.ContainsFunc(p.Allow[:i], func(other programs.Program) bool { return other.Name == program.Name })
		if program.Name == "" || isRepeated || program.DailyLimit < 1 {
			return problem.Errorf("programs.allow[%d]: requires a unique name and a daily_limit above 0; for example, {name: cases, daily_limit: 1000}", i)
		}
	}
	return required("programs.listen", p.Listen)
}
