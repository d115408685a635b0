package client_test

import (
	"bytes"
	"regexp"
	"strings"
	"testing"

	"go.yaml.in/yaml/v3"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/risk"
)

// "policy set" must accept the output of "policy show". No field may be missing, because it would count as 0.
func TestAPolicyIsReadAsItIsWritten(t *testing.T) {
	text, err := yaml.Marshal(client.WritePolicy(risk.DefaultPolicy()))
	if err != nil {
		t.Fatal(err)
	}
	got, err := client.ReadPolicy(bytes.NewReader(text))
	if err != nil || !bytes.Equal(got.Encode(), risk.DefaultPolicy().Encode()) {
		t.Fatalf("%+v, %v", got, err)
	}
	for line := range strings.SplitSeq(strings.TrimSpace(string(text)), "\n") {
		if line[0] == ' ' || line[0] == '-' {
			continue
		}
		name, _, _ := strings.Cut(line, ":")
		withoutField := strings.Replace(string(text), line, name+"x"+line[len(name):], 1)
		if _, err := client.ReadPolicy(strings.NewReader(withoutField)); err == nil || !strings.Contains(err.Error(), name) {
			t.Errorf("without %s: %v", name, err)
		}
	}
	if _, err := client.ReadPolicy(strings.NewReader(string(text) + "more: 1\n")); err == nil {
		t.Error("an unknown field was accepted")
	}
}

// A field without a value would count as 0, so the error names it.
func TestAPolicyHasNoEmptyFields(t *testing.T) {
	text, err := yaml.Marshal(client.WritePolicy(risk.DefaultPolicy()))
	if err != nil {
		t.Fatal(err)
	}
	expectMissingValue := func(changed, key string) {
		t.Helper()
		if _, err := client.ReadPolicy(strings.NewReader(changed)); err == nil || !strings.HasPrefix(err.Error(), key+": the value is missing") {
			t.Errorf("%s is empty: %v", key, err)
		}
	}
	section := ""
	for line := range strings.SplitSeq(strings.TrimSpace(string(text)), "\n") {
		name, value, _ := strings.Cut(line, ":")
		key := strings.TrimSpace(name)
		switch {
		case value == "":
			section = key
			continue
		case section == "cases" && line[0] != ' ' && line[0] != '-':
			section = ""
		case section == "cases":
			continue
		case line[0] == ' ':
			key = section + "." + key
			expectMissingValue(strings.Replace(string(text), line+"\n", "", 1), key)
		}
		expectMissingValue(strings.Replace(string(text), line, name+":", 1), key)
		expectMissingValue(strings.Replace(string(text), line, name+": null", 1), key)
	}
	expectMissingValue(strings.Replace(string(text), "days: 28", "days:", 1), "cases[0].days")
	before, _, _ := strings.Cut(string(text), "cases:")
	expectMissingValue(before+"cases:\n", "cases")
	for _, none := range []string{"[]", "null"} { // "policy show" writes [] in YAML and null in JSON
		if p, err := client.ReadPolicy(strings.NewReader(before + "cases: " + none + "\n")); err != nil || len(p.Cases) != 0 {
			t.Errorf("cases: %s: %+v, %v", none, p, err)
		}
	}
}

// Values such as "copied" are in thousandths, so 0.5 must not be read as 0.
func TestReadPolicyRejectsFractionsAndLongFiles(t *testing.T) {
	text, err := yaml.Marshal(client.WritePolicy(risk.DefaultPolicy()))
	if err != nil {
		t.Fatal(err)
	}
	half := regexp.MustCompile(`(?m)^copied: .*`).ReplaceAll(text, []byte("copied: 0.5"))
	if _, err := client.ReadPolicy(bytes.NewReader(half)); err == nil || !strings.Contains(err.Error(), "copied: 0.5 is not a whole number") {
		t.Errorf("got %v", err)
	}
	long := append(text, strings.Repeat("# a comment\n", 50_000)...)
	if _, err := client.ReadPolicy(bytes.NewReader(long)); err == nil || !strings.Contains(err.Error(), "limit of 262144 bytes") {
		t.Errorf("a long file: %v", err)
	}
}
