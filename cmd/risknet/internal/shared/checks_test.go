package shared

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"

	"github.com/risknet/risknet/client"
	"github.com/risknet/risknet/cmd/risknet/internal/cli"
)

// The amounts could be in yuan or in fen (0.01 yuan). Reading yuan as fen would make payments look
// a hundred times smaller and less risky.
func TestAmbiguousAmountsAreRefusedUpFront(t *testing.T) {
	path := filepath.Join(t.TempDir(), "payments.csv")
	if err := os.WriteFile(path, []byte("device,amount,currency\n"+strings.Repeat("d,600,CNY\n", 3000)+"d,12.5,CNY\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := &cobra.Command{}
	o := CheckOptions{Table: cli.AddTableFlags(cmd, cli.TableFormatsHelp)}
	cmd.SetContext(t.Context())
	file, _, _, err := cli.OpenInput(cmd, path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if err := o.RefuseUnclearAmounts(file); err == nil || !strings.HasPrefix(err.Error(), "line 3002: amount: ") {
		t.Errorf("got %v, want an error for line 3002", err)
	}
}

func TestFormatOfAFileOfChecksIsDetected(t *testing.T) {
	for _, c := range []struct {
		text, kind, format string
		columns            []string
		want               client.Format
	}{
		{text: "ip,amount\n", want: client.FormatCSV},
		{text: " \n\t{\"ip\":1}", want: client.FormatNDJSON},
		{text: "\xef\xbb\xbf{}", kind: "ip", want: client.FormatNDJSON},
		{text: "1.2.3.4\n", kind: "ip", want: client.FormatValues},
		{text: "地址,x\n", kind: "ip", columns: []string{"地址=ip"}, want: client.FormatCSV},
		{text: "ip,amount\n1.2.3.4,5\n", kind: "ip", want: client.FormatCSV},
		{text: "ip\n{}", format: "csv", want: client.FormatCSV},
	} {
		o := CheckOptions{Table: &cli.TableFlags{AcceptsLists: true, Columns: c.columns, Format: c.format}}
		o.SetKind(c.kind)
		if rows, err := o.Table.OpenQuietly(strings.NewReader(c.text), o.OpenRows); err != nil || rows.Format() != c.want {
			t.Errorf("%+v: %v", c, err)
		}
	}
}
