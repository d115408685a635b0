package web

import (
	"errors"
	"fmt"
	"strings"
	"testing"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

// A node sends the error of an outcome as English text.
func TestErrorsOfOutcomesAreExplainedInChinese(t *testing.T) {
	for text, want := range map[string]string{
		`result: "lost" is not known; use approved`:                                               "填写的值无法识别，请核对",
		"at_ms: 9 is not a time in the past (in milliseconds since 1970)":                         "请填写过去的时间，如 2026-01-31 12:00",
		"note: the text contains personal data, such as a card or phone number; remove that data": "卡号",
	} {
		view := Locale{Chinese: true}.ErrorView(errors.New(text))
		if !strings.Contains(view.Hint+view.Text, want) {
			t.Errorf("%s: got %+v, want %q", text, view, want)
		}
	}
}

// A newer node may send an error that the console cannot translate, together with its own
// translation.
func TestChineseErrorsOfNodeAreShown(t *testing.T) {
	nodeStatus, err := status.New(codes.FailedPrecondition, "id: new words").WithDetails(&errdetails.RetryInfo{}, &errdetails.LocalizedMessage{Locale: "zh-CN", Message: "新的说法"})
	if err != nil {
		t.Fatal(err)
	}
	refused := fmt.Errorf("order 7: %w", &client.CallError{Status: nodeStatus})
	if got := (Locale{Chinese: true}).ErrorView(refused); got.Text != "order 7: 新的说法" || got.Hint != "" {
		t.Errorf("Chinese page: got %q, want the node's Chinese text alone", got)
	}
	if got := (Locale{}).ErrorView(refused); got.Text != "order 7: id: new words" || got.Hint != "" {
		t.Errorf("English page: got %q, want no hint", got)
	}
	hold := &apiv1.Hold{Waits: "new words", WaitsInChinese: "新的说法"} // Waits: why the hold was not delivered
	if got := (Locale{Chinese: true}).UndeliveredReason(hold) + (Locale{}).UndeliveredReason(hold); got != "新的说法new words" {
		t.Errorf("got reasons %q, want the Chinese and then the English text", got)
	}
}
