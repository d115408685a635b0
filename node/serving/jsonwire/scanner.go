package jsonwire

import (
	"bytes"
	"encoding/binary"
	"math/bits"
	"unicode/utf8"

	"github.com/go-faster/jx"
)

// scanner reads the tokens of JSON. It reads punctuation, digits and ASCII strings itself, because they are nearly
// all of a check, and leaves escapes and floating-point numbers to package jx.
type scanner struct {
	text []byte
	at   int
}

// peek skips white space and returns the next byte, or zero at the end.
func (s *scanner) peek() byte {
	for ; s.at < len(s.text); s.at++ {
		if c := s.text[s.at]; c > ' ' || c != ' ' && c != '\n' && c != '\r' && c != '\t' {
			return c
		}
	}
	return 0
}

// skip consumes c, and reports whether it came next.
func (s *scanner) skip(c byte) bool {
	if s.peek() != c {
		return false
	}
	s.at++
	return true
}

// skipWord is like skip, but allows no white space before the word.
func (s *scanner) skipWord(word string) bool {
	end := s.at + len(word)
	if end > len(s.text) || string(s.text[s.at:end]) != word {
		return false
	}
	s.at = end
	return true
}

// readText returns the content of a string.
func (s *scanner) readText() ([]byte, bool) {
	if s.peek() != '"' {
		return nil, false
	}
	rest := s.text[s.at+1:]
	length := countPlainBytes(rest)
	if length == len(rest) || rest[length] != '"' {
		return s.readEscapedText()
	}
	s.at += length + len(`""`)
	return rest[:length], true
}

// readEscapedText fails unless the text is UTF-8, and package jx has replaced no half of a surrogate pair in it.
func (s *scanner) readEscapedText() ([]byte, bool) {
	decoder := jx.GetDecoder()
	defer jx.PutDecoder(decoder)
	decoder.ResetBytes(s.readRaw())
	text, err := decoder.StrBytes()
	return text, err == nil && !bytes.ContainsRune(text, utf8.RuneError)
}

// readRaw returns the JSON of the value that starts at the current byte, or nil if it is malformed.
func (s *scanner) readRaw() []byte {
	decoder := jx.GetDecoder()
	defer jx.PutDecoder(decoder)
	decoder.ResetBytes(s.text[s.at:])
	raw, err := decoder.Raw()
	if err != nil {
		return nil
	}
	s.at += len(raw)
	return raw
}

// readDigits reads a number without a sign or a leading zero, which may be in quotation marks. It stops before a
// fraction or an exponent, so the caller then misses the comma or brace that it expects.
func (s *scanner) readDigits(largest uint64) (number uint64, ok bool) {
	const maxDigits = 19 // more could overflow
	isQuoted := s.skip('"')
	start := s.at
	for ; s.at < len(s.text) && s.text[s.at]-'0' <= 9; s.at++ {
		number = 10*number + uint64(s.text[s.at]-'0')
	}
	digits := s.at - start
	if digits == 0 || digits > maxDigits || digits > 1 && s.text[start] == '0' || number > largest {
		return 0, false
	}
	return number, !isQuoted || s.skipWord(`"`)
}

// countPlainBytes returns the number of ASCII bytes at the start of text that need no escape in a JSON string.
func countPlainBytes(text []byte) int {
	const ones, highBits = 0x0101010101010101, 0x8080808080808080
	count := 0
	for ; count+8 <= len(text); count += 8 {
		// A subtraction sets the high bit of a byte that is too small. Its borrow affects only later bytes.
		word := binary.LittleEndian.Uint64(text[count:])
		controls, quotes, backslashes := word-' '*ones, (word^'"'*ones)-ones, (word^'\\'*ones)-ones
		if found := (word | controls | quotes | backslashes) & highBits; found != 0 {
			return count + bits.TrailingZeros64(found)/8
		}
	}
	for count < len(text) && text[count] < utf8.RuneSelf && !needsEscape(text[count]) {
		count++
	}
	return count
}

func needsEscape(c byte) bool { return c < ' ' || c == '"' || c == '\\' }
