//go:build guides

package privacy

import (
	"bytes"
	"context"
	"fmt"
	"maps"
	"os"
	"reflect"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"google.golang.org/grpc"
	"google.golang.org/grpc/metadata"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/proto"
	"google.golang.org/protobuf/reflect/protoreflect"
	"google.golang.org/protobuf/reflect/protoregistry"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/internal/testkit/await"
	"github.com/risknet/risknet/risk"
	"github.com/risknet/risknet/risk/token"
)

// textField is a string, bytes or map field, with the path to it from a method's request.
type textField struct {
	method protoreflect.MethodDescriptor
	path   []protoreflect.FieldDescriptor
}

func (f textField) name() string {
	return strings.TrimPrefix(string(f.path[len(f.path)-1].FullName()), "risknet.v1.")
}

func textFields() (all []textField) {
	var walk func(parent textField, message protoreflect.MessageDescriptor)
	walk = func(parent textField, message protoreflect.MessageDescriptor) {
		for i := range message.Fields().Len() {
			field := message.Fields().Get(i)
			child := textField{parent.method, append(slices.Clone(parent.path), field)}
			switch {
			case field.IsMap() || field.Kind() == protoreflect.StringKind || field.Kind() == protoreflect.BytesKind:
				all = append(all, child)
			case field.Message() != nil:
				walk(child, field.Message())
			}
		}
	}
	protoregistry.GlobalFiles.RangeFilesByPackage("risknet.v1", func(file protoreflect.FileDescriptor) bool {
		for i := range file.Services().Len() {
			methods := file.Services().Get(i).Methods()
			for j := range methods.Len() {
				walk(textField{method: methods.Get(j)}, methods.Get(j).Input())
			}
		}
		return true
	})
	return all
}

func readClasses() map[string]string {
	classes := map[string]string{}
	for line := range strings.Lines(string(must(os.ReadFile("testdata/fields.txt")))) {
		if words := strings.Fields(line); len(words) == 2 && words[0] != "#" {
			classes[words[0]] = words[1]
		}
	}
	return classes
}

func TestEveryTextFieldIsClassified(t *testing.T) {
	classes := readClasses()
	obsolete := maps.Clone(classes)
	for _, field := range textFields() {
		delete(obsolete, field.name())
		if !slices.Contains([]string{"masked", "readable", "unstored", "encoded", "copied", "desk"}, classes[field.name()]) {
			t.Errorf("%s needs a class in testdata/fields.txt", field.name())
		}
	}
	if len(obsolete) > 0 {
		t.Errorf("no request has the fields %v", obsolete)
	}
	for _, page := range []string{"data-protection.md", "data-protection.zh-CN.md"} {
		text := string(must(os.ReadFile("../../../docs/trust/" + page)))
		for name, class := range classes {
			if _, short, _ := strings.Cut(name, "."); class == "readable" && !strings.Contains(text, "`"+short+"`") {
				t.Errorf("%s does not list %s as readable", page, name)
			}
		}
	}
}

// numbers are made up for one field. The tag is no personal number, so finding it proves that the field
// was stored, and that the test can read it there.
type numbers struct{ tag, card, phone, id string }

func newNumbers(serial int) numbers {
	complete := func(kind risk.Kind, scheme, start string) string {
		for _, digit := range "0123456789X" {
			if _, err := token.Normalise(kind, scheme+start+string(digit)); err == nil {
				return start + string(digit)
			}
		}
		panic("no check digit fits " + start)
	}
	return numbers{
		tag: fmt.Sprintf("tag%dz", serial), phone: fmt.Sprintf("1391234%04d", serial),
		card: complete(risk.KindCard, "", fmt.Sprintf("45398812345%04d", serial)),
		id:   complete(risk.KindPerson, "CN-ID/", fmt.Sprintf("110105%d0307%03d", 1950+serial/1000, serial%1000)),
	}
}

func (p numbers) text() string {
	return p.tag + "卡号" + p.card + "手机" + p.phone + "身份证" + p.id
}

// plantedNumber matches the numbers of all fields.
var plantedNumber = regexp.MustCompile(`45398812345\d{5}|1391234\d{4}|11010519\d\d0307\d{3}[\dX]`)

// send calls a method as member-1 with text in one field, and returns the first response.
func (n *network) send(field textField, text string) (proto.Message, error) {
	newMessage := func(d protoreflect.MessageDescriptor) proto.Message {
		return must(protoregistry.GlobalTypes.FindMessageByName(d.FullName())).New().Interface()
	}
	request := n.validRequest(string(field.method.Name()), field.name())
	if request == nil {
		request = newMessage(field.method.Input())
	}
	plant(request.ProtoReflect(), field.path, text)
	ctx, cancel := context.WithCancel(metadata.AppendToOutgoingContext(n.ctx, apiv1.PersonHeader, newNumbers(0).phone))
	defer cancel()
	path := fmt.Sprintf("/%s/%s", field.method.Parent().FullName(), field.method.Name())
	stream := must(n.conn("member-1").NewStream(ctx, &grpc.StreamDesc{ClientStreams: true, ServerStreams: true}, path))
	_ = stream.SendMsg(request) // RecvMsg returns the error
	_ = stream.CloseSend()
	response := newMessage(field.method.Output())
	return response, stream.RecvMsg(response)
}

