// Package jsonwire converts between JSON and protobuf's wire format, without building the message. A [Schema] reads
// requests, and an [Encoder] writes responses.
//
// Both take only the usual input. The caller hands all other input to protojson, which also words the errors.
//
// TestEveryFieldIsReadAsByProtojson, FuzzConvert, TestEveryFieldIsEncodedAsByProtojson and FuzzEncoder
// compare both with protojson.
package jsonwire

import (
	"slices"

	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Schema holds the fields of a message that can be converted.
type Schema struct {
	fields [initials][]field // by the first letter; a field appears once for each of its names
}

const initials = 32

type field struct {
	name    string
	number  protowire.Number
	kind    protoreflect.Kind
	isList  bool
	isMap   bool    // from texts to google.protobuf.Value
	message *Schema // of a message or a list of messages
}

// maxFieldNumber lets one word record the fields that a message has had.
const maxFieldNumber = 63

// NewSchema returns the schema of a message, which must not contain itself.
func NewSchema(message protoreflect.MessageDescriptor) *Schema {
	s := &Schema{}
	for i := range message.Fields().Len() {
		d := message.Fields().Get(i)
		if !isSupported(d) {
			continue
		}
		f := field{number: d.Number(), kind: d.Kind(), isList: d.IsList(), isMap: d.IsMap()}
		if d.Message() != nil && !d.IsMap() {
			f.message = NewSchema(d.Message())
		}
		for _, name := range slices.Compact([]string{d.JSONName(), d.TextName()}) {
			f.name = name
			s.fields[name[0]%initials] = append(s.fields[name[0]%initials], f)
		}
	}
	return s
}

// find returns the field whose name and closing quotation mark are at the start of text, or nil.
func (s *Schema) find(text []byte) *field {
	if len(text) == 0 {
		return nil
	}
	candidates := s.fields[text[0]%initials]
	for i := range candidates {
		f := &candidates[i]
		if end := len(f.name); end < len(text) && text[end] == '"' && string(text[:end]) == f.name {
			return f
		}
	}
	return nil
}

// isWellKnown reports whether a message is one of protobuf's own, which have special forms in JSON.
func isWellKnown(message protoreflect.MessageDescriptor) bool {
	return message.FullName().Parent() == "google.protobuf"
}

func isSupported(d protoreflect.FieldDescriptor) bool {
	switch {
	case d.Number() > maxFieldNumber || d.ContainingOneof() != nil:
		return false
	case d.IsMap():
		value := d.MapValue().Message()
		return d.MapKey().Kind() == protoreflect.StringKind && value != nil && value.FullName() == "google.protobuf.Value"
	case d.Message() != nil:
		return !isWellKnown(d.Message())
	}
	return !d.IsList() && !d.HasPresence()
}
