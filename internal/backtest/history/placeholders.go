package history

import (
	"crypto/md5"
	"crypto/sha1"
	"crypto/sha256"
	"crypto/sha512"
	"encoding/base64"
	"encoding/hex"
	"strings"

	"github.com/risknet/risknet/client/listfile"
)

// An export may give many strangers one identifier. Such a value is read as an empty cell.

// hashPrefixLength is how much of a hash is compared, because exports often shorten their hashes.
const hashPrefixLength = 16

// emptyHashes holds the prefixes of the unsalted hashes of an empty cell, in hex and in base64.
var emptyHashes = func() map[string]bool {
	emptySM3, _ := hex.DecodeString("1ab21d8355cfa17f8e61194831e81a8f") // the standard library has no SM3
	sums := [][]byte{emptySM3}
	for _, text := range []string{"", " ", "null", "NULL", "None", "nan", "NaN", "NA", "N/A", `\N`, "undefined"} {
		cell := []byte(text)
		a, b, c, d := md5.Sum(cell), sha1.Sum(cell), sha256.Sum256(cell), sha512.Sum512(cell)
		sums = append(sums, a[:], b[:], c[:], d[:])
	}
	prefixes := map[string]bool{}
	for _, sum := range sums {
		digits := hex.EncodeToString(sum)
		for _, text := range []string{digits, strings.ToUpper(digits), base64.StdEncoding.EncodeToString(sum), base64.URLEncoding.EncodeToString(sum)} {
			prefixes[text[:hashPrefixLength]] = true
		}
	}
	return prefixes
}()

// damage is the reason why a value identifies nobody. Zero means that it is intact.
type damage uint8

const (
	hashOfEmpty damage = iota + 1
	roundedNumber
)

func damageOf(text string) damage {
	number := text[strings.LastIndexByte(text, '/')+1:] // without an acquirer's code
	switch {
	case isEmptyHash(text) || isEmptyHash(number):
		return hashOfEmpty
	case listfile.IsRounded(number):
		return roundedNumber
	}
	return 0
}

func isEmptyHash(text string) bool {
	text = strings.TrimPrefix(strings.TrimPrefix(text, `\x`), "0x") // as databases print bytes
	return len(text) >= hashPrefixLength && emptyHashes[text[:hashPrefixLength]]
}
