package answers

import (
	"strings"
	"testing"
	"time"

	"github.com/risknet/risknet/node/base/owndata"
	"github.com/risknet/risknet/node/serving/decisions"
)

func TestBackupIncludesTheFindings(t *testing.T) {
	logs, err := decisions.Open(t.TempDir(), decisions.Options{Keep: time.Hour, Bytes: 1 << 26})
	if err != nil {
		t.Fatal(err)
	}
	t.Cleanup(func() { _ = logs.Close() })
	logs.Findings.Append(time.Now().UnixMilli(), [2]uint64{}, []byte("a finding"))
	s := &Service{Env: newEnv(), logs: logs}
	s.OwnData = &owndata.Registry{}
	s.register(true)
	var names []string
	for _, kind := range s.OwnData.Kinds() {
		snapshot, err := kind.Save()
		if err != nil {
			t.Fatal(err)
		}
		for _, stream := range snapshot.Streams {
			names = append(names, stream.Name)
		}
	}
	if got := strings.Join(names, " "); !strings.Contains(got, "findings/0000000001.records") {
		t.Errorf("the backup has only %s", got)
	}
}
