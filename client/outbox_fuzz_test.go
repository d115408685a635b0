package client_test

import (
	"bytes"
	"encoding/json"
	"reflect"
	"strings"
	"testing"

	"github.com/risknet/risknet/client"
)

// FuzzOutbox checks that a parsed outbox file survives a round trip.
func FuzzOutbox(f *testing.F) {
	id := strings.Repeat("ab", 32)
	f.Add([]byte(`{"command":"` + id + `"}` + "\n" + `{"command":"` + id + `","promise":"a\nb","leaf":7,"result":"applied"}` + "\n"))
	f.Add([]byte(`{"command":"` + id + `"}` + "\n" + `{"comm`))
	f.Add([]byte("a list\n"))
	f.Fuzz(func(t *testing.T, text []byte) {
		sent, err := client.ReadOutbox(bytes.NewReader(text))
		if err != nil {
			if strings.Contains(err.Error(), "\n") {
				t.Fatalf("the error has several lines: %q", err)
			}
			return
		}
		var encoded []byte
		for command, sentCommand := range sent {
			for _, line := range outboxLines(command.String(), sentCommand) {
				data, err := json.Marshal(line)
				if err != nil {
					t.Fatal(err)
				}
				encoded = append(append(encoded, data...), '\n')
			}
		}
		if decoded, err := client.ReadOutbox(bytes.NewReader(encoded)); err != nil || !reflect.DeepEqual(decoded, sent) {
			t.Fatalf("%s\nis read back as %v, %v", encoded, decoded, err)
		}
	})
}

func outboxLines(command string, sentCommand *client.Sent) []client.OutboxLine {
	lines := []client.OutboxLine{{Command: command, Leaf: sentCommand.Leaf}}
	// A promise is a node's signed confirmation of the command.
	for _, promise := range sentCommand.Promises {
		lines = append(lines, client.OutboxLine{Command: command, Promise: promise})
	}
	return lines
}
