package enrol

import (
	"bytes"
	"reflect"
	"strings"
	"testing"
)

// FuzzMessage verifies that an accepted message survives a round trip, that the reader never
// consumes more than the maximum message size, and that errors contain no control characters.
func FuzzMessage(f *testing.F) {
	for _, message := range []any{&hello{Proof: []byte("proof")}, &welcome{Name: "n2", Suffrage: "voter"}, &welcome{Error: "no\nnot you"},
		&requestMessage{CSR: []byte("csr"), Raft: "127.0.0.1:1"}, &statusMessage{Word: statusReady}, &admission{CA: []byte("ca"), TokenKeys: []tokenKey{{Epoch: 1}}}} {
		var data bytes.Buffer
		if err := send(&data, message); err != nil {
			f.Fatal(err)
		}
		f.Add(data.Bytes())
		f.Add(append([]byte{0, 0, 0x80, 1}, data.Bytes()[4:]...))
	}
	f.Fuzz(func(t *testing.T, data []byte) {
		for _, message := range []any{&hello{}, &welcome{}, &requestMessage{}, &statusMessage{}, &admission{}} {
			in := bytes.NewReader(data)
			if receive(in, message) != nil {
				continue
			}
			remaining := in.Len()
			var reencoded bytes.Buffer
			if err := send(&reencoded, message); err != nil {
				t.Fatalf("%+v was accepted, but cannot be sent: %v", message, err)
			}
			decoded := reflect.New(reflect.TypeOf(message).Elem()).Interface()
			if err := receive(&reencoded, decoded); err != nil || !reflect.DeepEqual(decoded, message) {
				t.Fatalf("%+v is read back as %+v, %v", message, decoded, err)
			}
			if size := len(data) - remaining; size > 4+maxMessage {
				t.Fatalf("%d bytes were read for one message", size)
			}
		}
		if err := receiveOrError(bytes.NewReader(data), &statusMessage{}); err != nil && strings.ContainsAny(err.Error(), "\n\x1b") {
			t.Fatalf("the error contains control characters: %q", err)
		}
	})
}
