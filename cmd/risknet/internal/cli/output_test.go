package cli

import (
	"bytes"
	"errors"
	"testing"

	"github.com/spf13/cobra"
)

func TestNumbersHaveSeparators(t *testing.T) {
	for n, want := range map[int]string{0: "0", 999: "999", 1000: "1,000", 120430: "120,430", 1234567: "1,234,567", -1000: "-1,000", -100: "-100"} {
		if got := FormatCount(n); got != want {
			t.Errorf("%d: %q", n, got)
		}
	}
}

// newCommandWithFormat returns a command whose --output is format, and the buffer that it prints to.
func newCommandWithFormat(format string) (*cobra.Command, *bytes.Buffer) {
	cmd, out := &cobra.Command{}, &bytes.Buffer{}
	cmd.Flags().String("output", format, "")
	cmd.SetOut(out)
	return cmd, out
}

func TestEmptyListIsNotNull(t *testing.T) {
	for format, want := range map[string]string{"json": "[]\n", "ndjson": ""} {
		cmd, out := newCommandWithFormat(format)
		if err := Emit(cmd, []struct{}{}, nil); err != nil || out.String() != want {
			t.Errorf("%s: %q (%v)", format, out, err)
		}
	}
}

func TestRowWriterWritesOneArrayOrOneObjectPerLine(t *testing.T) {
	for format, want := range map[string]string{
		"json":   "[{\"line\":1,\"error\":\"a<b\"}\n,{\"line\":2,\"error\":\"\"}\n]\n",
		"ndjson": "{\"line\":1,\"error\":\"a<b\"}\n{\"line\":2,\"error\":\"\"}\n",
	} {
		cmd, out := newCommandWithFormat(format)
		type failedCheckJSON struct {
			Line  int    `json:"line"`
			Error string `json:"error"`
		}
		w := NewRowWriter(cmd)
		err := errors.Join(w.Write(failedCheckJSON{1, "a<b"}), w.Write(failedCheckJSON{2, ""}))
		if err = w.Finish(err); err != nil || out.String() != want {
			t.Errorf("%s: %q (%v)", format, out, err)
		}
	}
}
