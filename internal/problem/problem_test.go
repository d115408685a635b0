package problem

import (
	"errors"
	"fmt"
	"io"
	"testing"
)

// This text is in the catalogue.
var errNoReason = Errorf("reason: is missing; choose one")

const noReasonInChinese = "请选择原因"

func TestErrorHasBothLanguages(t *testing.T) {
	for _, c := range []struct {
		err                     error
		english, chinese, alone string
	}{
		{errNoReason, "reason: is missing; choose one", noReasonInChinese, noReasonInChinese},
		{fmt.Errorf("a.csv: %w", errNoReason), "a.csv: reason: is missing; choose one", noReasonInChinese, "a.csv: " + noReasonInChinese},
		{errors.Join(errNoReason, io.EOF), "reason: is missing; choose one\nEOF", noReasonInChinese, noReasonInChinese + "\nEOF"},
		{Usage.Wrap(errNoReason), "reason: is missing; choose one", noReasonInChinese, noReasonInChinese},
		{Rename(errNoReason, "reason", "why"), "why: is missing; choose one", noReasonInChinese, noReasonInChinese},
		{Errorf("{some context}not in the catalogue: %d", 7), "not in the catalogue: 7", "", "not in the catalogue: 7"},
		{Errorf("%s", "{user}text"), "{user}text", "", "{user}text"},
		{io.EOF, "EOF", "", "EOF"},
	} {
		if c.err.Error() != c.english || Chinese(c.err) != c.chinese || ChineseAlone(c.err) != c.alone {
			t.Errorf("got %q, %q and %q, want %q, %q and %q", c.err, Chinese(c.err), ChineseAlone(c.err), c.english, c.chinese, c.alone)
		}
	}
	if Chinese(nil) != "" || Rename(nil, "a", "b") != nil || KindOf(nil) != Other {
		t.Error("nil has become an error")
	}
}

func TestCausesKindAndFieldAreFound(t *testing.T) {
	inner := WrongState.Errorf("id: is closed: %w", errors.Join(errNoReason, io.EOF))
	err := fmt.Errorf("orders[2].id: %w", Errorf("%w", inner))
	if !errors.Is(err, errNoReason) || !errors.Is(err, io.EOF) || errors.Is(err, io.ErrNoProgress) {
		t.Error("errors.Is does not find the causes")
	}
	if KindOf(err) != WrongState || KindOf(Usage.Wrap(err)) != Usage || FieldOf(err) != "orders[2].id" {
		t.Errorf("got %+v", PartsOf(err))
	}
	if got := FieldOf(errors.New("this node cannot: it is late")); got != "" {
		t.Errorf("got the field %q", got)
	}
}

func TestEachFrontEndWordsTheRemedy(t *testing.T) {
	remedy := Remedy("use --column %s=amount", "enter %s=amount under Columns", "sum")
	err := fmt.Errorf("a.csv: %w", Errorf("column: is missing; %s", remedy))
	if got := err.Error(); got != "a.csv: column: is missing; use --column sum=amount" {
		t.Errorf("the command line says %q", got)
	}
	if got := ForConsole(err.Error(), err); got != "a.csv: column: is missing; enter sum=amount under Columns" {
		t.Errorf("the console says %q", got)
	}
}
