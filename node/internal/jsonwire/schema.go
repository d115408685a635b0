// Package jsonwire converts the JSON of a request straight to protobuf's wire format, without building the message.
//
// It takes only what programs usually send. The caller hands all other input to protojson, which also words the errors.
package jsonwire

import (
	"google.golang.org/protobuf/encoding/protowire"
	"google.golang.org/protobuf/reflect/protoreflect"
)

// Schema holds the fields of a message that can be converted.
type Schema struct {
	fields []field
}

type field struct {
	jsonName, protoName string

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
		f := field{jsonName: d.JSONName(), protoName: d.TextName(), number: d.Number(), kind: d.Kind(), isList: d.IsList(), isMap: d.IsMap()}
		if d.Message() != nil && !d.IsMap() {
			f.message = NewSchema(d.Message())
		}
		s.fields = append(s.fields, f)
	}
	return s
}

// find returns the field with a name, or nil. Messages have so few that a map would be slower.
func (s *Schema) find(name []byte) *field {
	for i := range s.fields {
		if f := &s.fields[i]; f.jsonName == string(name) || f.protoName == string(name) {
			return f
		}
	}
	return nil
}

func isSupported(d protoreflect.FieldDescriptor) bool {
	switch {
	case d.Number() > maxFieldNumber || d.ContainingOneof() != nil:
		return false
	case d.IsMap():
		value := d.MapValue().Message()
		return d.MapKey().Kind() == protoreflect.StringKind && value != nil && value.FullName() == "google.protobuf.Value"
	case d.Message() != nil: // well-known types have a JSON of their own
		return d.Message().FullName().Parent() != "google.protobuf"
	}
	return !d.IsList() && !d.HasPresence()
}
