package wire

import (
	"errors"
	"fmt"
	"io"
	"reflect"
	"slices"
	"testing"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
	"google.golang.org/protobuf/types/known/durationpb"

	"github.com/risknet/risknet/api/rpcerror"
	"github.com/risknet/risknet/internal/problem"
)

func TestErrorDetailsContainFieldName(t *testing.T) {
	for text, want := range map[string]string{
		"payment.currency: is none":     "payment.currency",
		"subjects[2].kind: is not one":  "subjects[2].kind",
		"size: is ahead":                "size",
		"this node does not: it cannot": "",
		"no colon":                      "",
	} {
		err := AddErrorDetails(status.Error(codes.InvalidArgument, text))
		got := ""
		for _, detail := range status.Convert(err).Details() {
			got = detail.(*errdetails.BadRequest).FieldViolations[0].Field
		}
		if got != want || status.Convert(err).Message() != text {
			t.Errorf("%q: field %q, want %q", text, got, want)
		}
	}
}

// statusWithCause is a status that has details already, and a cause with a Chinese text.
type statusWithCause struct {
	status *status.Status
	error
}

func (e *statusWithCause) GRPCStatus() *status.Status { return e.status }

func (e *statusWithCause) Unwrap() error { return e.error }

func TestKindFieldAndRemedyCrossAsErrorInfo(t *testing.T) {
	remedy := problem.Remedy("use --anyway", "press “Do it anyway”")
	sent := rpcerror.Errorf(problem.Invalid, "id: %s; ask your colleague, or %s", "Li has taken the entry", remedy)
	received := status.FromProto(status.Convert(AddErrorDetails(sent)).Proto())
	if want := "id: Li has taken the entry; ask your colleague, or use --anyway"; received.Code() != codes.InvalidArgument || received.Message() != want {
		t.Errorf("got %v, want InvalidArgument and %q", received.Err(), want)
	}
	var order []string
	for _, detail := range received.Proto().Details {
		order = append(order, string(detail.MessageName().Name()))
	}
	if want := []string{"BadRequest", "ErrorInfo", "LocalizedMessage"}; !slices.Equal(order, want) {
		t.Errorf("got details %v, want %v", order, want)
	}
	want := problem.Parts{Kind: problem.Invalid, Field: "id", Remedies: []problem.Wordings{{
		CommandLine: "use --anyway", CommandLineChinese: "加上 --anyway",
		Console: "press “Do it anyway”", ConsoleChinese: "点击“仍要执行”",
	}}}
	if got := rpcerror.Parts(received); !reflect.DeepEqual(got, want) {
		t.Errorf("got %+v, want %+v", got, want)
	}
}

// Clients expect BadRequest and RetryInfo to be the first details, so the Chinese text must come
// last.
func TestChineseTextIsTheLastDetail(t *testing.T) {
	cause := problem.Errorf("amount: must be more than 0")
	busy, _ := status.New(codes.ResourceExhausted, "ask again").WithDetails(&errdetails.RetryInfo{RetryDelay: durationpb.New(1)})
	for _, c := range []struct {
		err         error
		wantDetails string
	}{
		{Refuse(codes.InvalidArgument, cause), "BadRequest LocalizedMessage "},
		{Refuse(codes.NotFound, fmt.Errorf("order 7: %w", cause)), "LocalizedMessage "},
		{Refuse(codes.InvalidArgument, io.EOF), ""},
		{&statusWithCause{busy, cause}, "RetryInfo LocalizedMessage "},
		{busy.Err(), "RetryInfo "},
	} {
		got, localized := "", ""
		for _, detail := range status.Convert(AddErrorDetails(c.err)).Details() {
			switch detail := detail.(type) {
			case *errdetails.BadRequest:
				got += "BadRequest "
			case *errdetails.RetryInfo:
				got += "RetryInfo "
			case *errdetails.LocalizedMessage:
				got += "LocalizedMessage "
				localized = detail.Locale + " " + detail.Message
			}
		}
		if got != c.wantDetails || errors.Is(c.err, cause) && localized != "zh-CN 金额须大于 0" {
			t.Errorf("%v: got details %q and Chinese text %q, want details %q", c.err, got, localized, c.wantDetails)
		}
	}
	if err := busy.Err(); AddErrorDetails(nil) != nil || AddErrorDetails(err) != err || testing.AllocsPerRun(10, func() { _ = AddErrorDetails(nil) }) != 0 {
		t.Error("an error without details was copied, or AddErrorDetails(nil) allocates")
	}
}

func TestFieldsCrossWithoutTheMessage(t *testing.T) {
	amount, reason := problem.Errorf("amount: must be more than 0"), problem.Errorf("reason: required; choose one")
	for name, c := range map[string]struct {
		sent error
		more []string
	}{
		"an invalid argument": {sent: Refuse(codes.InvalidArgument, amount)},
		"another code":        {sent: Refuse(codes.OutOfRange, amount)},
		"a kind":              {sent: rpcerror.From(amount, problem.WrongState)},
		"joined errors":       {Refuse(codes.InvalidArgument, errors.Join(amount, reason)), []string{"reason"}},
	} {
		received := status.Convert(AddErrorDetails(c.sent)).Proto()
		received.Message = "reworded"
		if got := rpcerror.Parts(status.FromProto(received)); got.Field != "amount" || !slices.Equal(got.MoreFields, c.more) {
			t.Errorf("%s: got %+v, want the fields amount and %q", name, got, c.more)
		}
	}
}

func TestFieldsOfAnOlderNodeAreReadFromItsMessage(t *testing.T) {
	got := rpcerror.Parts(status.New(codes.FailedPrecondition, "id: is closed\nuntil: is over"))
	if got.Field != "id" || !slices.Equal(got.MoreFields, []string{"until"}) {
		t.Errorf("got %+v, want the fields id and until", got)
	}
}
