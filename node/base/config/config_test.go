package config

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/risk"
)

const validConfig = `
name: n1
id: 00112233445566778899aabbccddeeff
network: 00112233445566778899aabbccddeeff00112233445566778899aabbccddeeff
token_keys: token.keys
log_key: log.key
listen: {raft: "127.0.0.1:1", api: "127.0.0.1:2", http: "127.0.0.1:3"}
tls: {ca: ca.pem, certificate: tls.pem, key: tls.key}
`

func writeConfig(t *testing.T, text string) string {
	t.Helper()
	path := filepath.Join(t.TempDir(), "node.yaml")
	if err := os.WriteFile(path, []byte(text), 0o600); err != nil {
		t.Fatal(err)
	}
	return path
}

func TestConfigPathsAreRelativeToTheFile(t *testing.T) {
	path := writeConfig(t, validConfig)
	cfg, err := Load(path)
	if err != nil {
		t.Fatal(err)
	}
	if want := filepath.Join(filepath.Dir(path), "tls.pem"); cfg.TLS.Certificate != want {
		t.Errorf("certificate is %s, not %s", cfg.TLS.Certificate, want)
	}
	if cfg.Raft.CommitTimeout != 50*time.Millisecond {
		t.Errorf("a default was lost: %v", cfg.Raft.CommitTimeout)
	}
}

func TestTheEnvironmentOverridesTheFile(t *testing.T) {
	t.Setenv("RISKNET_NODE_STALE_MAX_AGE", "7s")
	t.Setenv("RISKNET_NODE_RAFT_TRAILING_LOGS", "64")
	cfg, err := Load(writeConfig(t, validConfig))
	if err != nil {
		t.Fatal(err)
	}
	if cfg.Stale.MaxAge != 7*time.Second || cfg.Raft.TrailingLogs != 64 {
		t.Errorf("max_age %v, trailing_logs %d", cfg.Stale.MaxAge, cfg.Raft.TrailingLogs)
	}
}

func TestErrorNamesTheInvalidKey(t *testing.T) {
	for name, c := range map[string]struct{ add, env, want string }{
		"unknown key":        {add: "stael: {}\n", want: "stael is not a known key"},
		"unknown inner key":  {add: "stale: {maxage: 3s}\n", want: "stale.maxage is not a known key"},
		"allow when stale":   {add: "stale: {advice: allow}\n", want: "stale.advice"},
		"too short":          {add: "stale: {max_age: 1ms}\n", want: "stale.max_age"},
		"bad log format":     {add: "log: {format: xml}\n", want: "log.format"},
		"bad log level":      {add: "log: {level: loud}\n", want: "log.level"},
		"no unit":            {add: "stale: {max_age: soon}\n", want: "stale.max_age: soon is not a duration"},
		"not a number":       {add: "limits: {streams: x, message: y}\n", want: "limits.streams: x is not a whole number"},
		"negative streams":   {add: "limits: {streams: -1}\n", want: "limits.streams"},
		"no connection":      {add: "limits: {connections: 0}\n", want: "limits.connections"},
		"zero check_wait":    {add: "limits: {check_wait: 0s}\n", want: "limits.check_wait"},
		"negative size_wait": {add: "limits: {size_wait: -1s}\n", want: "limits.size_wait"},
		"short message":      {add: "limits: {message: 1000}\n", want: "limits.message"},
		"unknown variable":   {env: "RISKNET_NODE_NONSENSE", want: "RISKNET_NODE_NONSENSE"},
	} {
		t.Run(name, func(t *testing.T) {
			if c.env != "" {
				t.Setenv(c.env, "1")
			}
			_, err := Load(writeConfig(t, validConfig+c.add))
			if err == nil || !strings.Contains(err.Error(), c.want) || strings.Contains(err.Error(), "\n") {
				t.Errorf("error is %v; it should name %q", err, c.want)
			}
		})
	}
}

func TestYAMLCanBeLoadedAgain(t *testing.T) {
	cfg, err := Load(writeConfig(t, validConfig))
	if err != nil {
		t.Fatal(err)
	}
	cfg.Serves, cfg.Stale.MaxAge = []string{"a", "b"}, 9*time.Second
	text, err := cfg.YAML()
	if err != nil {
		t.Fatal(err)
	}
	again, err := Load(writeConfig(t, string(text)))
	if err != nil {
		t.Fatalf("%v\n%s", err, text)
	}
	if again.Stale != cfg.Stale || len(again.Serves) != 2 || again.Raft != cfg.Raft || again.TLS != cfg.TLS {
		t.Errorf("read back %+v, wrote %+v", again, cfg)
	}
}

// The first release's instructions told users to append a "reporter:" line, so a file may have two.
func TestLastReporterLineWins(t *testing.T) {
	joined, appended := risk.ID{1}.String(), risk.ID{2}.String()
	text := "name: n1\nreporter: " + joined + "\nstale: {max_age: 5s}\nreporter: " + appended + "\n"
	if got := string(keepLastReporter([]byte(text))); strings.Contains(got, joined) || !strings.Contains(got, appended) || strings.Count(got, "\n") != 4 {
		t.Errorf("got %q, want only the last reporter line", got)
	}
	once := "name: n1\nreporter: " + joined
	if got := string(keepLastReporter([]byte(once))); got != once {
		t.Errorf("one line became %q", got)
	}
}

func TestCustomPaymentValuesAreValidated(t *testing.T) {
	for want, words := range map[string]Words{
		"":                          {Channel: []string{"wx_h5"}, Currency: []string{"PTS"}},
		`words.channel: "" is not`:  {Channel: []string{""}},
		`words.currency: "points"`:  {Currency: []string{"points"}},
		`words.country: "Kosovo" i`: {Country: []string{"Kosovo"}},
	} {
		if err := words.validate(); (err == nil) != (want == "") || err != nil && !strings.Contains(err.Error(), want) {
			t.Errorf("%+v: %v, want %q", words, err, want)
		}
	}
}

// A clearing house may run one node for all banks of a country, under their full names.
func TestLongListOfServedInstitutionsIsAccepted(t *testing.T) {
	text := strings.Replace(Example, "\n", "\nserves:\n", 1)
	var banks strings.Builder
	for i := range 4_300 {
		fmt.Fprintf(&banks, "  - 某某县%04d村镇银行股份有限公司\n", i)
	}
	text = strings.Replace(text, "\nserves:\n", "\nserves:\n"+banks.String(), 1)
	cfg, err := Load(writeConfig(t, text))
	if err != nil || len(cfg.Serves) != 4_300 {
		t.Fatalf("got %d served banks, want 4300 (error: %v)", len(cfg.Serves), err)
	}
}
