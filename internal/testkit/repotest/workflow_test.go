package repotest

import (
	"regexp"
	"slices"
	"testing"

	"go.yaml.in/yaml/v3"
)

func TestTheWorkflowRunsEveryCIStep(t *testing.T) {
	var workflow struct {
		Jobs map[string]struct {
			Strategy struct{ Matrix struct{ Step []string } }
		}
	}
	if err := yaml.Unmarshal([]byte(readText(t, ".github/workflows/test.yml")), &workflow); err != nil {
		t.Fatal(err)
	}
	var want []string
	for _, match := range regexp.MustCompile(`(?m)^step_(\S+)\(\)`).FindAllStringSubmatch(readText(t, ".ci/steps"), -1) {
		want = append(want, match[1])
	}
	if got := workflow.Jobs["step"].Strategy.Matrix.Step; len(want) == 0 || !slices.Equal(got, want) {
		t.Errorf("the workflow runs %v, but .ci/steps defines %v", got, want)
	}
}
