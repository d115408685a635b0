package config

import "testing"

func TestDecisionsGrowUnlessBytesIsSet(t *testing.T) {
	for text, want := range map[string]bool{
		"": true, "decisions: {keep: 720h}": true, "decisions: {bytes: 4294967296}": false, "decisions: {bytes: 67108864}": false,
	} {
		cfg, err := parse("/d/node.yaml", []byte(validConfig+text), nil)
		if err != nil || cfg.Decisions.MayGrow() != want {
			t.Fatalf("%q: got %+v, %v", text, cfg.Decisions, err)
		}
		written, err := cfg.YAML()
		if err != nil {
			t.Fatal(err)
		}
		if again, err := parse("/d/node.yaml", written, nil); err != nil || again.Decisions != cfg.Decisions {
			t.Errorf("%q: after writing and reading, got %+v, %v", text, again.Decisions, err)
		}
	}
}
