package main

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"github.com/spf13/cobra"
)

// The amounts could be in yuan or in fen (0.01 yuan). Reading yuan as fen would make payments look
// a hundred times smaller and less risky.
func TestAmbiguousAmountsAreRefusedUpFront(t *testing.T) {
	path := filepath.Join(t.TempDir(), "payments.csv")
	if err := os.WriteFile(path, []byte("device,amount,currency\n"+strings.Repeat("d,600,CNY\n", 3000)+"d,12.5,CNY\n"), 0o600); err != nil {
		t.Fatal(err)
	}
	cmd := &cobra.Command{}
	o := checkOptions{table: addTableFlags(cmd, tableFormatsHelp)}
	cmd.SetContext(t.Context())
	file, _, _, err := openInput(cmd, path)
	if err != nil {
		t.Fatal(err)
	}
	defer file.Close()
	if err := o.refuseUnclearAmounts(file); err == nil || !strings.HasPrefix(err.Error(), "line 3002: amount: ") {
		t.Errorf("got %v, want an error for line 3002", err)
	}
}
