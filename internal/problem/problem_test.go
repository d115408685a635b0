package problem

import (
	"errors"
	"fmt"
	"io"
	"testing"
)

// This text is in the catalogue.
var errNoReason = Errorf("reason: required; choose one")

const noReasonInChinese = "请选择原因"

func TestErrorHasBothLanguages(t *testing.T) {
	for _, c := range []struct {
		err                     error
		english, chinese, alone string
	}{
		{errNoReason, "reason: required; choose one", noReasonInChinese, noReasonInChinese},
		{fmt.Errorf("a.csv: %w", errNoReason), "a.csv: reason: required; choose one", noReasonInChinese, "a.csv: " + noReasonInChinese},
		{errors.Join(errNoReason, io.EOF), "reason: required; choose one\nEOF", noReasonInChinese, noReasonInChinese + "\nEOF"},
		{Usage.Wrap(errNoReason), "reason: required; choose one", noReasonInChinese, noReasonInChinese},
		{Rename(errNoReason, "reason", "why"), "why: required; choose one", noReasonInChinese, noReasonInChinese},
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
	err := InField("orders[2].id", Errorf("%w", inner))
	if !errors.Is(err, errNoReason) || !errors.Is(err, io.EOF) || errors.Is(err, io.ErrNoProgress) {
		t.Error("errors.Is does not find the causes")
	}
	if KindOf(err) != WrongState || KindOf(Usage.Wrap(err)) != Usage || FieldOf(err) != "orders[2].id" {
		t.Errorf("got %+v", PartsOf(err))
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

func TestFieldIsAValue(t *testing.T) {
	for name, c := range map[string]struct {
		err  error
		want string
	}{
		"the format's prefix":       {errNoReason, "reason"},
		"a prefix with a verb":      {Errorf("{some context}orders[%d].id: %s", 2, "is closed"), "orders[2].id"},
		"a sentence":                {Errorf("this node cannot: it is late"), ""},
		"an argument with a colon":  {Errorf("%s", "reason: typed by a user"), ""},
		"a text without a value":    {errors.New("reason: is missing"), ""},
		"a cause at the beginning":  {Errorf("%[2]w; see %[1]s", "the help", errNoReason), "reason"},
		"a cause behind a file":     {fmt.Errorf("a.csv: %w", errNoReason), ""},
		"the first of joined ones":  {errors.Join(errNoReason, InField("id", io.EOF)), "reason"},
		"a field with another name": {Rename(errNoReason, "reason", "why"), "why"},
		"no error":                  {nil, ""},
	} {
		if got := FieldOf(c.err); got != c.want {
			t.Errorf("%s: got %q, want %q", name, got, c.want)
		}
	}
}

func TestLabelsReplaceOnlyTheirFields(t *testing.T) {
	err := errors.Join(errNoReason, Errorf("amount: must be a number"), InField("file", io.EOF), errors.New("note: typed by a user"))
	labels := map[string]string{}
	for _, field := range FieldsOf(err) {
		labels[field] = "The " + field
	}
	want := "“The reason” is required; choose one\n“The amount” must be a number\n“The file”: EOF\nnote: typed by a user"
	if got := WithLabels(err.Error(), labels, false); got != want {
		t.Errorf("got %q, want %q", got, want)
	}
}
