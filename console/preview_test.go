package console

import (
	"net/url"
	"slices"
	"testing"
)

// Personal numbers are masked before a text is sent, so previews must show the masked text.
func TestPreviewsMaskPersonalNumbers(t *testing.T) {
	const entered, masked = "call 13800138000", "call 13*******00"
	request, err := readHoldRequest(url.Values{"partner": {"member-2"}, "order": {"A-1"}, "amount": {"5"}, "currency": {"CNY"}, "code": {"12"}, "note": {entered}})
	if err != nil {
		t.Fatal(err)
	}
	if texts := (locale{}).requestSummary(request); !slices.Contains(texts, "Words for the partner: "+masked) {
		t.Errorf("hold preview = %q, want the masked note", texts)
	}
	if message, err := readNoteAndAttachments(url.Values{"note": {entered}}); err != nil || message.Text != masked {
		t.Errorf("complaint note = %q, %v; want it masked", message.Text, err)
	}
}
