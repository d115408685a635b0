package main

import (
	"bytes"
	"encoding/json"

	"github.com/rogpeppe/go-internal/testscript"
	"google.golang.org/protobuf/encoding/protojson"

	apiv1 "github.com/risknet/risknet/api/v1"
)

// compareAnswers compares an answer from the JSON API with the output of `risknet check -o json`.
// They come from separate checks, so the data age and the decision id are ignored.
func compareAnswers(ts *testscript.TestScript, negate bool, args []string) {
	apiAnswer := &apiv1.CheckResponse{}
	if err := protojson.Unmarshal([]byte(ts.ReadFile(args[0])), apiAnswer); err != nil {
		ts.Fatalf("%s: %v", args[0], err)
	}
	cliAnswer := apiv1.Answer{}
	if err := json.Unmarshal([]byte(ts.ReadFile(args[1])), &cliAnswer); err != nil {
		ts.Fatalf("%s: %v", args[1], err)
	}
	apiAnswer.AgeMs, apiAnswer.DecisionId = cliAnswer.AgeMS, cliAnswer.DecisionID
	got, err := json.Marshal(apiv1.AnswerOf(apiAnswer))
	ts.Check(err)
	want, err := json.Marshal(cliAnswer)
	ts.Check(err)
	if bytes.Equal(got, want) == negate {
		ts.Fatalf("%s\nis not the same as\n%s", got, want)
	}
}
