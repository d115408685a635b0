package owndata

import (
	"bufio"
	"bytes"
	"testing"
)

func FuzzReadMessages(f *testing.F) {
	f.Add([]byte("\x02ab\x00\x01"))
	f.Fuzz(func(t *testing.T, data []byte) {
		total := 0
		_ = readMessages(bufio.NewReader(bytes.NewReader(data)), func(message []byte) error {
			total += len(message) + 1
			return nil
		})
		if total > len(data) {
			t.Errorf("read %d bytes out of %d", total, len(data))
		}
	})
}
