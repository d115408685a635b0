// Command openapi is a protoc plugin. It writes an OpenAPI 3.1 description of the unary methods
// that a node serves as JSON over HTTP; see package node/serving/connect.
package main

import (
	"bytes"
	"encoding/json"
	"strings"

	"google.golang.org/protobuf/compiler/protogen"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/types/pluginpb"
)

// services lists the public services. The description covers only these.
var services = []string{"Checks", "Subjects", "Alerts", "OwnLists", "Attestations", "Decisions", "Feed", "Counts", "Trials", "Brakes", "OwnRules", "Commands", "Registry", "Overrides", "Complaints", "Permits", "Inbox", "Links", "Figures", "Holds", "Escrows", "Warnings", "Partners", "Cluster", "Desk"}

type object = map[string]any

func main() { protogen.Options{}.Run(generate) }

func generate(plugin *protogen.Plugin) error {
	plugin.SupportedFeatures = uint64(pluginpb.CodeGeneratorResponse_FEATURE_PROTO3_OPTIONAL)
	d := &openAPIDocument{paths: object{}, schemas: object{"Error": errorSchema()}, inRequests: messageSet{}, inResponses: messageSet{}}
	for _, file := range plugin.Files {
		for _, service := range file.Services {
			d.addService(service)
		}
	}
	d.closeRequestSchemas()
	var text bytes.Buffer
	encoder := json.NewEncoder(&text)
	encoder.SetEscapeHTML(false)
	encoder.SetIndent("", "  ")
	if err := encoder.Encode(object{
		"openapi": "3.1.0",
		"info": object{"title": "risknet", "version": "v1", "license": object{"name": "Apache-2.0", "identifier": "Apache-2.0"},
			"description": "A node serves this API as JSON over HTTPS, on its `http` port. The calls with the tag Desk are served by `risknet desk run` instead, on its port for programs. Callers need a client certificate that the network trusts. Each call is one request and one response, as in the Connect protocol. 64-bit integers are encoded as strings. Zero and empty fields are omitted."},
		"paths": d.paths, "components": object{"schemas": d.schemas},
	}); err != nil {
		return err
	}
	_, err := plugin.NewGeneratedFile("v1/openapi.json", "").Write(text.Bytes())
	return err
}

type openAPIDocument struct {
	paths, schemas          object
	inRequests, inResponses messageSet
}

func (d *openAPIDocument) addService(service *protogen.Service) {
	for _, name := range services {
		if service.GoName != name {
			continue
		}
		for _, method := range service.Methods {
			if method.Desc.IsStreamingClient() || method.Desc.IsStreamingServer() {
				continue
			}
			d.inRequests.add(method.Input)
			d.inResponses.add(method.Output)
			d.paths["/"+string(service.Desc.FullName())+"/"+string(method.Desc.Name())] = object{"post": object{
				"operationId": string(service.Desc.Name() + "_" + method.Desc.Name()), "tags": []string{name}, "description": commentText(method.Comments.Leading),
				"requestBody": object{"required": true, "content": jsonContent(d.messageSchema(method.Input))},
				"responses": object{"200": object{"description": "the answer", "content": jsonContent(d.messageSchema(method.Output))},
					"default": object{"description": "an error", "content": jsonContent(object{"$ref": schemaPath + "Error"})}},
			}}
		}
	}
}

const schemaPath = "#/components/schemas/"

func jsonContent(schema object) object {
	return object{"application/json": object{"schema": schema}}
}

// closeRequestSchemas forbids unknown fields in the messages that occur only in requests, because a
// node refuses them. A message that also occurs in a response stays open, so that a generated client
// accepts the fields of a later version.
func (d *openAPIDocument) closeRequestSchemas() {
	for name := range d.inRequests {
		if schema, exists := d.schemas[name].(object); exists && !d.inResponses[name] {
			schema["additionalProperties"] = false
		}
	}
}

// messageSet is a set of message names.
type messageSet map[string]bool

// add adds a message and all messages that it contains.
func (s messageSet) add(m *protogen.Message) {
	name := string(m.Desc.Name())
	if s[name] {
		return
	}
	s[name] = !m.Desc.IsMapEntry() // the names of map entries are not unique
	for _, field := range m.Fields {
		if field.Message != nil {
			s.add(field.Message)
		}
	}
}

// messageSchema returns a reference to the schema of a message, adding the schema on first use.
func (d *openAPIDocument) messageSchema(m *protogen.Message) object {
	name := string(m.Desc.Name())
	if _, exists := d.schemas[name]; !exists {
		properties := object{}
		schema := object{"type": "object", "properties": properties}
		if text := commentText(m.Comments.Leading); text != "" {
			schema["description"] = text
		}
		d.schemas[name] = schema // register first, because messages can be recursive
		for _, field := range m.Fields {
			properties[field.Desc.JSONName()] = d.fieldSchema(field)
		}
	}
	return object{"$ref": schemaPath + name}
}

func (d *openAPIDocument) fieldSchema(f *protogen.Field) object {
	schema := d.valueSchema(f)
	if f.Desc.IsList() {
		schema = object{"type": "array", "items": schema}
	}
	if text := commentText(f.Comments.Leading); text != "" {
		schema["description"] = text
	}
	return schema
}

func (d *openAPIDocument) valueSchema(f *protogen.Field) object {
	switch {
	case f.Desc.IsMap():
		return object{"type": "object", "additionalProperties": d.valueSchema(f.Message.Fields[1])}
	case f.Message != nil && f.Message.Desc.FullName() == "google.protobuf.Value":
		return object{"type": []string{"integer", "string", "boolean", "null"}}
	}
	switch f.Desc.Kind() {
	case protoreflect.MessageKind:
		return d.messageSchema(f.Message)
	case protoreflect.BoolKind:
		return object{"type": "boolean"}
	case protoreflect.StringKind:
		return object{"type": "string"}
	case protoreflect.BytesKind:
		return object{"type": "string", "contentEncoding": "base64"}
	case protoreflect.Int64Kind, protoreflect.Uint64Kind:
		return object{"type": []string{"string", "integer"}, "format": f.Desc.Kind().String()}
	case protoreflect.Uint32Kind:
		return object{"type": "integer", "minimum": 0}
	default:
		return object{"type": "integer", "format": f.Desc.Kind().String()}
	}
}

func errorSchema() object {
	return object{"type": "object", "description": "A Connect protocol error. Its details are google.rpc messages: BadRequest identifies the invalid field, and RetryInfo specifies how long to wait.",
		"properties": object{
			"code":    object{"type": "string", "description": "invalid_argument, permission_denied, unavailable, …"},
			"message": object{"type": "string"},
			"details": object{"type": "array", "items": object{"type": "object", "properties": object{
				"type": object{"type": "string"}, "value": object{"type": "string", "contentEncoding": "base64"}, "debug": object{"description": "the value as JSON"}}}},
		}, "required": []string{"code"}}
}

// commentText joins the lines of a comment.
func commentText(c protogen.Comments) string {
	var lines []string
	for line := range strings.Lines(string(c)) {
		lines = append(lines, strings.TrimSpace(line))
	}
	return strings.TrimSpace(strings.Join(lines, " "))
}
