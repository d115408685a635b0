package serving

import (
	"bytes"
	"unicode/utf8"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	"github.com/risknet/risknet/risk"
)

// Many Redis clients serialize a value before they send it. Kinds such as device accept almost any
// text, so a serialized value could be read as another identifier, which is not listed.

// serializer is a format in which a Redis client may send a value.
type serializer struct{ name, remedy string }

const (
	javaRemedy = "set StringCodec in Redisson, or StringRedisSerializer for keys and values in Spring (StringRedisTemplate)"
	phpRemedy  = "set Redis::OPT_SERIALIZER to Redis::SERIALIZER_NONE"
	anyRemedy  = "send plain text: set StringCodec in Redisson, StringRedisSerializer in Spring, or SERIALIZER_NONE and COMPRESSION_NONE in phpredis"
)

var (
	jdkSerializer      = &serializer{"Java serialization", javaRemedy}
	kryoSerializer     = &serializer{"Kryo", javaRemedy}
	smileSerializer    = &serializer{"Smile", javaRemedy}
	hessianSerializer  = &serializer{"Hessian", javaRemedy}
	fastjsonSerializer = &serializer{"Fastjson", javaRemedy}
	phpSerializer      = &serializer{"PHP's serialize", phpRemedy}
	igbinarySerializer = &serializer{"igbinary", phpRemedy}
	jsonSerializer     = &serializer{"JSON", anyRemedy}
	xmlSerializer      = &serializer{"XML", anyRemedy}
	cborSerializer     = &serializer{"CBOR", anyRemedy}
	avroSerializer     = &serializer{"Avro", anyRemedy}
	msgpackSerializer  = &serializer{"MessagePack", anyRemedy}
	protobufSerializer = &serializer{"Protocol Buffers", anyRemedy}
	binarySerializer   = &serializer{"a binary serializer or a compressor", anyRemedy}
)

func (s *serializer) problem() string { return "looks like the output of " + s.name + "; " + s.remedy }

// refusal returns the error for a field that s has written. It does not contain the value.
func (s *serializer) refusal(field string) error {
	return status.Error(codes.InvalidArgument, (&risk.Error{Kind: risk.BadField, Field: field, Text: s.problem()}).Error())
}

// refuseSerialized sets the error of a lookup that found no listing, if its value is serialized.
func (r *Redis) refuseSerialized(scratch *checkScratch, lookup *memberLookup) {
	if found := serializerByHeader(lookup.value); found != nil {
		lookup.err = found.refusal(lookup.kind.String())
		return
	}
	isUnreadable := lookup.err != nil && isUnreadableValue(lookup.err)
	if isUnreadable && bytes.IndexByte(lookup.value, 0) >= 0 {
		lookup.err = binarySerializer.refusal(lookup.kind.String())
		return
	}
	found, content := guessSerializer(lookup.value)
	if found == nil || lookup.err != nil && !isUnreadable {
		return
	}
	// A plain value can begin with its own length by chance: jsmith@x.cn is CBOR for smith@x.cn. So
	// the answer stays 0 if it is right for both readings.
	switch listed, err := r.isListed(scratch, lookup.kind, content); {
	case listed, err == nil && isUnreadable:
		lookup.err = found.refusal(lookup.kind.String())
	case !isUnreadable && !isUnreadableValue(err):
		lookup.err = err
	}
}

// serializerByHeader returns the serializer whose header data has, or nil.
func serializerByHeader(data []byte) *serializer {
	if len(data) < 2 {
		return nil
	}
	switch first := data[0]; {
	case first >= '0' && first <= '9': // fast path for most identifiers
		return nil
	case first < ' ' || first >= utf8.RuneSelf:
		return binarySerializerByHeader(data)
	case data[1] == ':' && isPHPSerialized(data):
		return phpSerializer
	case first == '"' && data[len(data)-1] == '"' && hasJSONEscape(data), data[1] == '"' && (first == '{' || first == '['):
		return jsonSerializer
	case first == '<' && data[len(data)-1] == '>' && bytes.Contains(data, []byte("</")):
		return xmlSerializer
	case first == ':' && bytes.HasPrefix(data, []byte(":)\n")):
		return smileSerializer
	}
	return nil
}

