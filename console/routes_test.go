package console

import (
	"strings"
	"testing"
)

func TestEachFormGoesThroughAChange(t *testing.T) {
	for _, area := range New(nodeWithoutProfile{}, "", "").areas {
		for pattern := range area.Routes {
			if !strings.HasPrefix(pattern, "GET /") {
				t.Errorf("%s belongs among the area's Changes", pattern)
			}
		}
		for pattern, change := range area.Changes {
			if !strings.HasPrefix(pattern, "POST /") || change.Apply == nil {
				t.Errorf("%s must be a POST with an Apply", pattern)
			}
			if (change.Preview == nil) != (change.ConfirmedBy == "") {
				t.Errorf("%s needs both Preview and ConfirmedBy, or neither", pattern)
			}
		}
	}
}
