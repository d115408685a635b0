// Package textform recognises the encoding of a text, such as UTF-8, UTF-16 or GB 18030.
package textform

import (
	"bytes"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/simplifiedchinese"
	"golang.org/x/text/encoding/unicode"
)

// The encodings that are recognised.
const (
	UTF8    = "UTF-8"
	UTF16   = "UTF-16"
	GB18030 = "GB 18030"
)

// AsUTF8 converts a whole text to UTF-8, and removes the byte order mark that some editors write. A text in an
// unknown encoding is returned unchanged. Line endings are preserved.
func AsUTF8(text []byte) []byte {
	_, decoder := Detect(text)
	if decoder == nil {
		return bytes.TrimPrefix(text, []byte("\xef\xbb\xbf"))
	}
	decoded, err := decoder.NewDecoder().Bytes(text)
	if err != nil {
		return text
	}
	return decoded
}

// Detect guesses the encoding of a text from its first bytes. The decoder is nil for UTF-8 and for
// unknown encodings.
func Detect(head []byte) (name string, decoder encoding.Encoding) {
	switch {
	case bytes.HasPrefix(head, []byte("\xff\xfe")), isUTF16(head, 1):
		return UTF16, unicode.UTF16(unicode.LittleEndian, unicode.UseBOM)
	case bytes.HasPrefix(head, []byte("\xfe\xff")), isUTF16(head, 0):
		return UTF16, unicode.UTF16(unicode.BigEndian, unicode.UseBOM)
	case !isUTF8(head) && isGB18030(head):
		return GB18030, simplifiedchinese.GB18030
	default:
		return UTF8, nil
	}
}

// isUTF16 reports whether a text without a byte order mark looks like UTF-16, where one byte of
// each ASCII character is zero. zeroByte is the position of that byte: 0 for big-endian, 1 for
// little-endian.
func isUTF16(head []byte, zeroByte int) bool {
	head = head[:min(len(head), 4096)&^1]
	count := 0
	for i := zeroByte; i < len(head); i += 2 {
		if head[i] == 0 && head[i^1] != 0 {
			count++
		}
	}
	return count > len(head)/4
}

// isUTF8 reports whether head, the beginning of a text, is valid UTF-8. The last character may be
// incomplete.
func isUTF8(head []byte) bool {
	for trim := 0; trim < utf8.UTFMax && trim <= len(head); trim++ {
		if utf8.Valid(head[:len(head)-trim]) {
			return true
		}
	}
	return false
}

// isGB18030 reports whether a text is probably GB 18030. All non-ASCII bytes must form valid pairs,
// and most pairs must be in the common GB 2312 range, where both bytes are non-ASCII. The second
// condition rules out Latin-1 text.
func isGB18030(head []byte) bool {
	commonPairs, otherPairs := 0, 0
	for i := 0; i < len(head)-1; i++ {
		switch first, second := head[i], head[i+1]; {
		case first < utf8.RuneSelf:
			continue
		case first == 0x80 || first == 0xff || second < 0x30 || second == 0x7f || second == 0xff:
			return false
		case second >= 0xa1:
			commonPairs++
		default:
			otherPairs++
		}
		i++
	}
	return commonPairs > 4*otherPairs
}