func plant(message protoreflect.Message, path []protoreflect.FieldDescriptor, text string) {
	field := path[0]
	switch {
	case len(path) == 1 && field.IsList():
		message.Mutable(field).List().Append(protoreflect.ValueOfString(text))
	case len(path) == 1:
		message.Set(field, protoreflect.ValueOfString(text))
	case field.IsList():
		list := message.Mutable(field).List()
		if list.Len() == 0 {
			list.AppendMutable()
		}
		plant(list.Get(0).Message(), path[1:], text)
	default:
		plant(message.Mutable(field).Message(), path[1:], text)
	}
}

// plantableFields omits the methods that wait for news. Each has a twin that lists the same request's results.
func plantableFields(classes map[string]string) []textField {
	return slices.DeleteFunc(textFields(), func(f textField) bool {
		waits := f.method.IsStreamingServer() && strings.HasPrefix(string(f.method.Name()), "Watch")
		return waits || classes[f.name()] != "masked" && classes[f.name()] != "unstored"
	})
}

func TestPlantedNumbersAreNotStored(t *testing.T) {
	n, classes := start(t), readClasses()
	fieldOf := map[string]string{newNumbers(0).phone: "the header with a person's name"} // by number
	tagsOf := map[string][]string{}                                                      // by masked field
	next := func(field string) numbers {
		p := newNumbers(len(fieldOf))
		fieldOf[p.card], fieldOf[p.phone], fieldOf[p.id] = field, field, field
		return p
	}
	for _, field := range plantableFields(classes) {
		p := next(fmt.Sprint(field.name(), " of ", field.method.Name()))
		if classes[field.name()] == "masked" {
			tagsOf[field.name()] = append(tagsOf[field.name()], p.tag)
		}
		for _, text := range []string{p.text(), p.card} {
			if _, err := n.send(field, text); plantedNumber.MatchString(status.Convert(err).Proto().String()) {
				t.Errorf("the error about %s repeats the number: %v", fieldOf[p.card], err)
			}
		}
	}
	n.report("member-1", n.author("member-1"), "0102/1", func(r *client.Report) {
		body := reflect.ValueOf(&r.Body).Elem()
		for i := range body.NumField() {
			if name := "a listing's " + body.Type().Field(i).Name; body.Field(i).Kind() == reflect.String {
				p := next(name)
				tagsOf[name] = []string{p.tag}
				body.Field(i).SetString(p.text())
			}
		}
	})
	n.lift("0102/1", risk.LiftWithdrawn, next("the note of a lift").text())

	files := n.readCopies()
	for _, planned := range n.Plan.Nodes {
		n.require(n.Kill(planned.Name))
	}
	maps.Copy(files, readFiles(n.dir))
	for path, data := range files {
		for _, number := range plantedNumber.FindAll(data, -1) {
			t.Errorf("%s has %s from %s", path, number, fieldOf[string(number)])
		}
	}
	for field, tags := range tagsOf {
		if !slices.ContainsFunc(tags, func(tag string) bool { return len(pathsWith(files, tag)) > 0 }) {
			t.Errorf("%s was not stored at all; validRequest needs a request for it", field)
		}
	}
}

// readCopies returns the backups, the exported listings, and the feed that risknet-export copies.
func (n *network) readCopies() map[string][]byte {
	n.catchUp()
	copies := map[string][]byte{}
	for name, c := range n.clients {
		var backup bytes.Buffer
		must(c.Backup(n.ctx, &backup))
		copies["the backup of "+name] = backup.Bytes()
	}
	add := func(name string, m proto.Message) { copies[name] = append(copies[name], must(proto.Marshal(m))...) }
	n.require(n.clients["member-2"].Export(n.ctx, true, func(l *apiv1.Listing) error {
		add("the export", l)
		return nil
	}))
	// The feed lags behind the node's logs, so More alone does not mark its end.
	page, untilMs := &apiv1.ReadFeedResponse{}, time.Now().UnixMilli()
	await.Condition(n.t, "the feed to be complete", func() bool {
		page = must(apiv1.NewFeedClient(n.conn("member-1")).ReadFeed(n.ctx, &apiv1.ReadFeedRequest{Cursor: page.Cursor}))
		add("the feed", page)
		return !page.More && page.CompleteUntilMs >= untilMs
	})
	own := must(apiv1.NewOwnDataClient(n.conn("member-1")).BackupOwnData(n.ctx, &apiv1.BackupOwnDataRequest{}))
	for part, err := own.Recv(); err == nil; part, err = own.Recv() {
		add("the backup of own data", part)
	}
	if len(copies["the backup of own data"]) == 0 {
		n.t.Error("the backup of own data is empty")
	}
	return copies
}

func TestErrorsQuoteOnlyAShortMaskedPrefix(t *testing.T) {
	const maxBytes = 8 << 10
	n := start(t)
	text := newNumbers(1).text() + strings.Repeat("x", 100_000)
	for _, field := range plantableFields(readClasses()) {
		response, err := n.send(field, text)
		got := status.Convert(err).Proto().String()
		switch response := response.(type) { // these have an error for each item
		case *apiv1.CheckBatchResponse, *apiv1.ReportOutcomesResponse:
			got += fmt.Sprint(response)
		}
		if len(got) > maxBytes || plantedNumber.MatchString(got) {
			t.Errorf("%s of %s: got %d bytes: %.400s", field.name(), field.method.Name(), len(got), got)
		}
	}
}