// binarySerializerByHeader is serializerByHeader for data that does not begin with printable ASCII.
func binarySerializerByHeader(data []byte) *serializer {
	const (
		kryoString, kryoLong = 0x03, 0x09 // Kryo's ids of the two classes, plus 2
		msgpackShortString   = 0xa0       // plus the length, up to 31
		msgpackUint32        = 0xce
	)
	switch first := data[0]; {
	case bytes.HasPrefix(data, []byte("\xac\xed\x00\x05")):
		return jdkSerializer
	case bytes.HasPrefix(data, []byte("\x00\x00\x00\x02")) && len(data) > 5:
		return igbinarySerializer
	case first == kryoString, first == kryoLong && isVarint(data[1:]):
		return kryoSerializer
	case len(data) <= 32 && int(first) == msgpackShortString+len(data)-1, first == msgpackUint32 && len(data) == 5:
		return msgpackSerializer
	case first >= '\t' && first <= '\r': // white space, which normalisation trims
		return nil
	case first < ' ':
		return binarySerializer
	}
	return nil
}

// guessSerializer returns the serializer that may have written data, and the text in it. Most of
// these formats have no header but the length of the text, which is often a printable character. It
// returns nil if no format fits.
func guessSerializer(data []byte) (_ *serializer, content []byte) {
	if len(data) < 2 {
		return nil, nil
	}
	const (
		cborShortText, cborText = 0x60, 0x78 // plus the length; followed by the length
		msgpackString           = 0xd9       // followed by the length
		protobufField1          = 0x0a       // followed by the length
		hessianString           = 0x3000     // plus the number of characters, from 32 to 1,023
	)
	first, isSecondLength := int(data[0]), int(data[1]) == len(data)-2
	hessianLength := (first<<8 | int(data[1])) - hessianString
	switch {
	case first < cborText && first == cborShortText+len(data)-1:
		return cborSerializer, data[1:]
	case isSecondLength && first == cborText:
		return cborSerializer, data[2:]
	case isSecondLength && first == msgpackString:
		return msgpackSerializer, data[2:]
	case isSecondLength && first == protobufField1:
		return protobufSerializer, data[2:]
	case hessianLength >= 32 && hessianLength < len(data) && hessianLength == utf8.RuneCount(data[2:]):
		return hessianSerializer, data[2:]
	case first == '"' && data[len(data)-1] == '"':
		return jsonSerializer, data[1 : len(data)-1]
	case first == 2*(len(data)-1):
		return avroSerializer, data[1:]
	case data[len(data)-1] == 'L' && len(bytes.TrimLeft(data, "0123456789")) == 1: // a Long, such as 42L
		return fastjsonSerializer, data[:len(data)-1]
	}
	return nil, nil
}

// isPHPSerialized reports whether data has a form such as s:3:"abc"; or i:42; or a:1:{…}.
func isPHPSerialized(data []byte) bool {
	last := data[len(data)-1]
	return bytes.IndexByte([]byte("sidbaO"), data[0]) >= 0 && (last == ';' || last == '}')
}

// hasJSONEscape reports whether data has an escape such as \u5f20. The escape \/ does not count,
// because it is left to normalisation.
func hasJSONEscape(data []byte) bool {
	return bytes.Count(data, []byte(`\`)) > bytes.Count(data, []byte(`\/`))
}

// isVarint reports whether data is one number in which each byte but the last has its high bit set.
func isVarint(data []byte) bool {
	for i, b := range data {
		if b < 0x80 {
			return i == len(data)-1
		}
	}
	return false
}
