package risk

import "testing"

func commandNames() (names []string) {
	for _, row := range commands {
		names = append(names, row.name)
	}
	return names
}

func TestEachCommandKindHasACompleteRow(t *testing.T) {
	for kind := KindFoundNetwork; kind < commandKindCount; kind++ {
		row := kind.row()
		if row.name == "" || row.purpose == "" || row.chinese == "" || row.protocol == 0 || len(row.authors) == 0 != (kind == KindFoundNetwork) {
			t.Errorf("the row of command %d lacks a field: %+v", kind, row)
		}
		if row.params == nil || row.params().Kind() != kind {
			t.Errorf("the row of %s has no params, or params of another kind", kind)
		}
	}
}
