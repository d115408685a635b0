package problem

import (
	"regexp"
	"slices"
	"strconv"
	"strings"
	"unicode"

	"github.com/risknet/risknet/internal/i18n"
)

// Fielded is implemented by errors that know the field with which their text begins.
type Fielded interface{ ProblemField() string }

var (
	fieldName   = regexp.MustCompile(`^[a-z][a-z0-9_-]*(\[\d+\])?(\.[a-z][a-z0-9_]*(\[\d+\])?)*$`)
	leadingVerb = regexp.MustCompile(`^%(?:\[([1-9])\])?[svw]`)
)

// IsFieldName reports whether a name can be that of a field or flag, such as subjects[2].kind.
func IsFieldName(name string) bool { return fieldName.MatchString(name) }

func fieldOfFormat(format string, args []any) string {
	if cause, isError := leadingArgument(format, args).(error); isError {
		return FieldOf(cause)
	}
	name, _, hasColon := strings.Cut(format, ": ")
	if !hasColon {
		return ""
	}
	if strings.Contains(name, "%") {
		name = i18n.Format(name, args)
	}
	if !IsFieldName(name) {
		return ""
	}
	return name
}

// leadingArgument returns the argument with which a format begins, or nil.
func leadingArgument(format string, args []any) any {
	verb := leadingVerb.FindStringSubmatch(format)
	if verb == nil {
		return nil
	}
	number, err := strconv.Atoi(verb[1])
	if err != nil {
		number = 1
	}
	if number > len(args) {
		return nil
	}
	return args[number-1]
}

// FieldOf returns the field that an error is about, or "". Errors of all releases begin with their
// field, and scripts rely on that. So a wrapper that puts something before its cause has no field.
func FieldOf(err error) string {
	if fielded, hasField := err.(Fielded); hasField {
		return fielded.ProblemField()
	}
	causes := causesOf(err)
	if len(causes) == 0 || !strings.HasPrefix(err.Error(), causes[0].Error()) {
		return ""
	}
	return FieldOf(causes[0])
}

// moreFields returns the fields of the errors that are joined to the first, here or at a node.
func moreFields(err error) (fields []string) {
	walk(err, func(err error) {
		if remote, isRemote := err.(Remote); isRemote {
			fields = appendNew(fields, remote.ProblemParts().MoreFields...)
		}
		for i, cause := range causesOf(err) {
			if i > 0 {
				fields = appendNew(fields, FieldOf(cause))
			}
		}
	})
	return fields
}

// FieldsOf returns the fields of an error and of all its causes.
func FieldsOf(err error) []string {
	fields := moreFields(err)
	walk(err, func(err error) { fields = appendNew(fields, FieldOf(err)) })
	return fields
}

func appendNew(fields []string, more ...string) []string {
	for _, field := range more {
		if field != "" && !slices.Contains(fields, field) {
			fields = append(fields, field)
		}
	}
	return fields
}

// InField says which field an error is about. The English text begins with the field.
func InField(field string, err error) error { return &inField{field, err} }

type inField struct {
	field string
	cause error
}

func (e *inField) Error() string        { return e.field + ": " + e.cause.Error() }
func (e *inField) Unwrap() error        { return e.cause }
func (e *inField) ProblemField() string { return e.field }

// Rename says that a field has another name for this user, such as the flag that its value came from.
// It leaves errors about other fields as they are.
func Rename(err error, field, name string) error {
	if err == nil {
		return nil
	}
	return &renamed{err, field, name}
}

type renamed struct {
	cause       error
	field, name string
}

func (e *renamed) Unwrap() error { return e.cause }

func (e *renamed) ProblemField() string {
	if field := FieldOf(e.cause); field != e.field {
		return field
	}
	return e.name
}

func (e *renamed) Error() string {
	lines := strings.Split(e.cause.Error(), "\n") // one for each joined error
	for i, line := range lines {
		if rest, isAboutField := strings.CutPrefix(line, e.field+": "); isAboutField {
			lines[i] = e.name + ": " + rest
		}
	}
	return strings.Join(lines, "\n")
}

// WithLabels takes the English or Chinese text of an error, and shows its fields by their labels.
// labels has the label of each field, in the language that isChinese tells.
func WithLabels(text string, labels map[string]string, isChinese bool) string {
	var labelled strings.Builder
	for line := range strings.Lines(text) { // joined errors have a line each in English, and semicolons in Chinese
		for message := range strings.SplitAfterSeq(line, "；") {
			labelled.WriteString(withLabel(message, labels, isChinese))
		}
	}
	return labelled.String()
}

// verbsAfterField make a sentence of a label and a fault, as in “Amount” must be a number.
var verbsAfterField = []string{"is", "are", "must", "has", "have", "needs"}

func withLabel(message string, labels map[string]string, isChinese bool) string {
	for field, label := range labels {
		if fault, isAboutField := strings.CutPrefix(message, field+"："); isAboutField {
			return label + "：" + fault
		}
		fault, isAboutField := strings.CutPrefix(message, field+": ")
		if !isAboutField {
			continue
		}
		if isChinese && strings.ContainsFunc(fault, isHan) { // InField has put the field before a Chinese text
			return label + "：" + fault
		}
		if strings.HasPrefix(fault, "required") {
			fault = "is " + fault
		}
		if firstWord, _, _ := strings.Cut(fault, " "); slices.Contains(verbsAfterField, firstWord) {
			return "“" + label + "” " + fault
		}
		return "“" + label + "”: " + fault
	}
	return message
}

func isHan(r rune) bool { return unicode.Is(unicode.Han, r) }

// Fault returns the English text of an error without its field.
func Fault(err error) string {
	if field := FieldOf(err); field != "" {
		return strings.TrimPrefix(err.Error(), field+": ")
	}
	return err.Error()
}

// ShowsLabel reports whether the Chinese text of an error begins with a label already.
func ShowsLabel(err error, label string) bool { return strings.HasPrefix(Chinese(err), label+"：") }
