package merchants

import (
	"context"
	"crypto/sha256"
	"os"
	"path/filepath"
	"testing"

	apiv1 "github.com/risknet/risknet/api/v1"
	"github.com/risknet/risknet/risk"
)

type hashes struct{}

func (hashes) ListedSubject(_ context.Context, _ risk.Kind, value string) (*apiv1.Subject, error) {
	sum := sha256.Sum256([]byte(value))
	return &apiv1.Subject{Tokens: []*apiv1.AskedToken{{Token: sum[:len(risk.Token{})]}}}, nil
}

func TestATableFromASpreadsheet(t *testing.T) {
	f := &File{Config: Config{File: filepath.Join(t.TempDir(), "m.csv"), Code: "0102"}, Tokens: hashes{}, Table: &Table{}}
	table := "收单机构,商户号,商户名称\n102,7001,Lotus Trading\n0102,8.98E+14,坏店\n,'0103/7002,金龙茶叶店\n"
	if err := os.WriteFile(f.File, []byte(table), 0o600); err != nil {
		t.Fatal(err)
	}
	if result, err := f.Refresh(t.Context()); err != nil || *result != (Result{Merchants: 2, LeftOut: 1, FirstLeftOut: 3}) {
		t.Fatalf("got %v, %v", result, err)
	}
	for name, want := range map[string]string{"lotus tr": "0102/7001", "金龙": "0103/7002"} {
		if found, _ := f.Table.Search(name, 1); len(found) != 1 || found[0].Number != want {
			t.Errorf("%s: got %v, want %s", name, found, want)
		}
	}
	if got := f.Table.Mask("ask LOTUS\n Trading and 金龙\u200b茶叶店 today"); got != "ask *** and *** today" {
		t.Errorf("got %q", got)
	}
}
