package connect

import (
	"bytes"
	"encoding/json"
	"fmt"
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode/utf8"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/reflect/protoreflect"

	"github.com/risknet/risknet/api/rpcerror"
)

// badValuePattern matches protojson's error for an invalid field value. It skips the error's
// prefix, which varies between builds.
var badValuePattern = regexp.MustCompile(`(?s)\(line (\d+):(\d+)\): invalid value for \w+ field \w+: (.*)$`)

// explainJSONError converts a protojson error into a status for the caller. For a value of the
// wrong type, it identifies the field and explains the fix.
func explainJSONError(body []byte, message protoreflect.MessageDescriptor, err error) error {
	reason := err.Error()
	if offset := strings.Index(reason, "(line "); offset >= 0 {
		reason = reason[offset:]
	}
	if match := badValuePattern.FindStringSubmatch(reason); match != nil {
		line, _ := strconv.Atoi(match[1])
		column, _ := strconv.Atoi(match[2])
		if found := findField(body, message, byteOffset(body, line, column)); found.field != nil {
			if problem := explainValue(found.field, match[3]); problem != "" {
				return newFieldError(found.path, problem)
			}
		}
	}
	return status.Errorf(codes.InvalidArgument, "request: %s", reason)
}

func newFieldError(path, problem string) error {
	path, problem = rpcerror.Redact(path), rpcerror.Redact(problem)
	st := status.New(codes.InvalidArgument, path+": "+problem)
	if detailed, err := st.WithDetails(&errdetails.BadRequest{FieldViolations: []*errdetails.BadRequest_FieldViolation{{Field: path, Description: problem}}}); err == nil {
		st = detailed
	}
	return st.Err()
}

// explainValue describes what is wrong with a value and how to fix it. It returns "" for types
// where protojson's error is clear enough. Values of string fields are never echoed, because they
// may be phone numbers.
func explainValue(field protoreflect.FieldDescriptor, jsonValue string) string {
	switch field.Kind() {
	case protoreflect.StringKind:
		return "the value is not a string; write it in quotes"
	case protoreflect.BoolKind:
		return "the value is not a boolean; write true or false, without quotes"
	case protoreflect.Int32Kind, protoreflect.Int64Kind, protoreflect.Uint32Kind, protoreflect.Uint64Kind:
	default:
		return ""
	}
	problem := "is not a whole number"
	if decimal := field.Name() + "_decimal"; field.ContainingMessage().Fields().ByName(decimal) != nil {
		problem = fmt.Sprintf(`is not a whole number; use minor units, or set %s to a string, such as "12.50"`, decimal)
	}
	if digits := strings.Trim(jsonValue, `"`); digits != "" && strings.Trim(digits, "0123456789") == "" {
		problem = "is too large"
		if digits[0] == '0' {
			problem = "has leading zeros; remove them"
		}
	}
	return fmt.Sprintf("%.40s %s", jsonValue, problem)
}

// byteOffset converts a line and column from a protojson error into a byte offset. Columns count
// runes.
func byteOffset(body []byte, line, column int) int64 {
	offset := 0
	for ; line > 1; line-- {
		offset += bytes.IndexByte(body[offset:], '\n') + 1
	}
	for ; column > 1 && offset < len(body); column-- {
		_, size := utf8.DecodeRune(body[offset:])
		offset += size
	}
	return int64(offset)
}

// fieldFinder finds the field whose value is at a byte offset in a JSON message. The JSON must be
// valid up to that offset. Of several offsets, it takes the first that is not in a map.
type fieldFinder struct {
	*json.Decoder
	offsets []int64
	isDone  bool
	path    string // such as checks[2].payment.amount
	field   protoreflect.FieldDescriptor
}

func findField(body []byte, message protoreflect.MessageDescriptor, offsets ...int64) *fieldFinder {
	f := fieldFinder{Decoder: json.NewDecoder(bytes.NewReader(body)), offsets: offsets}
	f.UseNumber()
	f.readValue("", nil, message)
	return &f
}

// readValue consumes one value recursively. field is nil for the top-level message.
func (f *fieldFinder) readValue(path string, field protoreflect.FieldDescriptor, message protoreflect.MessageDescriptor) {
	token, err := f.Token()
	switch {
	case err != nil:
		f.isDone = true
		return
	case f.InputOffset() > f.offsets[0]:
		f.isDone, f.path, f.field = true, path, field
		return
	case token == json.Delim('['):
		for i := 0; !f.isDone && f.More(); i++ {
			f.readValue(fmt.Sprintf("%s[%d]", path, i), field, message)
		}
	case token == json.Delim('{'):
		for !f.isDone && f.More() {
			f.readMember(path, message)
		}
	default:
		return
	}
	if !f.isDone {
		_, err = f.Token() // closing delimiter
		f.isDone = err != nil
	}
}

// readMember consumes one name/value pair of an object.
func (f *fieldFinder) readMember(path string, message protoreflect.MessageDescriptor) {
	key, err := f.Token()
	name, _ := key.(string)
	if err != nil || message == nil {
		f.isDone = true
		return
	}
	field := message.Fields().ByJSONName(name)
	if field == nil {
		field = message.Fields().ByTextName(name)
	}
	if field == nil {
		f.isDone = true
		return
	}
	if field.IsMap() {
		f.skipMap()
		return
	}
	f.readValue(strings.TrimPrefix(path+"."+string(field.Name()), "."), field, field.Message())
}

// skipMap consumes a map such as facts, whose keys are not fields.
func (f *fieldFinder) skipMap() {
	err := f.Decode(new(json.RawMessage))
	passed, _ := slices.BinarySearch(f.offsets, f.InputOffset())
	f.offsets = f.offsets[passed:]
	f.isDone = err != nil || len(f.offsets) == 0
}
