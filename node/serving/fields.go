package serving

import (
	"unsafe"

	"google.golang.org/protobuf/encoding/protowire"

	"github.com/risknet/risknet/internal/problem"
)

// fieldReader iterates over the fields of one encoded protobuf message.
type fieldReader struct {
	messageName string
	rest        []byte
	err         error

	number   protowire.Number
	wireType protowire.Type
	integer  uint64 // value of a varint field
	value    []byte // value of a length-delimited field
}

// start prepares an unused reader for a message. It is faster than a struct literal, which the
// compiler would build elsewhere and then copy.
func (f *fieldReader) start(messageName string, data []byte) {
	f.messageName, f.rest = messageName, data
}

// next reads the next field. It returns false at the end of the message or after an error. It has a
// fast path for the common case of a one-byte tag and fewer than 128 bytes of data.
func (f *fieldReader) next() bool {
	rest := f.rest
	if len(rest) > 1 && f.err == nil && rest[0]&7 == byte(protowire.BytesType) && rest[0] < 0x80 && rest[0] > 7 && int(rest[1]) <= len(rest)-2 && rest[1] < 0x80 {
		end := 2 + int(rest[1])
		f.number, f.wireType, f.value, f.rest = protowire.Number(rest[0]>>3), protowire.BytesType, rest[2:end], rest[end:]
		return true
	}
	return f.err == nil && len(rest) > 0 && f.nextSlow()
}

func (f *fieldReader) nextSlow() bool {
	number, wireType, n := protowire.ConsumeTag(f.rest)
	if n < 0 {
		return f.failIncomplete()
	}
	f.number, f.wireType, f.rest = number, wireType, f.rest[n:]
	switch wireType {
	case protowire.VarintType:
		f.integer, n = protowire.ConsumeVarint(f.rest)
	case protowire.BytesType:
		f.value, n = protowire.ConsumeBytes(f.rest)
	default:
		f.failUnknownField()
		return false
	}
	if n < 0 {
		return f.failIncomplete()
	}
	f.rest = f.rest[n:]
	return true
}

func (f *fieldReader) failIncomplete() bool {
	f.err = problem.Errorf("request: %s is not a complete protobuf message; encode it according to the .proto files", f.messageName)
	return false
}

func (f *fieldReader) failUnknownField() {
	f.setError(problem.Errorf("request: %s has field %d, which this node does not know; use the .proto files for this node's version", f.messageName, f.number))
}

// setError records err, unless an earlier error was recorded.
func (f *fieldReader) setError(err error) {
	if f.err == nil {
		f.err = err
	}
}

func (f *fieldReader) varint() uint64 {
	if f.wireType != protowire.VarintType {
		f.failUnknownField()
	}
	return f.integer
}

func (f *fieldReader) bytes() []byte {
	if f.wireType != protowire.BytesType {
		f.failUnknownField()
		return nil
	}
	return f.value
}

// text returns the field's value as a string that aliases the message.
func (f *fieldReader) text() string { return unsafeString(f.bytes()) }

// unsafeString converts b to a string without copying. b must not change while the string is in
// use.
func unsafeString(b []byte) string { return unsafe.String(unsafe.SliceData(b), len(b)) }

// shortText is an inlinable fast path for reading a string field. If data starts with the given
// field and the string is shorter than 128 bytes, it returns the string and the rest of data.
// Otherwise it returns "" and all of data. field must be less than 16.
func shortText(data []byte, field byte) (string, []byte) {
	if len(data) < 2 || data[0] != field<<3|byte(protowire.BytesType) || data[1] >= 0x80 || int(data[1]) > len(data)-2 {
		return "", data
	}
	end := 2 + int(data[1])
	return unsafeString(data[2:end]), data[end:]
}

// shortInteger is like shortText, for a varint field.
func shortInteger(data []byte, field byte) (uint64, []byte) {
	if len(data) < 2 || data[0] != field<<3|byte(protowire.VarintType) {
		return 0, data
	}
	value, n := protowire.ConsumeVarint(data[1:])
	if n < 0 {
		return 0, data
	}
	return value, data[1+n:]
}
