package complaints

import (
	"net/url"
	"testing"
)

// Personal numbers are masked before a text is sent, so previews must show the masked text.
func TestPreviewMasksPersonalNumbers(t *testing.T) {
	const entered, masked = "call 13800138000", "call 13*******00"
	if message, err := readNoteAndAttachments(url.Values{"note": {entered}}); err != nil || message.Text != masked {
		t.Errorf("complaint note = %q, %v; want it masked", message.Text, err)
	}
}
