package ownkinds

import "testing"

func TestKindsKeepTheirNamesInBothLanguages(t *testing.T) {
	text := Text("exceptions", "later%s")
	if got, want := text.String(), "exceptions, later%s"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
	if got, want := text.Chinese(), "exceptions（自定义例外）、later%s"; got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
