package config

import (
	"strings"
	"testing"
)

func TestInvalidGuestsAreRefused(t *testing.T) {
	const id = "0123456789abcdef0123456789abcdef"
	for text, want := range map[string]string{
		"serves: [a=12]":               `serves: "a=12": "12" is not 32 hex digits; write NAME=ID`,
		"serves: [=ID]":                "the name is missing",
		"serves: [a, a=ID]":            "serves: a has two different entries",
		"serves: [a=ID, b=ID]":         "serves: b has the reporter id of a",
		"serves: [a=ID]\nreporter: ID": "serves: a has the reporter id of this node's institution",
	} {
		_, err := Load(writeConfig(t, validConfig+strings.ReplaceAll(text, "ID", id)+"\n"))
		if err == nil || !strings.Contains(err.Error(), want) {
			t.Errorf("%s: got %v, want %q", text, err, want)
		}
	}
}
