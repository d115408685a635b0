package ledger

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"golang.org/x/mod/sumdb/note"
)

// noteWithCosignatures returns a checkpoint with the given number of cosignatures.
func noteWithCosignatures(t *testing.T, cosigners int) (text string, logVerifier Verifier, keys []Verifier) {
	t.Helper()
	text, logVerifier, _ = cosignedNote(t)
	for i := range cosigners {
		name := fmt.Sprintf("%s/crowd-%d", testOrigin, i)
		cosigner := must[*Cosigner](t)(NewCosigner(name, testKey(byte(i))))
		text += must[string](t)(cosigner.Line(testCheckpoint(), time.Unix(1_700_000_000+int64(i), 0)))
		keys = append(keys, must[Verifier](t)(NewCosignatureVerifier(name, publicOf(testKey(byte(i))))))
	}
	return text, logVerifier, keys
}

// In a large network, nodes of older versions serve checkpoints with hundreds of cosignatures.
func TestOpenCheckpointWith300Cosignatures(t *testing.T) {
	text, logVerifier, keys := noteWithCosignatures(t, 300)
	if _, err := note.Open([]byte(text), note.VerifierList(logVerifier)); err == nil {
		t.Error("note.Open now accepts this many signatures, so keepSignaturesOf can be removed")
	}
	c, signers, err := OpenCheckpoint([]byte(text), testOrigin, keys[299], logVerifier, keys[120])
	if err != nil || c != testCheckpoint() || len(signers) != 3 || signers[0].Name != testOrigin || signers[1].Time.Unix() != 1_700_000_120 || signers[2].Time.Unix() != 1_700_000_299 {
		t.Errorf("got checkpoint %+v, signers %+v, error %v", c, signers, err)
	}
}

func TestInvalidCheckpointsWithManyCosignaturesAreRefused(t *testing.T) {
	text, logVerifier, keys := noteWithCosignatures(t, 300)
	lines := slices.Collect(strings.Lines(text))
	replaceLine := func(i int, line string) string {
		return strings.Join(slices.Concat(lines[:i], []string{line}, lines[i+1:]), "")
	}
	lastLine := lines[len(lines)-1]
	for name, forged := range map[string]string{
		"another size":                       strings.Replace(text, "\n5\n", "\n6\n", 1),
		"a line that is not a signature":     replaceLine(200, "nothing\n"),
		"a line without a signature":         replaceLine(200, "— name\n"),
		"a missing line end":                 strings.TrimSuffix(text, "\n"),
		"a forged signature":                 replaceLine(len(lines)-1, strings.Replace(lastLine, lastLine[len(lastLine)-20:len(lastLine)-10], "AAAAAAAAAA", 1)),
		"a hundred copies of a signature":    text + strings.Repeat(lastLine, 100),
		"a checkpoint that is too long":      text + strings.Repeat(lines[200], 2000),
		"no signature of an expected signer": strings.Join(lines[:4], "") + strings.Join(lines[5:len(lines)-1], ""),
		"control characters between lines":   replaceLine(200, lines[200]+"\x01\n"),
	} {
		if _, signers, err := OpenCheckpoint([]byte(forged), testOrigin, logVerifier, keys[299]); err == nil {
			t.Errorf("%s: got signers %v, want an error", name, signers)
		}
	}
}
