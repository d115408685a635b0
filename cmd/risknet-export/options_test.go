//go:build guides

package main

import (
	"path/filepath"
	"strings"
	"testing"
)

func parseKafkaFlags(flags string) (*options, error) {
	return parseOptions(strings.Fields("--profile p --dir d --kafka k:9093 " + flags))
}

func TestUnsafeOrAmbiguousKafkaFlagsAreRejected(t *testing.T) {
	for flags, want := range map[string]string{
		"--kafka-mechanism plain --kafka-plaintext":    "kafka-mechanism: PLAIN would send",
		"--kafka-mechanism plain":                      "kafka-user: required for PLAIN",
		"--kafka SSL://k:9093":                         "use HOST:PORT",
		"--kafka-mechanism GSSAPI":                     "kafka-mechanism: ",
		"--kafka-ca-only":                              "kafka-ca-only: requires --kafka-ca",
		"--kafka-ca-only --kafka-plaintext":            "kafka-ca-only: requires --kafka-ca",
		"--kafka-topics a,":                            "not a valid name",
		"--kafka-topics a,../b":                        "not a valid name",
		"--kafka-topics a,a":                           "given twice",
		"--kafka-topics a,b,c":                         "got 3 names",
		"--kafka-topics a," + strings.Repeat("b", 200): "too long",
	} {
		if _, err := parseKafkaFlags(flags); err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", flags, err, want)
		}
	}
}

func TestPositionFileDependsOnTheTopicsAndNotOnTheirSpelling(t *testing.T) {
	for topics, want := range map[string]string{
		"risknet":                            "kafka-risknet.json",
		"risknet.decisions,risknet.outcomes": "kafka-risknet.json",
		"risknet.decisions,other.outcomes":   "kafka-risknet.decisions,other.outcomes.json",
		"risk_decisions,risk_outcomes":       "kafka-risk_decisions,risk_outcomes.json",
	} {
		o, err := parseKafkaFlags("--kafka-topics " + topics)
		if err != nil {
			t.Fatal(err)
		}
		if got := filepath.Base(o.positionsPath()); got != want {
			t.Errorf("%s: got %s, want %s", topics, got, want)
		}
	}
}
