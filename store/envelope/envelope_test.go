package envelope

import (
	"bytes"
	"crypto/rand"
	"encoding/binary"
	"runtime"
	"strings"
	"testing"

	"github.com/klauspost/compress/s2"

	"github.com/risknet/risknet/risk"
)

// newCommand returns a command whose bodies each have so many random and so many equal bytes.
func newCommand(bodies, randomBytes, equalBytes int) *risk.Signed {
	command := &risk.Signed{Header: []byte("header")}
	for range bodies {
		data := make([]byte, randomBytes+equalBytes)
		_, _ = rand.Read(data[:randomBytes])
		command.Bodies = append(command.Bodies, risk.Body{Data: data})
	}
	return command
}

func envelopeOf(block []byte) *risk.Signed {
	return &risk.Signed{Header: []byte(header), Bodies: []risk.Body{{Data: block}}}
}

func TestCommandsSurviveTheLog(t *testing.T) {
	for name, c := range map[string]struct {
		command     *risk.Signed
		wantWrapped bool
	}{
		"one report":                   {newCommand(1, 64, 350), false},
		"an import":                    {newCommand(512, 64, 350), true},
		"nearly the largest command":   {newCommand(512, 64, 1960), true},
		"encrypted texts":              {newCommand(512, 400, 0), false},
		"a block too large for a body": {newCommand(512, 1500, 500), false},
	} {
		wrapped := Wrap(c.command)
		if isWrapped := wrapped != c.command; isWrapped != c.wantWrapped {
			t.Errorf("%s: wrapped is %t", name, isWrapped)
		}
		logged := risk.Entry{At: 1, Signed: wrapped}
		entry, err := DecodeEntry(logged.Encode())
		if err != nil || !bytes.Equal(entry.Signed.Encode(), c.command.Encode()) {
			t.Errorf("%s: the command has changed (%v)", name, err)
		}
	}
}

// Logs on disk have this format.
func TestStoredEnvelopeIsRead(t *testing.T) {
	const block = "\x11" + "\x14\x01\x00\x00\x00\x09a" + "\x11\x01" + "\x08\x00\x00\x00"
	stored := "\x01\x00\x00\x00\x02s2\x00\x00\x01\x00\x00\x00\x1e" + strings.Repeat("\x00", 16) + block
	signed, err := risk.DecodeSigned([]byte(stored))
	if err != nil {
		t.Fatal(err)
	}
	if got := Unwrap(signed).Header; string(got) != "aaaaaaaaa" {
		t.Errorf("the header is %q", got)
	}
}

func invalidBlocks() map[string][]byte {
	valid := s2.Encode(nil, newCommand(20, 8, 300).Encode())
	return map[string][]byte{
		"empty":               nil,
		"truncated":           valid[:len(valid)-1],
		"no command":          s2.Encode(nil, []byte("text")),
		"too large a command": s2.Encode(nil, newCommand(512, 0, 4000).Encode()),
		"declares a gigabyte": binary.AppendUvarint(nil, 1<<30),
	}
}

func TestInvalidEnvelopeStaysWrappedAndCostsLittleMemory(t *testing.T) {
	for name, block := range invalidBlocks() {
		Unwrap(envelopeOf(block)) // the first refusal loads the translations
		var before, after runtime.MemStats
		runtime.ReadMemStats(&before)
		if signed := envelopeOf(block); Unwrap(signed) != signed {
			t.Errorf("%s: unwrapped", name)
		}
		runtime.ReadMemStats(&after)
		if used := after.TotalAlloc - before.TotalAlloc; used > risk.MaxEntryBytes {
			t.Errorf("%s: allocated %d bytes", name, used)
		}
	}
}

func FuzzUnwrap(f *testing.F) {
	f.Add(s2.Encode(nil, newCommand(20, 8, 300).Encode()))
	for _, block := range invalidBlocks() {
		f.Add(block)
	}
	f.Fuzz(func(t *testing.T, block []byte) {
		signed := envelopeOf(block)
		command := Unwrap(signed)
		if command == signed {
			return
		}
		if size := len(command.Encode()); size != ContentBytes(signed) || size > risk.MaxEntryBytes {
			t.Fatalf("the command has %d bytes, and the envelope declares %d", size, ContentBytes(signed))
		}
	})
}
