package apiv1_test

import (
	"encoding/json"
	"regexp"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestOnlyRequestSchemasForbidNewFields(t *testing.T) {
	var document struct {
		Paths map[string]struct {
			Post struct{ Responses json.RawMessage }
		}
		Components struct{ Schemas map[string]json.RawMessage }
	}
	if err := json.Unmarshal(apiv1.OpenAPI, &document); err != nil {
		t.Fatal(err)
	}
	reference := regexp.MustCompile(`"#/components/schemas/(\w+)"`)
	inResponses := map[string]bool{}
	var visit func(text []byte)
	visit = func(text []byte) {
		for _, match := range reference.FindAllSubmatch(text, -1) {
			if name := string(match[1]); !inResponses[name] {
				inResponses[name] = true
				visit(document.Components.Schemas[name])
			}
		}
	}
	for _, path := range document.Paths {
		visit(path.Post.Responses)
	}
	closed := regexp.MustCompile(`"additionalProperties":\s*false`)
	for name, schema := range document.Components.Schemas {
		if isClosed := closed.Match(schema); isClosed == inResponses[name] {
			t.Errorf("%s: forbids new fields: %t; occurs in a response: %t", name, isClosed, inResponses[name])
		}
	}
}
