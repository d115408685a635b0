package web

import (
	"fmt"
	"testing"

	"google.golang.org/genproto/googleapis/rpc/errdetails"
	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/client"
)

// Nodes of the previous release send errors in English only.
func TestErrorsOfOldNodesAreTranslated(t *testing.T) {
	for text, want := range map[string]string{
		"id: the hold is released since 2026-12-01 10:00 UTC, which ends it": "该请求已于 2026-12-01 10:00 UTC 办结（已解除）",
		"node a1 of wallet has signed for 3 of 4 messages":                   "wallet 的节点 a1 只签收了 4 条消息中的 3 条",
		"hours: 80 must be from 1 to 72":                                     "时长须为 1 至 72 小时",
		"until: must lie ahead, and not behind 2026-12-01 10:00 UTC":         "止付截止时间须晚于当前时间，且不晚于 2026-12-01 10:00 UTC",
		"an unknown error from a newer node":                                 "",
	} {
		if got := TranslatePartnerFault(text); got != want {
			t.Errorf("translatePartnerFault(%q) = %q, want %q", text, got, want)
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
