package publicnames

import (
	"os"
	"path/filepath"
	"strings"
	"testing"
)

func TestReleasedValuesOfTheChartStillExist(t *testing.T) {
	current, err := Chart("../../../chart")
	if err != nil {
		t.Fatal(err)
	}
	problems, err := CompareWithReleases("../../..", ChartFile, current)
	if err != nil {
		t.Fatal(err)
	}
	for _, problem := range problems {
		t.Error(problem)
	}
}

const (
	sampleValues = `{role: node, ports: {api: 7002}, resources: {cpu: 2}}`
	sampleSchema = `{"properties": {"role": {"enum": ["node", "desk"]}, "image": {"type": "string"},
		"ports": {"propertyNames": {"enum": ["api"]}}}}`
)

func TestOnlyIncompatibleChangesOfTheChartAreDetected(t *testing.T) {
	released := listSampleChart(t, strings.NewReplacer())
	for name, change := range map[string]struct{ before, after, problem string }{
		"a renamed value":    {"api:", "grpc:", `"values.ports.api" was removed`},
		"another default":    {"7002", "7012", "defaults to 7002"},
		"a removed word":     {`, "desk"`, "", "allows desk"},
		"a refused key":      {`["api"]`, `["grpc"]`, "allows api"},
		"another type":       {`"string"`, `"object"`, "requires type object"},
		"a new pattern":      {`"string"`, `"string", "pattern": "^a"`, "requires pattern"},
		"a required value":   {`{"properties"`, `{"required": ["image"], "properties"`, "requires required"},
		"a new value":        {"api: 7002", "api: 7002, http: 7003", ""},
		"a new property":     {`"image"`, `"tag": {"type": "string"}, "image"`, ""},
		"a new word":         {`"desk"`, `"desk", "auditor"`, ""},
		"a dropped demand":   {`"type": "string"`, `"description": "any"`, ""},
		"a request for more": {"cpu: 2", "cpu: 4", ""},
	} {
		t.Run(name, func(t *testing.T) {
			current := listSampleChart(t, strings.NewReplacer(change.before, change.after))
			got := strings.Join(Compare(released, current), "\n")
			if (got == "") != (change.problem == "") || !strings.Contains(got, change.problem) {
				t.Errorf("got the problems %q, want %q", got, change.problem)
			}
		})
	}
}

func listSampleChart(t *testing.T, change *strings.Replacer) []string {
	t.Helper()
	dir := t.TempDir()
	for name, text := range map[string]string{"values.yaml": sampleValues, "values.schema.json": sampleSchema} {
		if err := os.WriteFile(filepath.Join(dir, name), []byte(change.Replace(text)), 0o600); err != nil {
			t.Fatal(err)
		}
	}
	lines, err := Chart(dir)
	if err != nil {
		t.Fatal(err)
	}
	return lines
}
