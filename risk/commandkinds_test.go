package risk

import "testing"

func commandNames() (names []string) {
	for _, spec := range commands {
		names = append(names, spec.name)
	}
	return names
}

func TestCommandSpecsAreComplete(t *testing.T) {
	for kind := KindFoundNetwork; kind < commandKindCount; kind++ {
		spec := kind.spec()
		if spec.name == "" || spec.purpose == "" || spec.chinese == "" || spec.protocol == 0 || len(spec.authors) == 0 != (kind == KindFoundNetwork) {
			t.Errorf("the spec of command %d has an empty field: %+v", kind, spec)
		}
		if spec.params == nil || spec.params().Kind() != kind {
			t.Errorf("the spec of %s has no params, or params of another kind", kind)
		}
	}
}
