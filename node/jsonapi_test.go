package node

import (
	"encoding/json"
	"maps"
	"slices"
	"strings"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
)

func TestOpenAPIDescribesAllMethods(t *testing.T) {
	var spec struct{ Paths map[string]any }
	if err := json.Unmarshal(apiv1.OpenAPI, &spec); err != nil {
		t.Fatal(err)
	}
	maps.DeleteFunc(spec.Paths, func(path string, _ any) bool { return strings.HasPrefix(path, "/risknet.v1.Desk/") })
	got := newTestNode(t).jsonMethods().Paths()
	if want := slices.Sorted(maps.Keys(spec.Paths)); !slices.Equal(got, want) {
		t.Errorf("got paths %v, want the OpenAPI paths %v", got, want)
	}
}
