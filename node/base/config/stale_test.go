package config

import (
	"testing"
	"time"
)

func TestExplicitMaxAgeAlsoLimitsANodeThatIsCutOff(t *testing.T) {
	for _, test := range []struct {
		text, variable string
		want           time.Duration
	}{
		{"", "", 24 * time.Hour},
		{"stale: {advice: deny}", "", 24 * time.Hour},
		{"stale: {max_age: 30s}", "", 30 * time.Second},
		{"stale: {max_age: 48h}", "", 48 * time.Hour},
		{"", "RISKNET_NODE_STALE_MAX_AGE=30s", 30 * time.Second},
	} {
		cfg, err := parse("/d/node.yaml", []byte(validConfig+test.text), []string{test.variable})
		if err != nil || cfg.Stale.MaxAgeWhenCutOff() != test.want {
			t.Fatalf("%+v: got %s, %v", test, cfg.Stale.MaxAgeWhenCutOff(), err)
		}
		text, err := cfg.YAML()
		if err != nil {
			t.Fatal(err)
		}
		if again, err := parse("/d/node.yaml", text, nil); err != nil || again.Stale != cfg.Stale {
			t.Errorf("%+v: after writing and reading, got %s, %v", test, again.Stale, err)
		}
	}
}

func TestTextOfDefaultStaleSettingsIsStable(t *testing.T) {
	if got, want := Default().Stale.String(), "{250ms 30s step_up}"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
