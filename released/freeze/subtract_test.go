package main

import (
	"strings"
	"testing"
)

func TestOnlyNewNamesAreFrozen(t *testing.T) {
	newCompiler := compilerFactory(t)
	freezeText := func(release, text string, earlier ...[]byte) []byte {
		pkg, err := newCompiler().compile(shop, text)
		if err != nil {
			t.Fatal(err)
		}
		program, err := freeze(shop, release, []*source{pkg})
		if err != nil {
			t.Fatal(err)
		}
		if program, err = subtract(program, earlier...); err != nil {
			t.Fatal(err)
		}
		return program
	}
	original := read(t, "testdata/shop.go")
	// Price already has a field Amount, and Abort shifts the numbers of the shapes.
	extended := strings.Replace(original, "Name string\n", "Name string\nAmount int64\n", 1) + "func Abort(s *session) {}\n"
	first := freezeText("v1.0", original)
	second := freezeText("v1.1", extended, first)

	for _, old := range []string{"Currency", "Price", "Store", "Resume", "Integer", "&x.Name", "goods"} {
		if strings.Contains(string(second), old) {
			t.Errorf("%s is frozen again:\n%s", old, second)
		}
	}
	if third := freezeText("v1.2", extended, first, second); strings.Contains(string(third), "shop") {
		t.Errorf("a release without new names freezes:\n%s", third)
	}
	for name, c := range map[string]struct{ before, after, want string }{
		"nothing changes":              {},
		"an old name is removed":       {"func Resume", "func resume", "shop.Resume"},
		"a new function takes more":    {"Abort(s *session)", "Abort(s *session, n int)", "shop.Abort"},
		"a new field changes its type": {"\nAmount int64", "\nAmount int32", "&x.Amount"},
	} {
		now := newCompiler()
		if _, err := now.compile(shop, strings.Replace(extended, c.before, c.after, 1)); err != nil {
			t.Fatal(err)
		}
		err := now.all("released", string(first), string(second), read(t, helper))
		if (err == nil) != (c.want == "") || err != nil && !strings.Contains(err.Error(), c.want) {
			t.Errorf("%s: got %v, want %q", name, err, c.want)
		}
	}
}

func TestPackagesAreComparedByImportPath(t *testing.T) {
	const earlier = `package released; import "old/log"; var _ int = log.Size`
	const later = `package released; import ("new/log"; log2 "old/log"); var _ int = log.Size; var _ int = log2.Size`
	got, err := subtract([]byte(later), []byte(earlier))
	if err != nil || !strings.Contains(string(got), "new/log") || strings.Contains(string(got), "log2") {
		t.Errorf("want only the name of new/log, got %v:\n%s", err, got)
	}
}
