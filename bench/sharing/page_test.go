package main

import (
	"bytes"
	"encoding/json"
	"errors"
	"os"
	"testing"
)

func TestThePageHasTheRawResults(t *testing.T) {
	t.Chdir("../..")
	raw, rawErr := os.ReadFile(resultsFile)
	page, pageErr := os.ReadFile(pageFile)
	var all results
	if err := errors.Join(rawErr, pageErr, json.Unmarshal(raw, &all)); err != nil {
		t.Fatal(err)
	}
	if want, err := all.page(); err != nil || !bytes.Equal(page, want) {
		t.Errorf("%s is not what bench/sharing writes (%v):\n%s", pageFile, err, want)
	}
}
