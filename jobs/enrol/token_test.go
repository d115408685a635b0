package enrol

import (
	"strings"
	"testing"
	"time"
)

func someToken() Token {
	return newToken([32]byte{1, 2, 3}, "hub.example:7000", time.UnixMilli(1_700_000_000_123))
}

func TestTokenIsDecodedUnchanged(t *testing.T) {
	want := someToken()
	got, err := ParseToken(" " + want.String() + "\r\n")
	if err != nil || got != want {
		t.Fatalf("%+v (%v), want %+v", got, err, want)
	}
	if strings.ContainsAny(want.String(), " +/=") {
		t.Errorf("%s has characters that a shell changes", want)
	}
}

func TestDamagedTokenIsRefusedWithAdvice(t *testing.T) {
	text := someToken().String()
	for n := range len(text) {
		if _, err := ParseToken(text[:n]); err == nil || !strings.Contains(err.Error(), "paste the whole line") {
			t.Fatalf("the first %d characters: %v", n, err)
		}
	}
	for n := len(tokenPrefix); n < len(text); n++ {
		other := byte('A')
		if text[n] == other {
			other = 'B'
		}
		if _, err := ParseToken(text[:n] + string(other) + text[n+1:]); err == nil {
			t.Fatalf("a change of character %d was not detected", n)
		}
	}
}

func TestTokenWithAnUnusableAddressIsRefused(t *testing.T) {
	for _, address := range []string{"nowhere", ":7000", "0.0.0.0:7000", "[::]:7000", "hub.example:0", "hub.example:", strings.Repeat("h", 300) + ":1"} {
		token := someToken()
		token.Address = address
		if _, err := ParseToken(token.String()); err == nil {
			t.Errorf("%q was accepted", address)
		}
	}
}

// FuzzParseToken checks that an accepted token has only one text, and that no text causes a panic.
func FuzzParseToken(f *testing.F) {
	text := someToken().String()
	f.Add(text)
	f.Add(text[:40])
	f.Add(tokenPrefix)
	f.Add(tokenPrefix + "AAAA")
	f.Fuzz(func(t *testing.T, text string) {
		token, err := ParseToken(text)
		if err == nil && token.String() != strings.TrimSpace(text) {
			t.Fatalf("%q was read as %q", text, token)
		}
	})
}
