package joining

import (
	"crypto/sha256"
	"encoding/binary"
	"fmt"
	"regexp"
	"slices"
	"strings"

	"golang.org/x/text/width"

	"github.com/risknet/risknet/internal/problem"
)

// Fingerprint is 32 decimal digits, or 106 bits, which can be read on the phone in any language.
type Fingerprint string

func fingerprintOf(content []byte) Fingerprint {
	hash := sha256.Sum256(inDomain("fingerprint", content))
	var groups []string
	for part := range slices.Chunk(hash[:], 4) {
		groups = append(groups, fmt.Sprintf("%04d", binary.BigEndian.Uint32(part)%10_000))
	}
	return Fingerprint(strings.Join(groups, "-"))
}

// Verify never tells the right fingerprint, or people would copy it from the error.
func (f Fingerprint) Verify(typed string) error {
	got, want := digitsOf(typed), digitsOf(string(f))
	switch {
	case len(got) != len(want):
		return problem.Errorf("fingerprint: has %d digits instead of %d; ask the sender to read it out again", len(got), len(want))
	case got != want:
		return problem.Errorf("fingerprint: does not match this file, so nothing was done; if you typed it correctly, the file is outdated or was modified")
	}
	return nil
}

var notDigits = regexp.MustCompile(`\D`)

func digitsOf(text string) string { return notDigits.ReplaceAllString(width.Narrow.String(text), "") }
