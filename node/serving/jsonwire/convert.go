package jsonwire

import (
	"encoding/base64"
	"encoding/binary"
	"hash/maphash"
	"math"
	"slices"
	"strconv"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Convert appends the wire format of the message that protojson would read from text. It returns false if the text
// is unusual or wrong.
func (s *Schema) Convert(wire, text []byte) (_ []byte, ok bool) {
	c := converter{scanner: scanner{text: text}, out: wire}
	ok = c.convertFields(s)
	c.peek()
	return c.out, ok && c.at == len(text)
}

// converter's methods return false to give up.
type converter struct {
	scanner
	out []byte
}

func (c *converter) convertFields(s *Schema) bool {
	if !c.skip('{') {
		return false
	}
	var seen uint64
	for hasMore := c.peek() != '}'; hasMore; hasMore = c.skip(',') {
		if !c.skip('"') {
			return false
		}
		f := s.find(c.text[c.at:])
		if f == nil || seen>>f.number&1 == 1 {
			return false
		}
		seen |= 1 << f.number
		c.at += len(f.name) + len(`"`)
		if !c.skip(':') || !c.convertField(f) {
			return false
		}
	}
	return c.skip('}')
}

// convertField leaves out a zero value, as protobuf's encoders do.
func (c *converter) convertField(f *field) bool {
	switch {
	case c.peek() == 'n':
		return c.skipWord("null")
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
		var token [32]byte
		data, ok := c.readBase64(token[:0])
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
	if !c.skip('[') {
		return false
	}
	for hasMore := c.peek() != ']'; hasMore; hasMore = c.skip(',') {
		if !c.convertMessage(f) {
			return false
		}
	}
	return c.skip(']')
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
	if !c.skip('{') {
		return false
	}
	seen := make([]uint64, 0, maxMapEntries)
	for hasMore := c.peek() != '}'; hasMore; hasMore = c.skip(',') {
		key, ok := c.readText()
		hash := maphash.Bytes(keySeed, key)
		if !ok || !c.skip(':') || len(seen) == maxMapEntries || slices.Contains(seen, hash) {
			return false
		}
		seen = append(seen, hash)
		entry := c.beginMessage(f.number)
		c.writeBytes(entryKey, key)
		value := c.beginMessage(entryValue)
		if !c.convertValue() {
			return false
		}
		c.endMessage(value)
		c.endMessage(entry)
	}
	return c.skip('}')
}

// convertValue converts a google.protobuf.Value that is neither a list nor an object.
func (c *converter) convertValue() bool {
	switch c.peek() {
	case 'n':
		c.writeVarint(nullValue, 0)
		return c.skipWord("null")
	case '-', '0', '1', '2', '3', '4', '5', '6', '7', '8', '9':
		number, err := strconv.ParseFloat(string(c.readRaw()), 64)
		c.out = protowire.AppendTag(c.out, numberValue, protowire.Fixed64Type)
		c.out = protowire.AppendFixed64(c.out, math.Float64bits(number))
		return err == nil
	case '"':
		text, ok := c.readText()
		c.writeBytes(stringValue, text)
		return ok
	default:
		flag, ok := c.readVarint(protoreflect.BoolKind)
		c.writeVarint(boolValue, flag)
		return ok
	}
}

func (c *converter) readBase64(buffer []byte) ([]byte, bool) {
	text, ok := c.readText()
	data, err := base64.StdEncoding.AppendDecode(buffer, text)
	return data, ok && err == nil && len(text)%4 == 0
}

func (c *converter) readVarint(kind protoreflect.Kind) (uint64, bool) {
	switch kind {
	case protoreflect.BoolKind:
		if c.skipWord("true") {
			return 1, true
		}
		return 0, c.skipWord("false")
	case protoreflect.Int64Kind, protoreflect.Uint64Kind:
		return c.readDigits(math.MaxInt64)
	case protoreflect.Uint32Kind:
		return c.readDigits(math.MaxUint32)
	default:
		return 0, false
	}
}

func (c *converter) writeVarint(field protowire.Number, number uint64) {
	c.out = protowire.AppendTag(c.out, field, protowire.VarintType)
	c.out = protowire.AppendVarint(c.out, number)
}

func (c *converter) writeBytes(field protowire.Number, data []byte) {
	// Unlike those of protowire, these calls are inlined.
	out := binary.AppendUvarint(c.out, protowire.EncodeTag(field, protowire.BytesType))
	out = binary.AppendUvarint(out, uint64(len(data)))
	c.out = append(out, data...)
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
	if length := len(c.out) - start; length < 0x80 {
		c.out[start-1] = byte(length)
		return
	}
	var buffer [binary.MaxVarintLen64]byte
	length := protowire.AppendVarint(buffer[:0], uint64(len(c.out)-start))
	c.out[start-1] = length[0]
	c.out = slices.Insert(c.out, start, length[1:]...)
}
