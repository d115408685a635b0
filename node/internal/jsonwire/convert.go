package jsonwire

import (
	"bytes"
	"encoding/base64"
	"encoding/binary"
	"errors"
	"hash/maphash"
	"io"
	"math"
	"slices"
	"strconv"
	"unicode/utf8"

	"github.com/go-faster/jx"
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Convert returns the wire format of the message that protojson would read from text. It returns false if the text
// is unusual or wrong.
func (s *Schema) Convert(text []byte) (wire []byte, ok bool) {
	c := converter{in: jx.GetDecoder(), out: make([]byte, 0, len(text))}
	defer jx.PutDecoder(c.in)
	c.in.ResetBytes(text)
	ok = c.convertFields(s) && c.isAtEnd()
	return c.out, ok
}

// converter's methods return false to give up.
type converter struct {
	in  *jx.Decoder
	out []byte
}

func (c *converter) isAtEnd() bool {
	return c.in.Next() == jx.Invalid && errors.Is(c.in.Skip(), io.EOF)
}

func (c *converter) convertFields(s *Schema) bool {
	members, err := c.in.ObjIter()
	if err != nil {
		return false
	}
	var seen uint64
	for members.Next() {
		f := s.find(members.Key())
		if f == nil || seen>>f.number&1 == 1 || !c.convertField(f) {
			return false
		}
		seen |= 1 << f.number
	}
	return members.Err() == nil
}

// convertField leaves out a zero value, as protobuf's encoders do.
func (c *converter) convertField(f *field) bool {
	switch {
	case c.in.Next() == jx.Null:
		return c.in.Null() == nil
	case f.isMap:
		return c.convertMap(f)
	case f.isList:
		return c.convertList(f)
	case f.message != nil:
		return c.convertMessage(f)
	case f.kind == protoreflect.StringKind:
		text, ok := c.readText()
		c.writeUnlessEmpty(f.number, text)
		return ok
	case f.kind == protoreflect.BytesKind:
		data, ok := c.readBase64()
		c.writeUnlessEmpty(f.number, data)
		return ok
	}
	number, ok := c.readVarint(f.kind)
	if number != 0 {
		c.writeVarint(f.number, number)
	}
	return ok
}

func (c *converter) convertMessage(f *field) bool {
	start := c.beginMessage(f.number)
	ok := c.convertFields(f.message)
	c.endMessage(start)
	return ok
}

func (c *converter) convertList(f *field) bool {
	elements, err := c.in.ArrIter()
	if err != nil {
		return false
	}
	for elements.Next() {
		if !c.convertMessage(f) {
			return false
		}
	}
	return elements.Err() == nil
}

// maxMapEntries bounds the search for a repeated key.
const maxMapEntries = 64

var keySeed = maphash.MakeSeed()

// The fields of a map's entry, and those of google.protobuf.Value.
const (
	entryKey, entryValue                           = 1, 2
	nullValue, numberValue, stringValue, boolValue = 1, 2, 3, 4
)

func (c *converter) convertMap(f *field) bool {
	members, err := c.in.ObjIter()
	if err != nil {
		return false
	}
	seen := make([]uint64, 0, maxMapEntries)
	for members.Next() {
		hash := maphash.Bytes(keySeed, members.Key())
		if len(seen) == maxMapEntries || slices.Contains(seen, hash) || !isSound(members.Key()) {
			return false
		}
		seen = append(seen, hash)
		entry := c.beginMessage(f.number)
		c.writeBytes(entryKey, members.Key())
		value := c.beginMessage(entryValue)
		if !c.convertValue() {
			return false
		}
		c.endMessage(value)
		c.endMessage(entry)
	}
	return members.Err() == nil
}

// convertValue converts a google.protobuf.Value that is neither a list nor an object.
func (c *converter) convertValue() bool {
	switch c.in.Next() {
	case jx.Null:
		c.writeVarint(nullValue, 0)
		return c.in.Null() == nil
	case jx.Number:
		number, err := strconv.ParseFloat(string(c.readNumber()), 64)
		c.out = protowire.AppendTag(c.out, numberValue, protowire.Fixed64Type)
		c.out = protowire.AppendFixed64(c.out, math.Float64bits(number))
		return err == nil
	case jx.String:
		text, ok := c.readText()
		c.writeBytes(stringValue, text)
		return ok
	default:
		flag, ok := c.readVarint(protoreflect.BoolKind)
		c.writeVarint(boolValue, flag)
		return ok
	}
}

func (c *converter) readText() ([]byte, bool) {
	text, err := c.in.StrBytes()
	return text, err == nil && isSound(text)
}

// isSound reports whether a text is UTF-8, and the tokenizer has replaced no half of a surrogate pair in it.
func isSound(text []byte) bool {
	for _, c := range text {
		if c >= utf8.RuneSelf {
			return !bytes.ContainsRune(text, utf8.RuneError)
		}
	}
	return true
}

func (c *converter) readBase64() ([]byte, bool) {
	text, ok := c.readText()
	data, err := base64.StdEncoding.AppendDecode(nil, text)
	return data, ok && err == nil && len(text)%4 == 0
}

// readNumber returns the text of a number, which may stand in quotation marks. It returns nil for anything else.
func (c *converter) readNumber() (text []byte) {
	switch c.in.Next() {
	case jx.String:
		text, _ = c.in.StrBytes()
	case jx.Number:
		text, _ = c.in.Raw()
	default:
	}
	return text
}

func (c *converter) readVarint(kind protoreflect.Kind) (uint64, bool) {
	switch kind {
	case protoreflect.BoolKind:
		flag, err := c.in.Bool()
		return protowire.EncodeBool(flag), err == nil
	case protoreflect.Int64Kind, protoreflect.Uint64Kind:
		return parseDigits(c.readNumber(), math.MaxInt64)
	case protoreflect.Uint32Kind:
		return parseDigits(c.readNumber(), math.MaxUint32)
	default:
		return 0, false
	}
}

// parseDigits accepts no sign, fraction, exponent or leading zero.
func parseDigits(text []byte, largest uint64) (uint64, bool) {
	number, err := strconv.ParseUint(string(text), 10, 64)
	return number, err == nil && number <= largest && (text[0] != '0' || len(text) == 1)
}

func (c *converter) writeVarint(field protowire.Number, number uint64) {
	c.out = protowire.AppendTag(c.out, field, protowire.VarintType)
	c.out = protowire.AppendVarint(c.out, number)
}

func (c *converter) writeBytes(field protowire.Number, data []byte) {
	c.out = protowire.AppendTag(c.out, field, protowire.BytesType)
	c.out = protowire.AppendBytes(c.out, data)
}

func (c *converter) writeUnlessEmpty(field protowire.Number, data []byte) {
	if len(data) > 0 {
		c.writeBytes(field, data)
	}
}

// beginMessage leaves one byte for the length of a message, and returns where its fields start.
func (c *converter) beginMessage(field protowire.Number) (start int) {
	c.writeBytes(field, nil)
	return len(c.out)
}

func (c *converter) endMessage(start int) {
	var buffer [binary.MaxVarintLen64]byte
	length := protowire.AppendVarint(buffer[:0], uint64(len(c.out)-start))
	c.out[start-1] = length[0]
	c.out = slices.Insert(c.out, start, length[1:]...)
}
