package problem

import "testing"

func TestMappingIsQuotedOnlyForTheShell(t *testing.T) {
	err := Errorf("column: is unknown; %s", Remedy("use --column %s", "enter %s under “Columns”", Mapping{Title: "it's $(id)", Field: "-"}))
	if got, want := err.Error(), `column: is unknown; use --column 'it'\''s $(id)=-'`; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
	if got, want := ForConsole(err.Error(), err), "column: is unknown; enter it's $(id)=- under “Columns”"; got != want {
		t.Errorf("got %s, want %s", got, want)
	}
}
